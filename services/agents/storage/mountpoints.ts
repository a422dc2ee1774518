/** Finds a mount that would hide the node's own files, or whose links lead into another group's mount (X6). */
import { realpathSync } from "node:fs";
import { mountOf } from "../../disknames.ts";
import { sourceOf } from "../../nestedmounts.ts";
import type { ResourceSpec } from "../../port.ts";
import { groupOf } from "../files.ts";
import type { RunProgram } from "../resources/agent.ts";
import { attempt } from "../tags.ts";
import { mountPointOf } from "./disks.ts";
import { isWithin } from "./mounts.ts";

export class MountPoints {
  #written: readonly { readonly group: string; readonly at: string }[] = [];
  /** Each member resolves only its own paths, because another's disk may hang. */
  readonly #real = new Map<string, string>();

  readonly #ofNode: readonly string[];

  /** `ofNode` are the folders of the node file. A mount may hide a link to one, or its target. */
  constructor(ofNode: readonly string[]) {
    this.#ofNode = ofNode.flatMap((folder) => [folder, attempt(() => realpathSync(folder), folder)]);
  }

  follow(specs: readonly ResourceSpec[]): void {
    this.#written = specs.flatMap((spec) => {
      const at = mountOf(spec)?.at;
      return at === undefined ? [] : { group: groupOf(spec.name), at };
    });
  }

  async whyMisplaced(spec: ResourceSpec, run: RunProgram): Promise<string | null> {
    const at = mountOf(spec)?.at;
    if (at === undefined) return null;
    const places = [at, await mountPointOf(at, run).catch(() => at)];
    const hidden = this.#ofNode.find((folder) => places.some((place) => isWithin(folder, place)));
    return hidden === undefined
      ? this.#whyNested(spec, run)
      : `a mount at ${at} would hide ${hidden}, which this node's daemon uses; mount it elsewhere, or move that folder`;
  }

  async #whyNested(spec: ResourceSpec, run: RunProgram): Promise<string | null> {
    const [own, source] = [mountOf(spec)?.at, sourceOf(spec)];
    const others = this.#written.filter(({ group }) => group !== groupOf(spec.name));
    if (own === undefined || others.length === 0) return null;
    for (const path of /^\/(?!\/|dev\/)/.test(source) ? [own, source] : [own]) {
      const real = await mountPointOf(path, run).catch(() => path);
      if (path === own) this.#real.set(own, real);
      const outer = others.find(({ at }) => {
        const place = this.#real.get(at) ?? at;
        // `doctor` reports what the document itself shows, and a start refuses a place that is taken.
        return isWithin(real, place) && !isWithin(path, at) && (path !== own || real !== place);
      });
      if (outer !== undefined)
        return `${path} leads into ${outer.at}, which ${outer.group} mounts; list the member in that group`;
    }
    return null;
  }
}
