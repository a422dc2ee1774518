/**
 * The one binding to the C library. Nothing else in the tree loads koffi: a wrong prototype crashes the
 * process, so every call is typed here once, lengths come from the buffers themselves, and failures carry the
 * errno's name.
 */

import { openSync } from "node:fs";
import type { Socket } from "node:net";
import { constants, endianness } from "node:os";
import { getSystemErrorName } from "node:util";
import koffi from "koffi";
import { assert, LeaseholdError } from "../../errors.ts";

assert(endianness() === "LE", "the kernel structures here are written for little-endian machines");

const libc = koffi.load(null);
koffi.struct("sock_fprog", { length: "uint16_t", instructions: "const void *" });
const c = {
  socket: libc.func("int socket(int domain, int type, int protocol)"),
  close: libc.func("int close(int fd)"),
  bind: libc.func("int bind(int fd, const void *address, uint32_t length)"),
  getsockname: libc.func("int getsockname(int fd, void *address, void *length)"),
  setsockopt: libc.func("int setsockopt(int fd, int level, int name, const void *value, uint32_t length)"),
  getsockopt: libc.func("int getsockopt(int fd, int level, int name, void *value, void *length)"),
  attachFilter: libc.func(
    "int setsockopt(int fd, int level, int name, const sock_fprog *program, uint32_t length)",
  ),
  sendto: libc.func(
    "int64_t sendto(int fd, const void *data, size_t length, int flags, const void *to, uint32_t toLength)",
  ),
  recvfrom: libc.func(
    "int64_t recvfrom(int fd, void *data, size_t length, int flags, void *address, void *addressLength)",
  ),
  poll: libc.func("int poll(void *fds, uint64_t count, int timeout)"),
  clock_gettime: libc.func("int clock_gettime(int clock, void *out)"),
  if_nametoindex: libc.func("uint32_t if_nametoindex(const char *name)"),
  askInterface: libc.func("int ioctl(int fd, unsigned long request, void *ifreq)"),
  timerfd_create: libc.func("int timerfd_create(int clock, int flags)"),
  timerfd_settime: libc.func("int timerfd_settime(int fd, int flags, const void *value, void *old)"),
  epoll_create1: libc.func("int epoll_create1(int flags)"),
  epoll_ctl: libc.func("int epoll_ctl(int set, int operation, int fd, const void *event)"),
  read: libc.func("int64_t read(int fd, void *into, size_t length)"),
  fcntl: libc.func("int fcntl(int fd, int what, int value)"),
  deviceControl: libc.func("int ioctl(int fd, unsigned long request, void *argument)"),
  pipe2: libc.func("int pipe2(void *ends, int flags)"),
  memfd_create: libc.func("int memfd_create(const char *name, uint32_t flags)"),
  open: libc.func("int open(const char *path, int flags)"),
  // Older C libraries have no `close_range`.
  closeRange: libc.func("long syscall(long number, uint32_t first, uint32_t last, uint32_t flags)"),
  pidfdOpen: libc.func("long syscall(long number, int pid, uint32_t flags)"),
  pidfdGetfd: libc.func("long syscall(long number, int pidfd, int fd, uint32_t flags)"),
  setns: libc.func("int setns(int fd, int kind)"),
  sched_setscheduler: libc.func("int sched_setscheduler(int pid, int policy, const void *parameters)"),
};

export const AF_UNIX = 1;
export const AF_INET = 2;
export const AF_INET6 = 10;
export const AF_NETLINK = 16;
export const AF_PACKET = 17;
export const SOCK_DGRAM = 2;
export const SOCK_RAW = 3;
export const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;
export const SOL_SOCKET = 1;
export const SO_RCVBUF = 8;
export const SO_BINDTODEVICE = 25;
export const CLOCK_MONOTONIC = 1;
export const CLOCK_MONOTONIC_RAW = 4;
export const CLOCK_BOOTTIME = 7;
export const SCHED_FIFO = 1;
const SCHED_RESET_ON_FORK = 0x40000000;

const MSG_DONTWAIT = 0x40;
const CLONE_NEWNET = 0x40000000;
const POLLIN = 1;

const REMEDY: Readonly<Record<string, string>> = {
  EPERM: "root, or the capabilities CAP_NET_ADMIN and CAP_NET_RAW, are needed",
  EACCES: "root, or the capabilities CAP_NET_ADMIN and CAP_NET_RAW, are needed",
  ENODEV: "there is no such network interface here",
  ENETDOWN: "the network interface is down",
  EEXIST: "it is there already",
  ENOENT: "it is not there",
  EADDRNOTAVAIL: "the interface does not have that address",
  // Node.js's name for EOPNOTSUPP.
  ENOTSUP: "this kernel does not support it",
  EAFNOSUPPORT: "this kernel does not support that kind of socket",
  EPROTONOSUPPORT: "this kernel does not support that protocol",
};

/** A refusal of the kernel. `errno` is its name (`ENOENT`); `what` in the message is what was asked. */
export class KernelError extends LeaseholdError {
  readonly errno: string;
  constructor(what: string, errno: string) {
    const remedy = REMEDY[errno];
    super("kernel", `${what}: ${errno}${remedy === undefined ? "" : ` (${remedy})`}`);
    this.name = "KernelError";
    this.errno = errno;
  }
}

/** The name of a positive errno; unknown numbers read `errno 999`. */
export function errnoName(errno: number): string {
  if (!Number.isInteger(errno) || errno <= 0 || errno > 4095) return `errno ${errno}`;
  const name = getSystemErrorName(-errno);
  if (/^E[A-Z0-9]+$/.test(name)) return name;
  // libuv lacks some, such as ESTALE.
  return Object.entries(constants.errno).find(([, number]) => number === errno)?.[0] ?? `errno ${errno}`;
}

function check(result: number, what: () => string): number {
  if (result < 0) throw new KernelError(what(), errnoName(koffi.errno()));
  return result;
}

const addressLength = Buffer.alloc(4);

/** A file descriptor that closes on exec. Throws KernelError. */
export function openSocket(domain: number, type: number, protocol: number, what: string): number {
  return check(c.socket(domain, type | SOCK_CLOEXEC, protocol), () => `opening ${what}`);
}

/** An ioctl whose `request` encodes the size of its argument. Throws KernelError. */
export function controlDevice(fd: number, request: number, argument: Buffer, what: string): void {
  assert(((request >>> 16) & 0x3fff) === argument.length, "an ioctl's argument has the size that it names");
  check(c.deviceControl(fd, request, argument), () => what);
}

/** Returns what to keep in place of `fd`: a number that fails with EBADF, and never means a later file. */
export function closeSocket(fd: number): number {
  c.close(fd);
  return -1;
}

export function bindSocket(fd: number, address: Buffer, what: string): void {
  check(c.bind(fd, address, address.length), () => `binding ${what}`);
}

/** The socket's own address, cut to `into`. */
export function socketName(fd: number, into: Buffer, what: string): void {
  addressLength.writeUInt32LE(into.length);
  check(c.getsockname(fd, into, addressLength), () => `asking for the address of ${what}`);
}

/** Null once the connection is closed. */
export function descriptorOf(connection: Socket): number | null {
  const fd = (connection as unknown as { readonly _handle?: { readonly fd?: number } })._handle?.fd ?? -1;
  return fd < 0 ? null : fd;
}

export function setOption(
  fd: number,
  level: number,
  name: number,
  value: Buffer | number,
  what: string,
): void {
  let bytes = value;
  if (typeof bytes === "number") {
    const number = bytes;
    bytes = Buffer.alloc(4);
    bytes.writeInt32LE(number);
  }
  check(c.setsockopt(fd, level, name, bytes, bytes.length), () => `setting ${what}`);
}

/** Socket options: the first may exceed `net.core.wmem_max` or `net.core.rmem_max`, the second may not. */
const ROOM = { send: [32, 7], receive: [33, SO_RCVBUF] } as const;

/** Sets a socket's buffer size. In an unprivileged container the machine's limit caps it. */
export function makeRoom(fd: number, direction: keyof typeof ROOM, bytes: number, what: string): void {
  const [beyond, within] = ROOM[direction];
  try {
    setOption(fd, SOL_SOCKET, beyond, bytes, `the buffer of ${what}`);
  } catch (error) {
    if (!(error instanceof KernelError && error.errno === "EPERM")) throw error;
    setOption(fd, SOL_SOCKET, within, bytes, `the buffer of ${what}`);
  }
}

/**
 * A classic packet filter: what it does not let through never wakes this process. `program`: struct
 * sock_filter, 8 bytes an instruction.
 */
export function attachFilter(fd: number, program: Buffer, what: string): void {
  const SO_ATTACH_FILTER = 26;
  const SIZE_OF_SOCK_FPROG = 16;
  const value = { length: program.length / 8, instructions: program };
  check(
    c.attachFilter(fd, SOL_SOCKET, SO_ATTACH_FILTER, value, SIZE_OF_SOCK_FPROG),
    () => `setting the filter of ${what}`,
  );
}

export function detachFilter(fd: number, what: string): void {
  const SO_DETACH_FILTER = 27;
  setOption(fd, SOL_SOCKET, SO_DETACH_FILTER, 0, `the filter of ${what}`);
}

/** How many packets the kernel has dropped at this socket: kept out by its filter, or for want of room. */
export function droppedAt(fd: number, what: string): number {
  const SO_MEMINFO = 55;
  const DROPS = 8;
  const meminfo = Buffer.alloc(4 * (DROPS + 1));
  addressLength.writeUInt32LE(meminfo.length);
  check(
    c.getsockopt(fd, SOL_SOCKET, SO_MEMINFO, meminfo, addressLength),
    () => `asking what was dropped at ${what}`,
  );
  return meminfo.readUInt32LE(4 * DROPS);
}

/** The pid, in this namespace, of the process that connected to a Unix stream socket; null if unknown. */
export function processBehind(fd: number): number | null {
  const SO_PEERCRED = 17;
  const credentials = Buffer.alloc(12);
  addressLength.writeUInt32LE(credentials.length);
  if (c.getsockopt(fd, SOL_SOCKET, SO_PEERCRED, credentials, addressLength) !== 0) return null;
  const pid = credentials.readInt32LE(0);
  return pid > 0 ? pid : null;
}

/** Sends all of `data` or throws KernelError. */
export function sendTo(fd: number, data: Buffer, address: Buffer | null, what: string): void {
  const sent = check(c.sendto(fd, data, data.length, 0, address, address?.length ?? 0), () => what);
  if (sent !== data.length)
    throw new KernelError(`${what}: only ${sent} of ${data.length} bytes went out`, "EMSGSIZE");
}

/**
 * One datagram into `into`, never waiting; the number of bytes, or null when nothing is there. A datagram
 * longer than the buffer is cut. `from` receives the sender's socket address when given.
 */
export function receive(fd: number, into: Buffer, from: Buffer | null, what: string): number | null {
  addressLength.writeUInt32LE(from?.length ?? 0);
  const got = c.recvfrom(fd, into, into.length, MSG_DONTWAIT, from, from === null ? null : addressLength);
  if (got >= 0) return got;
  const errno = koffi.errno();
  if (errno === constants.errno.EAGAIN || errno === constants.errno.EINTR) return null;
  throw new KernelError(what, errnoName(errno));
}

/**
 * Blocks this whole process until one of the descriptors is readable or `timeout` whole ms are over. Only for
 * processes of their own, such as a prober; never in the daemon.
 */
export function waitReadable(fds: readonly number[], timeout: number): boolean[] {
  const set = Buffer.alloc(8 * fds.length);
  for (const [i, fd] of fds.entries()) {
    set.writeInt32LE(fd, 8 * i);
    set.writeInt16LE(POLLIN, 8 * i + 4);
  }
  const ready = c.poll(set, fds.length, Math.max(0, Math.ceil(timeout)));
  if (ready < 0 && errnoName(koffi.errno()) !== "EINTR") {
    throw new KernelError("waiting for packets", errnoName(koffi.errno()));
  }
  return fds.map((_, i) => ready > 0 && set.readInt16LE(8 * i + 6) !== 0);
}

/** The index of a network interface in this network namespace. Throws KernelError ENODEV. */
export function interfaceIndex(name: string): number {
  const index: number = /^[^\s/\0]{1,15}$/.test(name) ? c.if_nametoindex(name) : 0;
  if (index === 0) throw new KernelError(`looking up the network interface "${name}"`, "ENODEV");
  return index;
}

const ifreq = Buffer.alloc(40);
let nameInIfreq: string | null = null;

/** As `interfaceIndex`, through any open socket. That saves opening and closing one for each address. */
export function interfaceIndexBy(fd: number, name: string): number {
  const SIOCGIFINDEX = 0x8933;
  const fits = name === nameInIfreq || ifreq.fill(0).write(name) < 16;
  nameInIfreq = fits ? name : null;
  return fits && c.askInterface(fd, SIOCGIFINDEX, ifreq) === 0 ? ifreq.readInt32LE(16) : interfaceIndex(name);
}

const timespec = Buffer.alloc(16);

/** A clock of the kernel, milliseconds with fractions. */
export function readClock(clock: number): number {
  check(c.clock_gettime(clock, timespec), () => `reading clock ${clock}`);
  const seconds = timespec.readUInt32LE(0) + timespec.readUInt32LE(4) * 2 ** 32;
  return seconds * 1000 + timespec.readUInt32LE(8) / 1e6;
}

/** A descriptor that becomes readable at a moment of the boot-time clock. Throws KernelError. */
export function openTimer(): number {
  return check(c.timerfd_create(CLOCK_BOOTTIME, SOCK_CLOEXEC | SOCK_NONBLOCK), () => "opening a timer");
}

/**
 * Readable once at `at`, milliseconds of the boot-time clock; a moment that is past is now. Moves an earlier
 * setting.
 */
export function setTimer(fd: number, at: number): void {
  const TFD_TIMER_ABSTIME = 1;
  // struct itimerspec: no interval, then the value (not all zero, which would switch the timer off); rounded
  // up
  const milliseconds = Math.max(0, Math.floor(at));
  timerSetting.writeUInt32LE(Math.floor(milliseconds / 1000), 16);
  const nanoseconds = (milliseconds % 1000) * 1e6 + Math.ceil(Math.max(0, at - milliseconds) * 1e6);
  timerSetting.writeUInt32LE(Math.min(999_999_999, Math.max(1, nanoseconds)), 24);
  check(c.timerfd_settime(fd, TFD_TIMER_ABSTIME, timerSetting, null), () => "setting a timer");
}
const timerSetting = Buffer.alloc(32);
const timerReading = Buffer.alloc(8);

/** Takes note that the timer rang, so that it is not readable any more. */
export function acknowledgeTimer(fd: number): void {
  c.read(fd, timerReading, timerReading.length);
}

/** Both ends of a pipe, which close on exec. Throws KernelError. */
export function openPipe(): { readonly reader: number; readonly writer: number } {
  const ends = Buffer.alloc(8);
  check(c.pipe2(ends, SOCK_CLOEXEC), () => "opening a pipe");
  return { reader: ends.readInt32LE(0), writer: ends.readInt32LE(4) };
}

/** A file in memory for appending, which closes on exec. Throws KernelError. */
export function openMemoryFile(name: string): number {
  const MFD_CLOEXEC = 1;
  const fd = check(c.memfd_create(name, MFD_CLOEXEC), () => "opening a file in memory");
  try {
    // In a thread, Node.js warns when it closes a descriptor that it has not opened.
    return openSync(`/proc/self/fd/${fd}`, "a+");
  } finally {
    c.close(fd);
  }
}

/** Sets O_NONBLOCK, which also affects other processes that share the descriptor. Throws KernelError. */
export function setNonBlocking(fd: number): void {
  const [F_GETFL, F_SETFL, O_NONBLOCK] = [3, 4, 0o4000];
  const flags = check(c.fcntl(fd, F_GETFL, 0), () => `the flags of descriptor ${fd}`);
  check(c.fcntl(fd, F_SETFL, flags | O_NONBLOCK), () => `the flags of descriptor ${fd}`);
}

/** Moves the calling thread into the network namespace at `path`; for single-purpose processes of the lab. */
export function enterNetworkNamespace(path: string): void {
  const O_CLOEXEC = 0o2000000;
  const fd = check(c.open(path, O_CLOEXEC), () => `opening the network namespace ${path}`);
  try {
    check(c.setns(fd, CLONE_NEWNET), () => `entering the network namespace ${path}`);
  } finally {
    c.close(fd);
  }
}

/**
 * Real-time scheduling (SCHED_FIFO) for process or thread `pid`, 0 = the calling thread. Throws KernelError.
 */
export function setRealtime(pid: number, priority: number): void {
  const parameters = Buffer.alloc(4);
  parameters.writeInt32LE(priority);
  check(c.sched_setscheduler(pid, SCHED_FIFO, parameters), () => `asking for real-time priority ${priority}`);
}

/**
 * Call it just before a user's program is started. LevelDB opens its files so that children inherit them, and a
 * service that gives up root could still write to the store. Never throws.
 */
export function keepDescriptorsFromChildren(): void {
  const [CLOSE_RANGE, AT_EXEC] = [436, 4];
  c.closeRange(CLOSE_RANGE, 3, 2 ** 32 - 1, AT_EXEC);
}

/** A copy of another process's descriptor, for the same open file. It closes on exec. Throws KernelError. */
export function copyDescriptor(pid: number, fd: number): number {
  const [PIDFD_OPEN, PIDFD_GETFD] = [434, 438];
  const owner = check(c.pidfdOpen(PIDFD_OPEN, pid, 0), () => `opening the process ${pid}`);
  try {
    return check(c.pidfdGetfd(PIDFD_GETFD, owner, fd, 0), () => `copying a descriptor of the process ${pid}`);
  } finally {
    c.close(owner);
  }
}

const SCHED_OTHER = 0;

/** Gives future children of thread `pid` the normal priority. Throws KernelError. */
export const resetPriorityOnFork = (pid: number): void =>
  setScheduler(pid, SCHED_OTHER | SCHED_RESET_ON_FORK);

/** Gives future children of thread `pid` that thread's priority. Throws KernelError. */
export const keepPriorityOnFork = (pid: number): void => setScheduler(pid, SCHED_OTHER);

function setScheduler(pid: number, policy: number): void {
  check(c.sched_setscheduler(pid, policy, Buffer.alloc(4)), () => `setting the scheduling of thread ${pid}`);
}

/** Watches being held: koffi stops polling silently once a handle is collected. */
const watched = new Set<object>();

export interface Watch {
  close(): void;
}

/** Between two tries of a descriptor that has nothing but errors. */
const ERROR_PAUSE_MS = 100;

const nothing = (): void => {};

/**
 * Calls back whenever `fd` is readable or has an error (level-triggered: drain it). Close the watch before
 * the socket. A `background` watch does not keep the process alive. An exception of `callback` is rethrown
 * from the event loop, because inside koffi it would silently stop all callbacks.
 */
export function watchReadable(fd: number, background: boolean, callback: () => void): Watch {
  let errors = 0;
  const start = (): void => {
    if (watched.has(handle)) handle.start({ readable: true }, ready);
  };
  const ready = (status: unknown): void => {
    // Promises resolved in a koffi callback continue only at the next event, which may be a second later.
    setImmediate(nothing);
    try {
      callback();
    } catch (error) {
      setImmediate(() => {
        throw error;
      });
    }
    // An error (an overrun, an interface that went down) ends the polling, not the socket.
    const failed = typeof status === "number" && status < 0;
    errors = failed ? errors + 1 : 0;
    if (errors === 1) start();
    else if (errors > 1) setTimeout(start, ERROR_PAUSE_MS).unref();
  };
  const handle = koffi.node.poll(fd, { readable: true }, ready);
  if (background) handle.unref();
  watched.add(handle);
  return {
    close() {
      if (!watched.delete(handle)) return;
      handle.stop();
      handle.close();
    },
  };
}

/**
 * Many descriptors watched as one: however many are readable, the event loop is entered once, and `callback`
 * drains them all (level-triggered). Nothing is watched, and no process kept alive, while it is empty.
 */
export class WatchedSet {
  readonly #callback: () => void;
  #set: { readonly fd: number; readonly watch: Watch } | null = null;
  #size = 0;

  constructor(callback: () => void) {
    this.#callback = callback;
  }

  /** Close the watch before the descriptor. Throws KernelError. */
  add(fd: number): Watch {
    const EPOLL_CTL_ADD = 1;
    const EPOLL_CTL_DEL = 2;
    const { fd: set } = this.#open();
    // struct epoll_event is packed on some machines; what stands in it beyond the events is never read
    const event = Buffer.alloc(16);
    event.writeUInt32LE(POLLIN);
    this.#size += 1;
    let open = true;
    const close = (): void => {
      if (!open) return;
      open = false;
      c.epoll_ctl(set, EPOLL_CTL_DEL, fd, event);
      this.#size -= 1;
      if (this.#size === 0) this.#shut();
    };
    if (c.epoll_ctl(set, EPOLL_CTL_ADD, fd, event) < 0) {
      const errno = errnoName(koffi.errno());
      close();
      throw new KernelError("watching a descriptor", errno);
    }
    return { close };
  }

  #open(): { readonly fd: number } {
    if (this.#set !== null) return this.#set;
    const fd = check(c.epoll_create1(SOCK_CLOEXEC), () => "watching descriptors");
    this.#set = { fd, watch: watchReadable(fd, false, this.#callback) };
    return this.#set;
  }

  #shut(): void {
    this.#set?.watch.close();
    if (this.#set !== null) c.close(this.#set.fd);
    this.#set = null;
  }
}

let trim: ReturnType<typeof libc.func> | undefined;

/** Returns the C library's free memory to the kernel, in the thread pool. */
export function trimMemory(): void {
  try {
    trim ??= libc.func("int malloc_trim(size_t pad)");
    trim.async(0, () => {});
  } catch {
    // Only glibc has the call, and needs it.
  }
}
