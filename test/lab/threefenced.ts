/** Scenarios for three nodes with fence devices, whose group has `proofs: hard` (F1 to F4). */
import { DEVICE_MS } from "./power/rack.ts";
import type { Scenario, Stage } from "./scenarios.ts";
import { until } from "./shell.ts";
import { must, otherOf, SERVED_WITHIN_MS, warns } from "./twostage.ts";

const common = { leaderIs: "holder", guard: "on", hard: true } as const;

const thrown = ({ cluster, began }: Stage): string[] =>
  cluster.rack.throws.filter(({ at }) => at >= began).map(({ node, to }) => `${node} ${to}`);

const logOf = ({ cluster, beganWall }: Stage) =>
  cluster.names.flatMap((node) => cluster.log(node, beganWall));

async function servedByAnother({ cluster, prober, holder }: Stage): Promise<void> {
  const { mac } = cluster.lab.node(holder).cards.lan;
  await until("the client to be served by another node", SERVED_WITHIN_MS, 10, () =>
    prober.serving() && prober.owners().some((owner) => owner !== mac) ? true : null,
  );
}

/** The claimed successor alone has fired, the grant rests on its proof, and the machine is on again. */
async function fencedAndBack(stage: Stage): Promise<void> {
  const { cluster, holder, beganWall } = stage;
  await servedByAnother(stage);
  await until(`${holder} to be switched on again`, SERVED_WITHIN_MS, 50, () =>
    cluster.log(holder, beganWall).some(({ msg }) => /^leaseholdd \S+ is up/.test(msg)) ? true : null,
  );
  const log = logOf(stage);
  for (const { node } of log.filter(({ msg }) => /^power off of \S+ is asked/.test(msg)))
    must(
      log.some(({ msg }) => msg.startsWith(`${node} is to take`) && msg.includes(`switch ${holder} off`)),
      `${node} fires only with a Claim`,
    );
  must(
    thrown(stage).every((text) => text.startsWith(holder)),
    `only ${holder} is switched, not: ${thrown(stage).join(", ")}`,
  );
  must(cluster.grantsAfterProofs(beganWall).length === 1, "the grant rests on the device's proof");
}

export const THREE_FENCED: readonly Scenario[] = [
  {
    ...common,
    name: "three-node-power-cut",
    story:
      "The holder of a group with hard proofs loses power. Its successor reads it as off and takes over.",
    async play(stage) {
      stage.did(`cuts the power of ${stage.holder}: links first, then every process`);
      await stage.cluster.powerCut(stage.holder);
      await fencedAndBack(stage);
    },
  },
  {
    ...common,
    leaderIs: "another",
    name: "three-node-freeze",
    story:
      "The holder's daemon hangs. Its successor switches the machine off, takes over, and switches it on.",
    async play(stage) {
      stage.did(`stops the daemon of ${stage.holder} (SIGSTOP); its kernel keeps running`);
      stage.cluster.freeze(stage.holder);
      await fencedAndBack(stage);
    },
  },
  {
    ...common,
    name: "three-node-partition",
    story: "The holder is cut off, and still reaches the fence devices. Only the majority fires.",
    async play(stage) {
      const { cluster, holder, did } = stage;
      did(`cuts ${holder} off from the other nodes`);
      await cluster.lab.partition(holder);
      await fencedAndBack(stage);
      did("heals the networks");
      await cluster.lab.heal();
    },
  },
  {
    ...common,
    name: "three-node-device-dead",
    story: "The holder and its fence device die together. Nothing moves until an operator confirms.",
    unmeasured: true, // silent for as long as the scenario waits
    async play(stage) {
      const { cluster, holder, prober, did } = stage;
      did(`cuts the power of ${holder} and of its fence device`);
      await cluster.rack.behave({ type: "dead" });
      await cluster.powerCut(holder);
      await until("a shot to fail", SERVED_WITHIN_MS, 100, () =>
        logOf(stage).some(({ msg }) => msg.startsWith(`no device has shown ${holder}`)) ? true : null,
      );
      for (const node of cluster.names.filter((name) => name !== holder))
        await warns(stage, node, new RegExp(`leasehold fence confirm ${holder}`));
      must(!prober.serving(), "nobody takes over without a proof");
      did(`types: leasehold fence confirm ${holder}`);
      await cluster.confirmStop(holder, otherOf(stage));
      await servedByAnother(stage);
      // A shot that is still under way would hit the machine as it boots.
      const count = (pattern: RegExp): number => logOf(stage).filter(({ msg }) => pattern.test(msg)).length;
      await until("the last shot to end", SERVED_WITHIN_MS, 100, () =>
        count(/^power off of \S+ is asked/) === count(/^power off of \S+ was asked/) ? true : null,
      );
      did(`repairs the device, and switches ${holder} on`);
      await cluster.rack.behave({ type: "obeys", delay: DEVICE_MS });
      await cluster.powerOn(holder);
    },
  },
];
