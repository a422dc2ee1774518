/** What each kind of resource provides to be read and written. */
import type { Resource } from "../consensus/ledger/resources.ts";
import type { UnitMember } from "../consensus/ledger/types.ts";
import type { FieldReader, Fields, UniqueValues } from "./fieldreader.ts";

type Body = Pick<Resource, "subject" | "parameters" | "args">;
type Scalar = (text: string) => string;

/** How one kind is written in the document. */
export interface ResourceSyntax {
  /** Besides the field that names the kind, and those of every service. */
  readonly fields: readonly string[];
  /** Replaces the defaults of a service. */
  readonly times?: Pick<UnitMember, "startTimeout" | "stopTimeout" | "restarts">;
  readonly monitor?: Resource["monitor"];
  /** The text from which the member's default name is made, if not its subject. */
  nameOf?(body: Body): string;
  read(reading: FieldReader, fields: Fields, owner: string, claims: UniqueValues): Body | null;
  /** The same fields as lines of YAML. */
  write(body: Body, scalar: Scalar): string[];
}
