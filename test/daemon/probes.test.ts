import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { groupName, type Lease } from "../../consensus/ledger/types.ts";
import { ResourceProbes } from "../../daemon/resources/probes.ts";
import { Sightings } from "../../services/agents/resources/sightings.ts";
import { resourcesIn } from "../../services/resources.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";

function runtimeFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "probes-"));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

test("X3: a node probes at once, and once, after its start has found a member active", async (t) => {
  const document = documentOf(yamlWith("{filesystem: /dev/shared, at: /srv/data}"));
  const [self, group] = [document.nodes[0]!.name, groupName(document.groups[0]!.name)];
  let asked = 0;
  const probes = new ResourceProbes({
    self,
    probe: async () => (++asked === 1 ? null : { type: "active", why: "it is mounted" }),
    reportedMember: () => undefined,
    sightings: new Sightings(runtimeFolder(t), "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  probes.follow(document);
  await settle();
  const stopped = {
    kind: "released",
    session: { node: self },
    index: 7,
    evidence: "",
    cause: "found-active",
  };
  const leases = new Map([[group, { stopped } as Lease]]);
  probes.followStarts({ leases });
  probes.followStarts({ leases });
  await settle();
  assert.equal(asked, 2);
  assert.equal(probes.findings[0]?.cause, "found-active");
});

test("X3: only a member that was found active keeps its report through a probe that fails", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const document = documentOf(yamlWith("{filesystem: /dev/a, at: /srv/a}, {lsb: database}"));
  let states = ["stopped", "active"];
  const probes = new ResourceProbes({
    self: document.nodes[0]!.name,
    probe: async ({ position }, wasActive) => {
      const state = states[position];
      if (state === "stopped") return null;
      return { type: state === "active" || wasActive ? "active" : "unfit", why: "" };
    },
    reportedMember: () => undefined,
    sightings: new Sightings(runtimeFolder(t), "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  probes.follow(document);
  const reportsAfter = async (...next: string[]): Promise<boolean> => {
    await settle();
    states = next;
    t.mock.timers.tick(60_000);
    await settle();
    return probes.findings.some(({ cause }) => cause === "found-active");
  };
  assert.equal(await reportsAfter("stopped", "fails"), true);
  assert.equal(await reportsAfter("fails", "stopped"), false);
  assert.equal(await reportsAfter("active", "active"), true);
  assert.equal(await reportsAfter("stopped", "fails"), true, "the first one's stop proves nothing of it");
  assert.equal(await reportsAfter("stopped", "stopped"), false);
  assert.equal(await reportsAfter("stopped", "fails"), false);
});

test("X3: a failing probe keeps an earlier daemon's report, by its sighting or by the log", async (t) => {
  const document = documentOf(yamlWith("{filesystem: /dev/a, at: /srv/a}, {lsb: database}"));
  let reported: string | undefined;
  const started = async (folder: string): Promise<ResourceProbes> => {
    const probes = new ResourceProbes({
      self: document.nodes[0]!.name,
      probe: async (_, wasActive) => ({ type: wasActive ? "active" : "unfit", why: "it hangs" }),
      reportedMember: () => reported,
      sightings: new Sightings(folder, "boot"),
      retune: () => {},
      changed: () => {},
    });
    t.after(() => probes.close());
    probes.follow(document);
    await settle();
    return probes;
  };
  const activeIn = ({ findings }: ResourceProbes) =>
    findings.filter(({ cause }) => cause === "found-active").map(({ text }) => text.split(" ")[0]);
  const [, second] = resourcesIn(document)[0]!.specs;
  const folder = runtimeFolder(t);
  new Sightings(folder, "boot").add(second!);
  assert.deepEqual(activeIn(await started(folder)), [second!.name]);
  assert.ok(!new Sightings(folder, "next boot").has(second!));
  const cold = await started(runtimeFolder(t));
  reported = second!.name;
  cold.followReports();
  assert.equal(cold.probed.size, 0, "the first answer no longer counts");
  await settle();
  assert.deepEqual(activeIn(cold), [second!.name]);
});

test("X3: a report of 0.5.0 is noted for the next daemon before a probe has ended", (t) => {
  const document = documentOf(yamlWith("{filesystem: /dev/a, at: /srv/a}"));
  const [spec] = resourcesIn(document)[0]!.specs;
  const folder = runtimeFolder(t);
  const probes = new ResourceProbes({
    self: document.nodes[0]!.name,
    probe: () => new Promise(() => {}),
    reportedMember: () => spec!.name,
    sightings: new Sightings(folder, "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  probes.follow(document);
  assert.ok(new Sightings(folder, "boot").has(spec!));
});
