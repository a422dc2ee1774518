/**
 * The containers that a member's command lines name (G14). The node knows these before they begin, so their end is
 * proven. It learns of any other only by watching calls, which can fail. Pure.
 */
import { basename } from "node:path";
import type { ServiceSpec } from "../../port.ts";
import { containerOf, containerStepsAmong } from "../unguarded.ts";
import type { UnitState } from "../unitstate.ts";

type Command = readonly string[];

export interface NamedContainer {
  readonly engine: string;
  readonly name: string;
}

/** The options of `run` that do not take the next word. */
const IS_WHOLE = new RegExp(
  "^(--[\\w-]+=|-[ditPq]*[^-ditPq].|-[ditPq]+$|--(detach|disable-content-trust|init|interactive|no-healthcheck|" +
    "oom-kill-disable|privileged|publish-all|quiet|read-only|rm|sig-proxy|tty|use-api-socket)$)",
);
const SPELT_OUT = /^\w[\w.-]*$/;
const CHOOSE_ENGINE = ["DOCKER_HOST", "DOCKER_CONTEXT", "CONTAINERD_ADDRESS", "CONTAINERD_NAMESPACE"];

/** Of a call such as `docker run --rm --name db postgres`. Null for any other, or one to another engine. */
export function containerNamedBy([program = "", ...words]: Command, environment = {}): NamedContainer | null {
  const engine = basename(program);
  const [verb, ...rest] = words.slice(words[0] === "container" ? 1 : 0);
  if (!/^(docker|nerdctl)$/.test(engine) || verb !== "run") return null;
  if (CHOOSE_ENGINE.some((variable) => variable in environment)) return null;
  let name = "";
  // The options end at the image. Its program may have a `--name` too.
  for (let word = rest.shift(); word?.startsWith("-") && word !== "--"; word = rest.shift()) {
    const option = IS_WHOLE.test(word) ? word : `${word}=${rest.shift() ?? ""}`;
    name = /^--name=(.*)/s.exec(option)?.[1] ?? name;
  }
  return SPELT_OUT.test(name) ? { engine, name } : null;
}

/** `state` is that of a unit. */
export function containersNamedBy(spec: ServiceSpec, state: UnitState | null): NamedContainer[] {
  if (spec.type === "command") return [containerNamedBy(spec.command, spec.environment) ?? []].flat();
  const units = state === null ? [] : [state, ...state.parts.values()];
  return units.flatMap(({ starts = [] }) => starts).flatMap((call) => containerNamedBy(call) ?? []);
}

/** The first of these steps whose guest may outlast the member. Podman passes the member's tag on. */
export const unendedAmong = (steps: readonly string[]): string | undefined =>
  containerStepsAmong(steps).find((step) => {
    const program = containerOf(step);
    const hasServer = /podman\s+(-[rcH]|--(remote|url|connection|host))\b|podman\s(.*\s)?compose\s/.test(
      step,
    );
    return program !== null && (hasServer || !/^podman(-compose)?$/.test(program));
  });

export const describeUnended = (step: string): string =>
  `it runs "${step.trim()}", and Leasehold cannot prove that this ends with the member. ` +
  (/docker|nerdctl/.test(step) && !/\w\s+exec\s/.test(step)
    ? 'Write "docker run --name NAME --rm ..." as the command or ExecStart= itself, without a shell. Or make'
    : "Make") +
  " sure that it keeps a disk of the group busy, or ends by itself or by the member's own stop, and add --force";
