/** Three etcd members on the lab's machines, and the cheapest correct lock that etcd has. */
import { join } from "node:path";
import protobuf from "protobufjs";
import type { Method } from "../../api/methods.ts";
import { Wire } from "../../client/wire.ts";
import type { Lab } from "../../test/lab/lab.ts";
import { tryRun, until } from "../../test/lab/shell.ts";
import type { Lock } from "./locker.ts";

/** Only the fields that are used here. */
const { root } = protobuf.parse(`syntax = "proto2";
  message Header { optional uint64 member = 2; optional int64 revision = 3; }
  message Status { optional Header header = 1; optional uint64 leader = 4; }
  message Grant { optional int64 ttl = 1; optional int64 id = 2; }
  message Renew { optional int64 id = 1; }
  message Compare { optional int32 target = 2; optional string key = 3; optional int64 created = 5; }
  message Key { optional string key = 1; optional int64 lease = 3; }
  message Operation { optional Key put = 2; }
  message Txn { repeated Compare compare = 1; repeated Operation success = 2; }
  message Reply { optional Header header = 1; optional bool done = 2; }`);

interface Reply {
  readonly header: { readonly member: unknown; readonly revision: unknown };
  readonly leader?: unknown;
  readonly done?: boolean;
}

function method(path: string, request: string, reply = "Reply"): Method<object, Reply> {
  const [asked, answered] = [root.lookupType(request), root.lookupType(reply)];
  return {
    path: `/etcdserverpb.${path}`,
    requestSerialize: (value: object) => asked.encode(value).finish() as Buffer,
    responseDeserialize: (bytes: Buffer) => answered.decode(bytes) as unknown as Reply,
  } as Method<object, Reply>;
}

const STATUS = method("Maintenance/Status", "Status", "Status");
const GRANT = method("Lease/LeaseGrant", "Grant");
const RENEW = method("Lease/LeaseKeepAlive", "Renew");
const TXN = method("KV/Txn", "Txn");
const DELETE = method("KV/DeleteRange", "Key");
const BY_CREATION = 1;
const CALL = { timeoutMs: 5_000 };
/** etcd wants the form host:port, and makes the file in its working directory. */
const SOCKET = "localhost:0";

/**
 * One connection and one lease serve all locks, as a session of etcd's own library does. A lock is one
 * transaction and one deletion, and its token is the revision.
 */
export async function etcdLocks(socket: string, ttlMs: number): Promise<(name: string) => Promise<Lock>> {
  const wire = new Wire(`unix:${socket}`);
  const id = process.pid;
  await wire.unary(GRANT, { ttl: ttlMs / 1000, id }, CALL);
  const renewals = wire.converse(
    RENEW,
    () => {},
    () => {},
  );
  setInterval(() => renewals.send({ id }), ttlMs / 3);
  return async (key) => {
    const take = {
      compare: [{ target: BY_CREATION, key, created: 0 }],
      success: [{ put: { key, lease: id } }],
    };
    const { header, done } = await wire.unary(TXN, take, CALL);
    if (done !== true) throw new Error(`etcd: ${key} is held`);
    return {
      token: BigInt(String(header.revision)),
      release: async () => (await wire.unary(DELETE, { key }, CALL)).done === true,
    };
  };
}

/** Null if etcd is not installed. */
export const etcdVersion = async (): Promise<string | null> =>
  /Version: (\S+)/.exec((await tryRun(["env", "etcd", "--version"])).stdout)?.[1] ?? null;

/** The members have the daemons' disks, network and priority, but no TLS. They end with the lab. */
export async function raiseEtcd(lab: Lab) {
  const version = await etcdVersion();
  if (version === null)
    throw new Error("the locks are measured beside etcd; run `apt-get install etcd-server`");
  const members = lab.plan.nodes.map(({ name, cards }) => ({
    name,
    url: `http://${Object.values(cards)[0]!.ip}:2380`,
  }));
  const pids: number[] = [];
  for (const { name, url } of members) {
    const flags = [
      `--name=${name}`,
      `--listen-peer-urls=${url}`,
      `--initial-advertise-peer-urls=${url}`,
      `--listen-client-urls=unix://${SOCKET}`,
      `--advertise-client-urls=unix://${SOCKET}`,
      `--initial-cluster=${members.map((each) => `${each.name}=${each.url}`).join(",")}`,
      "--enable-grpc-gateway=false",
    ];
    const command = [
      "env",
      "-i",
      "-C",
      lab.disk(name),
      `PATH=${process.env.PATH}`,
      "nice",
      "-n",
      "-20",
      "etcd",
      ...flags,
    ];
    pids.push(await lab.machine(name).start(command, join(lab.disk(name), "etcd.log")));
  }
  const sockets = members.map(({ name }) => join(lab.disk(name), SOCKET));
  const socket = await until("a leader of etcd", 60_000, 200, () => leaderAmong(sockets));
  return { version, pids, socket };
}

async function leaderAmong(sockets: readonly string[]): Promise<string | null> {
  for (const socket of sockets) {
    const wire = new Wire(`unix:${socket}`);
    const status = await wire.unary(STATUS, {}, CALL).catch(() => null);
    wire.close();
    if (status !== null && String(status.leader) === String(status.header.member)) return socket;
  }
  return null;
}
