import assert from "node:assert/strict";
import { test } from "node:test";
import { term } from "../../consensus/core/types.ts";
import { documentFault } from "../../consensus/ledger/document.ts";
import { atOnce } from "../../consensus/ledger/steps.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { decodeEnvelopes, encodeEnvelopes } from "../../proto/codec.ts";
import { prepareDocument, prepareFrame } from "../../proto/prepare.ts";
import { documentOf, group } from "../api/nodes.ts";

/** A thousand groups, and a last one with this address. */
const large = (ip: string) =>
  documentOf(
    ["alpha"],
    [
      ...Array.from({ length: 1000 }, (_, n) => group(`g${n}`, `10.1.${n >> 8}.${n & 255}`)),
      group("last", ip),
    ],
  );

const frameOf = (document: ClusterDocument) =>
  encodeEnvelopes([
    {
      type: "propose",
      id: 1,
      term: term(1),
      commands: [{ type: "configure", baseRevision: 0, document, by: "", note: "" }],
    },
  ]);

function received(document: ClusterDocument): ClusterDocument {
  const frame = frameOf(document);
  atOnce(prepareFrame(frame)!);
  const [envelope] = decodeEnvelopes(frame);
  assert.ok(envelope?.type === "propose" && envelope.commands[0]?.type === "configure");
  frame.fill(0);
  return envelope.commands[0].document;
}

test("a large document keeps its content and its bytes when it is prepared", () => {
  const document = large("10.2.0.1");
  for (const prepared of [received(document), atOnce(prepareDocument(document))]) {
    assert.deepEqual(prepared, document);
    assert.deepEqual(frameOf(prepared), frameOf(document));
  }
});

test("revisions share their unchanged groups, and a changed group is checked against those", () => {
  const [before, after] = [received(large("10.2.0.1")), received(large("10.1.0.7"))];
  assert.deepEqual(
    after.groups.filter((each, i) => each !== before.groups[i]),
    [group("last", "10.1.0.7")],
  );
  assert.equal(documentFault(before), null);
  assert.equal(documentFault(after), "The address 10.1.0.7 appears twice.");
});

test("a large frame that is cut short is left for decoding to refuse", () => {
  const frame = frameOf(large("10.2.0.1")).subarray(0, -5);
  assert.equal(prepareFrame(frame), null);
  assert.throws(() => decodeEnvelopes(frame), /malformed/);
});
