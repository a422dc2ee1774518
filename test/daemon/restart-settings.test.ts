/** Changes of a node's files that its next process refuses while the previous one still runs. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { test } from "node:test";
import { DEFAULT_PORTS } from "../../configuration/cluster.ts";
import type { NodeFile } from "../../configuration/node.ts";
import { nodeId } from "../../consensus/core/types.ts";
import { checkSettings, differenceOf, type Settings } from "../../daemon/restart/settings.ts";
import { makeNodeCertificate, newAuthority } from "../../identity/authority.ts";

const withKeys = (authority: string, ...heartbeat: string[]): Settings => ({
  cluster: "lab",
  node: "alpha",
  ports: DEFAULT_PORTS,
  keys: { authority, heartbeat },
});

test("each step of an exchange of the heartbeat key passes, and a skipped step does not", () => {
  const steps = [["old"], ["old", "new"], ["new", "old"], ["new"]].map((keys) => withKeys("ca", ...keys));
  for (const [at, step] of steps.slice(1).entries()) assert.equal(differenceOf(step, steps[at]!, "/s"), null);
  assert.match(differenceOf(steps[2]!, steps[0]!, "/s") ?? "", /heartbeat.key does not have/);
});

test("another authority is refused, unless the running daemon is cut off", () => {
  const [own, running] = [withKeys("other", "key"), withKeys("ca", "key")];
  assert.match(differenceOf(own, running, "/s") ?? "", /^\/s\/ca.crt is of another authority/);
  assert.equal(differenceOf(own, { ...running, keys: null }, "/s"), null);
});

test("a lone node may change its ports, but not to one that is in use", async (t) => {
  const [tcp, udp] = [createServer().listen(0, "127.0.0.1"), createSocket("udp4").bind(0, "127.0.0.1")];
  await Promise.all([once(tcp, "listening"), once(udp, "listening")]);
  t.after(() => void [tcp.close(), udp.close()]);
  const document = { cluster: "lab", nodes: [{ name: "alpha", addresses: ["127.0.0.1"] }] };
  const check = (ports: Partial<Settings["ports"]>): Promise<void> => {
    const file = { node: "alpha", cluster: { document, ports: { ...DEFAULT_PORTS, ...ports } } };
    return checkSettings(file as unknown as NodeFile, null, { ...withKeys(""), keys: null });
  };
  await assert.rejects(check({ peer: (tcp.address() as AddressInfo).port }), /in use. Correct `ports.peer`/);
  await assert.rejects(check({ heartbeat: udp.address().port }), /in use. Correct `ports.heartbeat`/);
  await check({ peer: 0, heartbeat: 0 });
});

test("K4: a certificate that the running daemon knows as revoked is refused", async () => {
  const authority = await newAuthority();
  const { certificate: cert, key } = await makeNodeCertificate(authority, nodeId("alpha"), ["127.0.0.1"]);
  const keys = { tls: { ca: authority.certificate, cert, key }, heartbeatKeys: [] };
  const cluster = { document: { cluster: "lab", nodes: [] }, ports: DEFAULT_PORTS };
  const check = (leastSerial: string): Promise<void> =>
    checkSettings({ node: "alpha", secrets: "/s", cluster } as unknown as NodeFile, keys, {
      ...withKeys(""),
      keys: null,
      leastSerial,
    });
  const { serialNumber } = new X509Certificate(cert);
  await check(serialNumber);
  await assert.rejects(check("F".repeat(serialNumber.length)), /node.crt is revoked.*keys renew/);
});
