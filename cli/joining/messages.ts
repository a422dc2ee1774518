/** What the inviter (`create`, `node invite`) and a guest (`join`) tell each other, in this order. */
import type { Ports } from "../../configuration/cluster.ts";
import type { Bundle } from "./files.ts";
import type { Cidr } from "./interfaces.ts";
import type { Power } from "./power.ts";
import type { Probe } from "./probes.ts";

/** Raise it when the meaning of a message changes. */
export const PROTOCOL = 1;

export interface Offer {
  readonly cluster: string;
  readonly inviter: string;
  /** The name that the invitation is for. Null if the guest chooses. */
  readonly name: string | null;
  readonly witness: boolean;
  /** False if a running cluster has all the voters that it may have. */
  readonly votes: boolean;
  /** The inviter's address on each path. */
  readonly paths: readonly Cidr[];
  readonly floating: readonly Cidr[];
  readonly ports: Ports;
  /** The fields of the inviter's power device, if the guest must name its own. */
  readonly power: Power["fields"] | null;
}

export interface Applicant {
  readonly name: string;
  readonly witness: boolean;
  /** Its address on each path of the offer, or null where it has none. */
  readonly addresses: readonly (string | null)[];
  readonly power: Power | null;
}

export type Message =
  | { readonly type: "hello"; readonly protocol: number; readonly secret: string; readonly clock: number }
  | { readonly type: "offer"; readonly offer: Offer }
  | { readonly type: "application"; readonly applicant: Applicant }
  | { readonly type: "probe"; readonly probes: readonly Probe[] }
  | { readonly type: "probed"; readonly failed: readonly Probe[] }
  | { readonly type: "bundle"; readonly bundle: Bundle }
  | { readonly type: "installed" }
  /** A sentence for the guest's prompt, at any time. */
  | { readonly type: "note"; readonly text: string }
  /** Ends the conversation, from either side. */
  | { readonly type: "refusal"; readonly text: string };
