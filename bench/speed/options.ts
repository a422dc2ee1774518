/** What the parts of the speed suite share. */
import type { ProfileName } from "../../configuration/profiles.ts";

export interface SpeedOptions {
  readonly runs: number;
  /** The length of a long run. */
  readonly minutes: number;
  /** The length of one measurement of a rate. */
  readonly seconds: number;
  /** Undefined: the one for which the part's figure is promised. */
  readonly profile: ProfileName | undefined;
}
export type Note = (text: string) => void;

export const IDLE_MIB_MAX = 130;
export const IDLE_PERCENT_MAX = 1;
