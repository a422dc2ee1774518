/** Heartbeats carry Raft's idle rounds, and no message whose loss would matter. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { PROFILES } from "../../configuration/profiles.ts";
import { logIndex, type Message, type NodeId, nodeId, term } from "../../consensus/core/types.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import {
  answerMessage,
  commonRound,
  mayPiggyback,
  roundMessage,
  soleAnswer,
} from "../../consensus/piggyback.ts";
import { createReplica, type Replica } from "../../consensus/replica.ts";
import type { Envelope, ReplicaEvent } from "../../consensus/types.ts";

const [a, b, c] = ["a", "b", "c"].map(nodeId) as [NodeId, NodeId, NodeId];
const voters = [a, b, c];
const timing = PROFILES.fast;
const round = { term: term(3), prevIndex: logIndex(7), prevTerm: term(2), commit: logIndex(7), round: 9 };
const asked = roundMessage(round) as Extract<Message, { type: "append-request" }>;
const answer = { to: a, term: term(3), round: 9, match: logIndex(7) };

test("a piggybacked message is restored unchanged", () => {
  assert.deepEqual(
    commonRound(
      [b, c].map((to) => ({ to, message: asked })),
      [b, c],
    ),
    round,
  );
  assert.deepEqual(soleAnswer([{ to: a, message: answerMessage(answer) }]), answer);
});

test("only an idle round and an accepting answer may be piggybacked", () => {
  const last = logIndex(7);
  assert.equal(mayPiggyback(asked, last), true);
  assert.equal(mayPiggyback({ ...asked, commit: logIndex(6) }, last), false, "not all is committed");
  assert.equal(mayPiggyback({ ...asked, prevIndex: logIndex(6) }, last), false, "the peer is behind");
  assert.equal(mayPiggyback(asked, logIndex(8)), false, "the log has more");
  const entry = { index: logIndex(8), term: term(3), payload: { type: "noop" }, bytes: 0 } as const;
  assert.equal(mayPiggyback({ ...asked, entries: [entry] }, last), false, "it carries entries");
  assert.equal(mayPiggyback(answerMessage(answer), last), true);
  const refusal = { ok: false, rejected: last, hintIndex: logIndex(1), hintTerm: term(1) } as const;
  assert.equal(
    mayPiggyback({ type: "append-response", term: term(3), round: 9, result: refusal }, last),
    false,
    "a refusal",
  );
  assert.equal(mayPiggyback({ type: "timeout-now", term: term(3) }, last), false);
});

test("a round is piggybacked only if it is the same for every recipient", () => {
  const both = [b, c].map((to) => ({ to, message: asked }));
  assert.equal(commonRound([], []), null);
  assert.equal(commonRound(both, [b, c, nodeId("d")]), null, "a node that was not asked would hear it");
  assert.equal(commonRound(both.slice(1), [b, c]), null);
  assert.equal(commonRound([both[0]!, { to: c, message: { ...asked, round: 10 } }], [b, c]), null);
  assert.equal(soleAnswer([...both]), null);
});

/** Three replicas with faultless disks, and a network with a delay of ten milliseconds. */
class Trio {
  now = 1000;
  readonly streamed: { readonly from: NodeId; readonly envelope: Envelope }[] = [];
  beats = 0;
  losesBeats = false;
  behindFirewall: Replica | undefined;
  readonly replicas = new Map<NodeId, Replica>();
  private wire: { readonly to: NodeId; readonly event: ReplicaEvent }[] = [];

  constructor() {
    const nodes = voters.map((name) => ({ name, addresses: [], voter: true }));
    for (const [i, self] of voters.entries()) {
      const core = {
        self,
        electionTimeoutMin: timing.electionMin,
        electionTimeoutMax: timing.electionMax,
        heartbeatInterval: timing.raftHeartbeat,
        maxInflightMessages: 64,
        maxAppendBytes: 1 << 18,
        maxUncommittedBytes: 1 << 26,
        maxTickLateness: timing.electionMin / 2,
      };
      const options = {
        core,
        incarnation: incarnation(5),
        bootId: "boot",
        bootstrap: { cluster: "test", timing, nodes, groups: [] },
        planner: { plan: (_: unknown, first: readonly never[]) => first },
        seed: 1 + i,
      };
      const start = {
        hardState: { term: term(0), vote: null, commit: logIndex(0) },
        entries: [],
        configuration: { voters, outgoing: null, learners: [] },
      };
      this.replicas.set(self, createReplica(options as never, start as never, this.now));
    }
  }

  get leader(): Replica | undefined {
    return [...this.replicas.values()].find((replica) => replica.role === "leader");
  }

  live(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += 10) {
      const heard = this.wire;
      this.wire = [];
      for (const { to, event } of heard) this.give(to, event);
      for (const self of voters) this.give(self, { type: "tick", wallClock: 0 });
    }
  }

  private give(to: NodeId, event: ReplicaEvent): void {
    for (const effect of this.replicas.get(to)!.handle(event, this.now)) {
      if (effect.type === "write") this.give(to, { type: "written", seq: effect.seq });
      if (
        effect.type === "send" &&
        ![to, effect.to].some((node) => this.replicas.get(node) === this.behindFirewall)
      ) {
        this.streamed.push({ from: to, envelope: effect.envelope });
        this.wire.push({
          to: effect.to,
          event: { type: "envelope", from: to, envelope: effect.envelope },
        });
      }
      if (effect.type === "beat" && !this.losesBeats) {
        this.beats += 1;
        for (const peer of effect.to)
          this.wire.push({ to: peer, event: { type: "heartbeat", heartbeat: effect.heartbeat } });
      }
    }
  }
}

test("an idle cluster says nothing on its streams, and its leader goes on leading", () => {
  const trio = new Trio();
  trio.live(2000);
  const { leader } = trio;
  assert.ok(leader);
  const before = leader.term;
  trio.streamed.length = 0;
  trio.beats = 0;
  trio.live(3000);
  assert.deepEqual(trio.streamed, []);
  assert.ok(trio.beats > 0);
  assert.equal(trio.leader?.term, before);
});

test("a leader whose heartbeats are lost is followed no longer, and steps down (Raft rule 8)", () => {
  const trio = new Trio();
  trio.live(2000);
  const before = trio.leader!;
  const { term: led } = before;
  trio.losesBeats = true;
  trio.live(10 * timing.electionMax);
  assert.ok(before.role !== "leader" || before.term > led);
});

test("a leader that has no streams to a majority gives way, although its heartbeats arrive", () => {
  const trio = new Trio();
  trio.live(2000);
  const before = trio.leader!;
  const others = voters.filter((voter) => voter !== before.leader);
  trio.behindFirewall = before;
  before.streams = new Map(others.map((voter, i) => [voter, i === 0]));
  trio.live(10 * timing.electionMax);
  assert.equal(trio.leader, before, "one peer is enough");
  before.streams = new Map(others.map((voter) => [voter, false]));
  trio.live(10 * timing.electionMax);
  assert.ok(others.some((voter) => voter === trio.leader?.leader));
});

test("so does one to which a majority has no streams, but a follower that it needs goes on answering", () => {
  const trio = new Trio();
  trio.live(2000);
  const before = trio.leader!;
  const others = voters.filter((voter) => voter !== before.leader);
  const tell = (heard: readonly NodeId[]): void => {
    for (const voter of others)
      trio.replicas.get(voter)!.streams = new Map(heard.map((each) => [each, others.includes(each)]));
    trio.live(10 * timing.electionMax);
  };
  trio.behindFirewall = before;
  tell([before.leader!]);
  assert.equal(trio.leader, before);
  tell(voters);
  assert.ok(others.some((voter) => voter === trio.leader?.leader));
});
