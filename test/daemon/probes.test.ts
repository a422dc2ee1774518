import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { groupName, type Lease } from "../../consensus/ledger/types.ts";
import { ResourceProbes } from "../../daemon/resources/probes.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";

test("X3: a node probes at once, and once, after its start has found a member active", async (t) => {
  const document = documentOf(yamlWith("{filesystem: /dev/shared, at: /srv/data}"));
  const [self, group] = [document.nodes[0]!.name, groupName(document.groups[0]!.name)];
  let asked = 0;
  const probes = new ResourceProbes({
    self,
    probe: async () => (++asked === 1 ? null : { type: "active", why: "it is mounted" }),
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
