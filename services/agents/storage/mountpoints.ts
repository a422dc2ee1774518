/** Finds a member whose links lead into another group's mount on this machine, which `apply` may not have seen (X6). */
import { mountOf } from "../../disknames.ts";
import { sourceOf } from "../../nestedmounts.ts";
import type { ResourceSpec } from "../../port.ts";
import { groupOf } from "../files.ts";
import type { RunProgram } from "../resources/agent.ts";
import { mountPointOf } from "./disks.ts";
import { isWithin } from "./mounts.ts";

export class MountPoints {
  #written: readonly { readonly group: string; readonly at: string }[] = [];
  /** Each member resolves only its own paths, because another's disk may hang. */
  readonly #real = new Map<string, string>();

  follow(specs: readonly ResourceSpec[]): void {
    this.#written = specs.flatMap((spec) => {
      const at = mountOf(spec)?.at;
      return at === undefined ? [] : { group: groupOf(spec.name), at };
    });
  }

  async whyNested(spec: ResourceSpec, run: RunProgram): Promise<string | null> {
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
