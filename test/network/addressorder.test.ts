/** Which address this machine's own traffic comes from, on a real interface. Needs root. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { before, test } from "node:test";
import { createAddresses } from "../../network/addresses.ts";
import { keepAddressOrder } from "../../network/addressorder.ts";
import { KernelError } from "../../network/kernel/syscalls.ts";
import type { NetworkChange } from "../../network/port.ts";
import { openWatch } from "../../network/watch.ts";
import { until } from "../lab/shell.ts";
import { FLOATING, HERE, INTERFACE, inHere, makePair, PEER, PREFIX } from "./pair.ts";
import { PATIENT } from "./times.ts";

before(makePair);

const stationary = { ip: HERE, prefix: PREFIX };
const interfaces = [{ name: INTERFACE, role: "primary", stationary, addresses: [stationary] }] as const;
const source = (): string | undefined =>
  / src (\S+)/.exec(execFileSync("ip", ["route", "get", PEER], { encoding: "utf8" }))?.[1];

for (const [what, promoted, lose] of [
  [
    "a restart of the network takes all addresses, and the floating one",
    "0",
    ["addr", "flush", "dev", INTERFACE],
  ],
  [
    "a DHCP client takes its own address, and the floating one",
    "1",
    ["addr", "del", `${HERE}/${PREFIX}`, "dev", INTERFACE],
  ],
] as const) {
  test(`when ${what} is first on the interface, the stationary one is the source once it is back`, async () => {
    writeFileSync(`/proc/sys/net/ipv4/conf/${INTERFACE}/promote_secondaries`, promoted);
    const addresses = createAddresses();
    addresses.add(INTERFACE, FLOATING, PREFIX);
    const heard: NetworkChange[] = [];
    const onChange = (change: NetworkChange): void => void heard.push(change);
    const order = keepAddressOrder(
      interfaces,
      () => [FLOATING],
      (work) => [...work],
    );
    const watch = openWatch({ cards: [INTERFACE], gate: null, onChange, order });
    const alive = setInterval(() => {}, 1000);
    inHere(...lose);
    addresses.add(INTERFACE, FLOATING, PREFIX);
    assert.equal(source(), FLOATING);
    const told = (type: string, ip: string) =>
      heard.some((each) => each.type === type && "ip" in each && each.ip === ip);
    await until("the loss to be heard", PATIENT, 10, () => told("address-gone", HERE) || null);
    heard.length = 0;
    inHere("addr", "add", `${HERE}/${PREFIX}`, "dev", INTERFACE);
    await until("the stationary address to be the source", PATIENT, 10, () => source() === HERE || null);
    const there = addresses.list(INTERFACE).map(({ ip }) => ip);
    assert.ok(there.includes(FLOATING) && there.includes(HERE));
    await until("its return to be heard", PATIENT, 10, () => told("address-added", HERE) || null);
    assert.ok(!told("address-gone", FLOATING), "that it was put aside for a moment is no news");
    clearInterval(alive);
    watch.close();
    addresses.remove(INTERFACE, FLOATING, PREFIX);
    addresses.close();
  });
}

for (const swept of [false, true]) {
  const outcome = swept ? "those swept meanwhile stay away" : "all of them stay";
  test(`the stationary address becomes the source ahead of many floating ones, and ${outcome}`, async () => {
    const floating = [211, 212, 213, 214].map((host) => HERE.replace(/\d+$/, String(host)));
    const addresses = createAddresses();
    inHere("addr", "flush", "dev", INTERFACE);
    for (const ip of [...floating, HERE]) addresses.add(INTERFACE, ip, PREFIX);
    const order = keepAddressOrder(
      interfaces,
      () => floating,
      (work) => {
        for (const _ of work) if (swept) for (const ip of floating) addresses.remove(INTERFACE, ip, PREFIX);
      },
    );
    await order.came(INTERFACE, HERE);
    assert.equal(source(), HERE);
    const there = addresses.list(INTERFACE).map(({ ip }) => ip);
    assert.deepEqual(there.slice(1).sort(), swept ? [] : floating);
    order.close();
    addresses.close();
  });
}

test("the watch survives an interface that disappears during reordering, and reports an overrun", async () => {
  const heard: string[] = [];
  const came = (): never => {
    throw new KernelError("there is no such network interface here", "ENODEV");
  };
  const watch = openWatch({
    cards: [INTERFACE],
    gate: null,
    onChange: ({ type }) => heard.push(type),
    order: { port: 0, came, close: () => {} },
  });
  const alive = setInterval(() => {}, 1000);
  inHere("addr", "add", `${FLOATING}/${PREFIX}`, "dev", INTERFACE);
  await until("the overrun notice", PATIENT, 10, () => heard.includes("overrun") || null);
  clearInterval(alive);
  watch.close();
});
