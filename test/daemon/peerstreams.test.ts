import assert from "node:assert/strict";
import { test } from "node:test";
import { KEY_REVOKED } from "../../consensus/transport/dial.ts";
import type { NodeParts } from "../../daemon/parts.ts";
import { streamFindings } from "../../daemon/status/peerstreams.ts";
import { document, gamma } from "../ledger/world.ts";

test("K4: a node's revoked key is named also if no heartbeat of it is accepted", () => {
  const parts = {
    replica: { ledger: { document: document() } },
    streams: { failureOf: (node: string) => (node === gamma ? KEY_REVOKED : null) },
  } as unknown as NodeParts;
  assert.match(streamFindings(parts).join(), /^gamma runs with a revoked key.*keys renew/);
});
