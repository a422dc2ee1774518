/** Whether this daemon has a machine of its own. A reset hits everything that shares its kernel (F7). */
import { existsSync, readlinkSync, statSync } from "node:fs";
import { messageOf } from "../../errors.ts";

/** The kernel gives its first namespaces these fixed numbers. */
const FIRST_NAMESPACES = { pid: 0xeffffffc, user: 0xeffffffd, cgroup: 0xeffffffb };
const CONTAINER_MARKS = ["/.dockerenv", "/run/.containerenv", "/run/systemd/container"];

/** Returns a sign that this daemon shares its kernel, or null. In doubt it counts as shared. */
export function whyKernelIsShared(): string | null {
  if (process.env.LEASEHOLD_BOOT_ID !== undefined) return "LEASEHOLD_BOOT_ID is set";
  try {
    for (const [kind, first] of Object.entries(FIRST_NAMESPACES)) {
      const path = `/proc/self/ns/${kind}`;
      if (existsSync(path) && statSync(path).ino !== first) return `it has its own ${kind} namespace`;
    }
    if (readlinkSync("/proc/self/ns/net") !== readlinkSync("/proc/1/ns/net"))
      return "it has its own network namespace";
    // A privileged container may share all of those with its host.
    const [own, init] = [statSync("/"), statSync("/proc/1/root/")];
    if (own.dev !== init.dev || own.ino !== init.ino) return "it has its own root folder";
  } catch (error) {
    return `it cannot compare itself with process 1: ${messageOf(error)}`;
  }
  const mark = CONTAINER_MARKS.find((path) => existsSync(path));
  return mark === undefined ? null : `${mark} exists`;
}
