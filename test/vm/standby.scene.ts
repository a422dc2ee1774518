/** Local switches between VLANs and between bonds, which Debian's kernel has and others lack. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Rack } from "./rack.ts";

let rack: Rack | null = null;
after(() => rack?.close());

test("on Debian's kernel a VLAN and a bond are primaries and standbys like any interface", async (t) => {
  rack = await Rack.build();
  const machine = await rack.start("single", []);
  await machine.run("modprobe bonding max_bonds=0");
  const tried = await machine.try(
    "unshare --net node /usr/lib/leasehold/test/network/proveswitch.js VLAN bond",
  );
  assert.equal(tried.status, 0, tried.stdout);
  assert.match(tried.stdout, /pass 2/);
  await t.test("L1, M6: the gate changes its interfaces, and silences provisional addresses", async () => {
    for (const file of ["gate", "bulk"]) {
      const { status, stdout } = await machine.try(
        `node --test-name-pattern='^(L1|M6):' /usr/lib/leasehold/test/network/${file}.test.js`,
      );
      assert.equal(status, 0, stdout);
      assert.match(stdout, /pass [1-9]/);
    }
  });
});
