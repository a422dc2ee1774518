/** Runs an agent as if its device were lost, so that no packet reaches it (R8). */
import type { RemoteDeviceSpec } from "../../../consensus/ledger/devices.ts";
import type { Launch } from "./run.ts";

const lan = (
  arp: "on" | "off",
): string => `ip link add out arp ${arp} up type veth peer name void; ip link set void up
ip address add 192.0.0.8/32 dev out; ip route add default dev out
ip -6 address add 100::1/128 dev out nodad && ip -6 route add default dev out || :`;

/** Gives every name one address, so that the agent meets the outage of its device and not that of the resolver. */
const NAME_SERVER = String.raw`
socket(my $server, 2, 2, 0) or die "$!$/";
bind($server, pack("S n CCCC x8", 2, 53, 127, 0, 0, 1)) or die "$!$/";
fork and exit;
close($_) for STDIN, STDOUT, STDERR;
while (my $client = recv($server, my $query, 512, 0)) {
  my ($id, $question, $type) = $query =~ /^(..).{10}([^\0]*\0(..)..)/s or next;
  my $answer = $type eq "\0\1" ? pack("n3 N n C*", 0xc00c, 1, 1, 0, 4, 192, 0, 0, 9) : "";
  send($server, $id . pack("n5", 0x8180, 1, $answer ? 1 : 0, 0, 0) . $question . $answer, 0, $client);
}`;
/** Its arguments are the status of HTTP, the text of each answer, and the ports. */
const WEB_SERVER = String.raw`
my ($status, $text, @ports) = @ARGV;
for my $port (@ports) {
  socket(my $server, 2, 1, 0) or die "$!$/";
  bind($server, pack("S n x12", 2, $port)) && listen($server, 8) or next;
  fork and next;
  close($_) for STDIN, STDOUT, STDERR;
  while (accept(my $client, $server)) {
    sysread($client, my $request, 65536);
    syswrite($client, "HTTP/1.0 $status\r\nContent-Length: " . length($text) . "\r\n\r\n$text");
  }
  exit;
}`;
/** Every machine has this folder. It is itself again before the agent starts. */
const SCRATCH = "/dev/pts";
const ALL_LOCAL = "ip route add local default dev lo; ip -6 route add local default dev lo || :";
const WITH_NAMES = `ip link set lo up; perl -e '${NAME_SERVER}'
echo nameserver 127.0.0.1 >${SCRATCH}/resolv.conf
[ ! -e /etc/resolv.conf ] || mount -n --bind ${SCRATCH}/resolv.conf /etc/resolv.conf`;

const OUTAGES = {
  unplugged: ":",
  refusing: `${WITH_NAMES}\n${ALL_LOCAL}`,
  denying: `${WITH_NAMES}\n${ALL_LOCAL}\nperl -e '${WEB_SERVER}' "401 Unauthorized" Unauthorized $2`,
  // As a device answers while it starts.
  confused: `${WITH_NAMES}\n${ALL_LOCAL}\nperl -e '${WEB_SERVER}' "200 OK" Unknown $2`,
  vanished: `${WITH_NAMES}\n${lan("on")}`,
  silent: `${WITH_NAMES}\n${lan("off")}`,
} as const;
/** The broadcast address of the loopback interface takes no connection, and sends nothing from the machine. */
const NOWHERE = "127.255.255.255";

/** These keep the machine's network, over which an agent may fetch its password. `unauthorised` asks the device. */
const ON_NETWORK = ["misaddressed", "unauthorised"] as const;
export type Outage = keyof typeof OUTAGES | (typeof ON_NETWORK)[number];
export const ALL_OUTAGES = [...Object.keys(OUTAGES), ...ON_NETWORK] as Outage[];
/** As the user, so that no real account is locked. */
const WRONG_LOGIN = "leasehold-trial";

/** JSON, XML, a list of settings, or a URL. */
const WITH_FIELDS = /^[{[].*".*[}\]]$|^<\w.*>$|^\w+=.*[\s;&,]\w+=|^\w+:\/\//;

/** Each costs a refused login. */
const WORDS_MAX = 6;

/** The last letter or digit of each word. Any of them may be the password. None if the secret has fields. */
export function placesToFalsify(secret: string): number[] {
  const places = [...secret.matchAll(/[a-z\d](?=[^a-z\d]*?([\s:,;|]|$))/gi)].map(({ index }) => index);
  if (WITH_FIELDS.test(secret) || places.length > WORDS_MAX) return [];
  return places.length === 0 ? [0] : places;
}

/**
 * Changes one character. A secret of another form could fail in the agent, and never reach the device. So could any
 * change to one with fields, whose trial is left to the wrong user.
 */
export function falsified(secret: string, word = 0): string {
  const places = placesToFalsify(secret);
  const at = places[word % places.length];
  return at === undefined
    ? secret
    : secret.slice(0, at) + (secret[at] === "1" ? "2" : "1") + secret.slice(at + 1);
}

export interface Trial {
  /** Null to see whether the agent works with these files at all. */
  readonly outage: Outage | null;
  readonly files: keyof typeof FILES;
  /** Which word of the secret is wrong, if `unauthorised`. */
  readonly word?: number;
}

export function specIn({ outage }: Trial, spec: RemoteDeviceSpec): RemoteDeviceSpec {
  if (outage === "unauthorised" && spec.user !== undefined) return { ...spec, user: WRONG_LOGIN };
  return outage === "misaddressed" && spec.address !== undefined ? { ...spec, address: NOWHERE } : spec;
}

/** In the others, an agent waits for its own timeout. */
export const QUICK_OUTAGES: readonly Outage[] = ["unplugged", "refusing", "denying"];

const OWN_LOCKS = "[ ! -d /run/lock ] || mount -nt tmpfs own /run/lock";
/**
 * An agent may take a lock, and be killed with it, so it writes to overlays. Its password may be on a mount or behind
 * a socket below them. A copy of another disk's mount would outlast its unmount, so that stays hidden.
 */
const FILES = {
  own: String.raw`{ grep -E " - (tmp|ram)fs |^\S+ \S+ $(stat -c %Hd:%Ld /) " /proc/self/mountinfo | cut -d' ' -f5
  sed -n 's,.* \(/var\)\?/run/,/run/,p;t;s,.* /,/,p' /proc/$PPID/net/unix; } |
  LC_ALL=C sort -u >${SCRATCH}/below
for at in /run /tmp /var/tmp /dev/shm; do
  own=${SCRATCH}$at; mkdir -p $own/upper $own/work $own/new
  chmod --reference=$at $own/upper 2>/dev/null || continue
  mount -nt overlay own -o lowerdir=$at,upperdir=$own/upper,workdir=$own/work $own/new || continue
  sed -n "s,^$at/,,p" ${SCRATCH}/below | while read -r name; do
    name=$(printf %b "$name"); mount -nc --bind -o ro "$at/$name" "$own/new/$name" 2>/dev/null || :
  done
  mount -n --rbind $own/new $at
done
${OWN_LOCKS}`,
  shared: OWN_LOCKS,
} as const;

/** An agent with the machine's files may leave a lock when it is killed, so it gets the time to give up by itself. */
const PATIENCE_WITH_FILES_MS = 300_000;
export const patienceIn = ({ outage, files }: Trial, { timeout }: RemoteDeviceSpec): number =>
  files === "shared" && outage !== null ? Math.max(timeout, PATIENCE_WITH_FILES_MS) : timeout;
/** After that, it gets this long to tidy up. */
export const TIDY_MS = 2000;

/** On standard error, before all that the agent says. */
export const SET_UP = "the outage is set up\n";

/** The usual ones, and every number in the device's settings. */
function portsOf({ port, options }: RemoteDeviceSpec): string {
  const numbers = `80 8000 8080 ${port} ${Object.values(options ?? {}).join(" ")}`.match(/\b\d{2,5}\b/g);
  return [...new Set(numbers)].slice(0, 16).join(" ");
}

/** The agent runs as it does for a shot. */
export function launchIn(trial: Trial, { program, input }: Launch, spec: RemoteDeviceSpec): Launch {
  const { outage, files } = trial;
  const network = Object.entries(OUTAGES).flatMap(([name, script]) => (name === outage ? script : []));
  const script = [
    `mount -nt tmpfs own ${SCRATCH}`,
    FILES[files],
    ...network,
    `umount -nl ${SCRATCH}`,
    `printf %s "$1" >&2; exec timeout -k 1 ${patienceIn(trial, spec) / 1000} "$0"`,
  ];
  // As a slave, it keeps no copy of a disk that is unmounted meanwhile.
  const namespaces = ["--mount", "--propagation=slave", ...network.map(() => "--net")];
  return {
    program: "unshare",
    args: [...namespaces, "--", "sh", "-ec", script.join("\n"), program, SET_UP, portsOf(spec)],
    input,
  };
}
