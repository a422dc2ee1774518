"""Runs an agent of fence-agents with some of its functions replaced, so that "off" means off (R8).

strict.ts sends this text to the agent's interpreter, followed by a call of run(). An agent that lacks
one of these functions ends with an error, and so gives no proof.
"""
import contextlib
import io
import json
import os
import re
import subprocess
import sys
import time
import types


# agent.ts repeats a request that has ended so. It has not reached the device.
EXIT_BUSY = 75


def refuse(text, status=1):
    sys.stderr.write(text + "\n")
    sys.stderr.flush()
    # Some agents catch every exception, also that of sys.exit, and go on.
    os._exit(status)


def unreached(said):
    """Ends with the cause of a failed connection, from the words of ssh, telnet, curl or Python."""
    old = re.search(r"no matching (host key type|key exchange method|cipher|MAC) found. Their offer: ([^,\s]+)", said)
    if old:
        option = {"h": "HostKeyAlgorithms", "k": "KexAlgorithms", "c": "Ciphers", "M": "MACs"}[old.group(1)[0]]
        refuse("the device offers only an old SSH %s; allow it by adding `-o %s=+%s` to ssh_options in its options"
               % (old.group(1), option, old.group(2)))
    for pattern, cause in [
        ("host key|identification has changed", "the device's SSH key has changed; check it, and correct root's known_hosts"),
        ("unprotected private key|bad permissions", "ssh ignores identity_file, because others may read it; chmod 600 it"),
        ("certificate", "the device's certificate is not trusted, or is for another name; install its authority on "
                        "every node, or set options: {ssl_insecure: true}"),
        ("connection refused|couldn't connect|could not connect",
         "the device refuses the connection; check address and port, and that this protocol is switched on"),
        ("resol|not known|lookup", "the device's name does not resolve; check address"),
        (r"denied|incorrect|invalid password|(password|name|login) *: *$", "the device refuses the login; check the user, and the password or key"),
        (r"timed out|timeout|no route|unreachable|(\A|\.\.\.)\s*\Z",
         "the device does not answer; check address, its power, and the network to it"),
    ]:
        if re.search(pattern, said, re.IGNORECASE):
            refuse(cause)
    if re.search("closed by|reset by", said):
        refuse("the device closes the connection; check the user, and the password or key, because sshd does that "
               "after failed logins. Or it may admit one session, and have another", EXIT_BUSY)
    refuse("the connection has failed: " + said[-200:])


def explain_login(agent):
    """The agents' library has one sentence for every failure of ssh and telnet."""
    library = sys.modules["fencing"]
    expect, fail = library.fspawn.log_expect, library.fail
    sessions = []

    def noted(conn, *asked):
        sessions.append(conn)
        return expect(conn, *asked)

    def explained(code, *more, **named):
        if code == library.EC_LOGIN_DENIED and sessions:
            unreached(sessions[-1].before or "")
        fail(code, *more, **named)

    library.fspawn.log_expect = noted
    library.fail = agent.fail = explained


def virsh(agent):
    """The agent reads every answer as off that it does not know as on."""

    def ask(conn, options, command):
        sudo = options["--sudo-path"] + " -n " if "--use-sudo" in options else ""
        conn.sendline("LC_ALL=C %svirsh %s" % (sudo, command % agent.get_name_or_uuid(options)))
        conn.log_expect(options["--command-prompt"], int(options["--shell-timeout"]))
        lines = [re.sub(r"\x1b\[[?\d;]*\w", "", line).strip() for line in conn.before.splitlines()]
        return [line for line in lines if line and "LC_ALL=C" not in line]

    def status(conn, options):
        lines = ask(conn, options, "domstate %s --reason")
        states = r"(running|idle|blocked|paused|in shutdown|crashed|pmsuspended|no state|shut off) \((.*)\)"
        found = next(filter(None, (re.fullmatch(states, line) for line in lines)), None)
        if found is None:
            is_root = options.get("--username") == "root" or "--use-sudo" in options
            hint = "" if is_root else "; this user may see only its own domains without options: {use_sudo: true}"
            refuse("virsh names no state of the domain: " + " ".join(lines) + hint)
        facts = [" ".join(line.split()) for line in ask(conn, options, "dominfo %s")]
        if "Id: %s" % options["--plug"].lstrip("0") in facts and "Name: %s" % options["--plug"] not in facts:
            refuse("the outlet is the domain's Id, which ends with a shot; write its name")
        if "Persistent: no" in facts:
            refuse("the domain is transient, so a shot would delete it and prove nothing; run `virsh define` for it")
        if found.group(1) != "shut off":
            return "on"
        if found.group(2) == "migrated":
            refuse("the domain has migrated, and runs on another host; name that host in the device")
        if "Managed save: no" not in facts:
            refuse("the domain is saved, and would go on where it was; run virsh managedsave-remove, then virsh start")
        # The reason stays until the next start, which is a boot.
        if found.group(2) in ("saved", "from snapshot") and options["--action"] != "on":
            refuse("the domain may be saved to a file, and would go on where it was; boot it with virsh start")
        # A restart of libvirt turns "saved" and "migrated" into "unknown". A migration that ends early is "failed".
        if found.group(2) not in ("destroyed", "shutdown", "crashed", "daemon") and options["--action"] != "on":
            refuse("libvirt does not know how the domain has stopped (%s), so it may be saved to a file or run on "
                   "another host; check both" % found.group(2))
        return "off"

    def login(options):
        # The document's ssh_options replace the agent's, which start the shell with the prompt that it expects.
        if "PS1" not in options["--ssh-options"] and "EXPECT" in str(options["--command-prompt"]):
            options["--ssh-options"] += " " + agent.all_opt["ssh_options"]["default"]
        return plain(options)

    def switch(conn, options):
        send(conn, options)
        errors = re.findall(r"(?:error|sudo): [^\r\n]*", conn.before)
        if errors and status(conn, options) != options["--action"]:
            refuse("virsh: " + " ".join(errors))

    plain, agent.fence_login = agent.fence_login, login
    send, agent.set_power_status = agent.set_power_status, switch
    agent.get_power_status = status


def redfish(agent):
    """The agent takes the last of several systems, and ignores a refused command."""
    get = agent.send_get_request
    request = agent.requests.Session.request
    commands = []
    reads_utf8 = False

    def reason(response):
        try:
            error = response.json()["error"]
            info = (error.get("@Message.ExtendedInfo") or [{}])[0]
            # iLO sends only the id and its arguments.
            coded = " ".join(map(str, [info.get("MessageId", ""), *info.get("MessageArgs", [])])).strip()
            return info.get("Message") or coded or error["message"]
        except (ValueError, LookupError, TypeError, AttributeError):
            return response.reason

    def logged_in(*asked, auth=(), **more):
        """The library sends Latin-1, and most BMCs read UTF-8. Its error would show a part of the password."""
        nonlocal reads_utf8
        highest = max(map(ord, "".join(auth or ())), default=0)
        if highest < 256 and not reads_utf8:
            response = request(*asked, auth=auth, **more)
            if highest < 128 or response.status_code != 401:
                return response
        reads_utf8 = True
        return request(*asked, auth=tuple(word.encode() for word in auth or ()), **more)

    def explained(*asked, **more):
        try:
            response = logged_in(*asked, **more)
        except agent.requests.ConnectionError as error:
            unreached(str(error))
        if response.status_code in (401, 403):
            refuse("the BMC refuses the request (%d, %.120s); check the user and the password, and that the user "
                   "may switch the power" % (response.status_code, reason(response)))
        if response.status_code in (429, 503) and not commands:
            refuse("the BMC is busy (%d, %.120s)" % (response.status_code, reason(response)), EXIT_BUSY)
        if response.request.method == "POST":
            commands.append(response)
        if response.status_code >= 400:
            refuse("the BMC answers %d (%.120s) for %s"
                   % (response.status_code, reason(response), response.request.path_url))
        if response.request.method == "GET" and response.status_code == 200 and response.text.lstrip()[:1] == "<":
            refuse("the address answers with a web page, so it does not speak Redfish; try type: ipmi")
        return response

    def checked(options, uri):
        response = get(options, uri)
        data = response["data"]
        if "error" in data:
            refuse("the BMC refuses %s; check the user and the password: %s" % (uri, json.dumps(data["error"])[:120]))
        systems = [member.get("@odata.id") for member in data.get("Members", [])]
        told = str(data.get("Members@odata.count"))
        count = max(len(systems), int(told) if told.isdigit() else 0)
        if "--systems-uri" not in options and count != 1 and "Members" in data:
            refuse("the BMC has %d systems (%s); name the node's in options: {systems_uri: ...}"
                   % (count, ", ".join(systems[:4])))
        return response

    agent.requests.Session.request = explained
    agent.send_get_request = checked


def pve(agent):
    """Proxmox calls a hibernated machine stopped. And the agent hides why a request has failed."""
    send = agent.send_cmd

    class Explained(agent.pycurl.Curl):
        def perform(self):
            # A later request may be for another host of the cluster, which may be down.
            logs_in = not requests
            try:
                super().perform()
            except agent.pycurl.error as error:
                if logs_in:
                    unreached(error.args[1])
                seen["error"] = error.args[1]
                raise
            code = self.getinfo(agent.pycurl.RESPONSE_CODE)
            if code == 401:
                refuse("Proxmox refuses the login; check the password, and that the user has a realm, as root@pam has")
            if code == 403:
                refuse("Proxmox refuses the request; give the user VM.Audit and VM.PowerMgmt on this machine")

    def data_of(result):
        return result["data"] if isinstance(result, dict) and isinstance(result.get("data"), dict) else {}

    def checked(options, command, post=None):
        lock = seen.get("lock") if "/qemu/" in command and command.endswith("/status/stop") else None
        may_skip = lock in ("backup", "snapshot") and options["--username"] == "root@pam"
        if "/status/" in command:
            # Proxmox waits 3 s for a QEMU that hangs, which is the agent's whole time for a request.
            options["--shell-timeout"] = max(int(options["--shell-timeout"]), 8)
        elif not requests:
            # It holds a refused login back for as long.
            options["--shell-timeout"] = max(int(options["--shell-timeout"]), 5)
        # The agent drops its own skiplock, which it looks for as a key.
        result = send(options, command, [("skiplock", 1)] if may_skip else post)
        requests.append(command)
        if lock and not may_skip:
            refuse("the machine is locked (%s); run `qm unlock %s` on its host" % (lock, options["--plug"]))
        if command == "nodes" and isinstance(result, dict) and isinstance(result.get("data"), list):
            # Each of them would cost a timeout.
            seen["offline"] = [each["node"] for each in result["data"] if each.get("status") == "offline"]
            result["data"] = [each for each in result["data"] if each["node"] not in seen["offline"]]
            if len(result["data"]) > 1:
                # So would one that hangs. The machine's own host is asked first.
                home = home_of(options)
                result["data"].sort(key=lambda each: each["node"] != home)
            # The agent crashes on an empty list.
            result["data"] = result["data"] or None
        if command.endswith("/status/current"):
            seen["lock"] = data_of(result).get("lock")
        if command.endswith("/status/current") and data_of(result).get("status") == "stopped":
            lock = data_of(result).get("lock")
            if lock in ("suspended", "suspending", "migrate", "rollback"):
                refuse("the machine is locked as %s, and may go on where it was; resume it, or discard its state" % lock)
            # `qm unlock` keeps the saved memory, and the next start resumes from it.
            settings = data_of(send(options, command.replace("/status/current", "/config")))
            if not settings or "vmstate" in settings:
                refuse("the machine may have a saved state (vmstate), and go on where it was; resume it, or discard that")
        return result

    def home_of(options):
        try:
            answer = send(options, "cluster/resources?type=vm")
        except (ValueError, agent.pycurl.error):
            return None  # The search finds it too.
        machines = answer.get("data") if isinstance(answer, dict) else None
        for each in machines if isinstance(machines, list) else []:
            if str(each.get("vmid")) == options.get("--plug"):
                return each.get("node")
        return None

    def status(conn, options):
        searches = options.get("--pve-node", options.get("--nodename")) is None
        # The agent's search calls this again for each host.
        seen["searched"] = searches or seen.get("searched")
        state = read(conn, options)
        if state is None and not seen["searched"]:
            # The machine may have migrated from the host that the document names.
            options["--pve-node"] = options["--nodename"] = None
            return status(conn, options)
        if state is None and searches and "error" in seen:
            refuse("a host has not answered about the machine %s: %s" % (options["--plug"], seen["error"]))
        if state is None and searches:
            offline = " (offline: %s)" % ", ".join(seen["offline"]) if seen.get("offline") else ""
            refuse("no host that answers has the machine %s%s; the outlet is its number, and a container needs "
                   "options: {vmtype: lxc}" % (options["--plug"], offline))
        return state

    requests, seen = [], {}
    read, agent.get_power_status = agent.get_power_status, status
    # The agent would list the machines of every host, and any host may hang.
    agent.get_outlet_list = lambda *_: None
    agent.pycurl.Curl = Explained
    agent.send_cmd = checked


def answering_disks(program, disks, grace=1, patience=8):
    """Those that show their header, if they are most. Otherwise all, so that the agent names the fault."""
    # A reader that hangs cannot be killed, and must not keep this process's pipes open.
    quiet = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.DEVNULL)
    reads = {disk: subprocess.Popen([program, "-d", disk, "dump"], **quiet) for disk in disks if os.path.exists(disk)}
    began = time.monotonic()
    while True:
        waiting = [disk for disk, read in reads.items() if read.poll() is None]
        sound = [disk for disk, read in reads.items() if read.returncode == 0]
        waited = time.monotonic() - began
        if 2 * len(sound) > len(disks) and (not waiting or waited > grace):
            return sound
        if not waiting:
            return disks
        if waited > patience:
            refuse("no answer from %s, and sbd needs most of its disks; check the paths to them" % ", ".join(waiting))
        time.sleep(0.02)


def sbd(agent):
    """The agent reads the message on the last disk, and as soon as it is written."""

    def ask(options, disk, command):
        """A list that an error has cut short could have the node's slot, and lack its mark."""
        answer = subprocess.run([options["--sbd-path"], "-d", disk, command], stdout=subprocess.PIPE)
        return answer.stdout.decode() if answer.returncode == 0 else ""

    all_disks, sound = agent.parse_sbd_devices, []

    def usable(options):
        """The agent gives up or hangs at the first broken disk, though a majority is enough."""
        disks = all_disks(options)
        if not sound:
            sound.extend(answering_disks(options["--sbd-path"], disks) if len(disks) > 2 else disks)
        return sound

    def status(_, options):
        disks = all_disks(options)
        states, is_stopped = [], False
        for disk in usable(options):
            times = {name: int(s) for name, s in re.findall(r"\((\w+)\)\s*:\s*(\d+)", ask(options, disk, "dump"))}
            if "msgwait" not in times:
                continue
            # A machine that has lost the disk feeds its watchdog until sbd's loop and its 3 s for a read are over.
            reset = times["watchdog"] + times.get("loop", 1) + 4 if "watchdog" in times else 0
            if reset > times["msgwait"] and reset * 1000 > agent.settle_ms:
                refuse("settle is %d ms, and by the watchdog timeout of `sbd dump` a machine can run on for %ds; "
                       "set settle to at least that" % (agent.settle_ms, reset))
            if times["msgwait"] * 1000 > agent.settle_ms:
                refuse("settle is %d ms, and the msgwait of `sbd dump` is %ss; set settle to at least that"
                       % (agent.settle_ms, times["msgwait"]))
            slots = [line.split() for line in ask(options, disk, "list").splitlines()]
            states += [slot[2] for slot in slots if len(slot) > 2 and slot[1] == options["--plug"]][:1]
            mark = [options["--plug"].lower() + ".stopped", "exit"]
            is_stopped |= any([word.lower() for word in slot[1:3]] == mark for slot in slots)
        if not states:
            refuse("no readable disk has a slot %s; see `sbd list`" % options["--plug"])
        # sbd keeps a machine running while it reads a majority of the disks.
        is_off = 2 * sum(state in ("off", "reset") for state in states) > len(disks)
        if is_off and is_stopped:
            refuse("sbd was stopped on that machine, so it may run on; switch it off, and confirm that")
        return "off" if is_off else "on"

    agent.get_power_status, agent.parse_sbd_devices = status, usable


def aws(agent):
    """After 4.17 the agent reads an instance as off that is still stopping, or that it does not find."""

    def status(conn, options):
        if options.get("--identity-method", "instance-id") != "instance-id" or "--tag" in options:
            refuse("a tag, a card or a volume can leave an instance that runs; write the instance's id as the outlet")
        try:
            found = list(conn.instances.filter(Filters=[{"Name": "instance-id", "Values": [options["--plug"]]}]))
        except Exception as error:
            refuse("EC2 does not answer; check the region and the keys: %.160s" % error)
        if not found:
            refuse("EC2 has no such instance; check the outlet and the region")
        return {"running": "on", "stopped": "off"}.get(found[0].state["Name"], "unknown")

    agent.get_power_status = status


def vmware(agent):
    """As "on", a suspended machine gets the order that discards its memory."""
    if "SUSPENDED" not in agent.state:
        refuse("this version of the agent has an unknown table of states")
    agent.state["SUSPENDED"] = "on"
    send = agent.send_command

    def explain(conn, error):
        code = conn.getinfo(agent.pycurl.RESPONSE_CODE)
        if code == 401:
            refuse("VMware refuses the login; check the user and the password")
        if code == 403:
            refuse("VMware refuses the request; let the user read this machine, and switch it off and on")
        if conn.base_url.startswith("http:") and code < 500:
            refuse("the device has not answered plain HTTP; set options: {ssl: true}")
        if isinstance(error, agent.pycurl.error):
            unreached(error.args[1])
        refuse("VMware answers %d: %.160s" % (code, error))

    def checked(conn, command, *more, **named):
        try:
            result = send(conn, command, *more, **named)
        except Exception as error:
            # A logout may fail. The agent would hide every other cause.
            if "DELETE" not in more:
                explain(conn, error)
            raise
        if "filter.names=" in command:
            # The agent takes the first, which may be a copy that is always off.
            machines = result["value"] if isinstance(result, dict) else result
            if not machines:
                refuse("the user sees no machine of this name; check the outlet, also its capitals")
            if len(machines) > 1:
                refuse("%d machines have this name; give the node's a name of its own" % len(machines))
        return result

    agent.send_command = checked


def require_first_unit(options):
    """For a dialogue in which the agent drops the unit of a chain, as in the outlet 2:3."""
    if str(options.get("--switch", 1)) != "1":
        refuse("the agent cannot reach unit %s on this device, and would switch the first unit; give that unit an "
               "address of its own" % options["--switch"])


@contextlib.contextmanager
def watching(conn, method, look):
    """Shows `look` each result of that method of the connection."""
    plain = getattr(conn, method)

    def watched(*asked, **more):
        result = plain(*asked, **more)
        look(result)
        return result

    setattr(conn, method, watched)
    try:
        yield
    finally:
        setattr(conn, method, plain)


def with_screens(status, conn, options):
    """Returns the agent's reading, and what the device has printed for it."""
    screens = []
    with watching(conn, "log_expect", lambda _: screens.append(conn.before)):
        return status(conn, options), screens


def require_one(outlets, options):
    """Takes pairs of a number and a name. The name may have passed to another outlet since its test (F10)."""
    numbers = [number for number, name in outlets if name == options["--plug"]]
    if len(numbers) > 1:
        refuse("several outlets have that name, and the agent would switch one; give the node's a name of its own")
    for number in numbers:
        print("Named plug: " + number, flush=True)
        if number != os.environ.get("LEASEHOLD_PLUG", number):
            refuse("another outlet has that name now")


def snmp_names(agent):
    """These agents take the last outlet of a name. SNMP calls a variable that may not be written unknown."""
    status, switch = agent.get_power_status, agent.set_power_status
    library = sys.modules["fencing_snmp"]
    fail = library.fail_usage

    def unique(conn, options):
        def look(table):
            # Lindy lists further fields behind the name.
            names = [row[-1].strip('"') for row in table]
            if not options["--plug"].isdigit():
                names = [name if name == options["--plug"] else name.split(",")[0] for name in names]
                # On a chain of units, the last fields of the OID differ.
                require_one(zip((".".join(row[0].split(".")[-3:]) for row in table), names), options)

        outlets.append(options["--plug"])
        try:
            with watching(conn, "walk", look):
                return status(conn, options)
        except KeyError:
            refuse("the agent does not know this model; use another agent")
        except ValueError:
            refuse("the agent finds no outlet of this name; write its number")

    def explained(text, *more):
        if not orders and "noSuchName" in text and outlets:
            refuse("the device has no outlet %s that this agent knows; check the model, and write the outlet's number"
                   % outlets[-1])
        if orders and re.search("noSuchName|noAccess|notWritable|authorizationError", text):
            refuse("the device lets this community or user read the outlet, and not switch it; use one that may write")
        if "authorizationError" in text:
            refuse("the device denies this user; set options: {snmp_sec_level: authNoPriv}, or authPriv with its password")
        if "Timeout" in text and orders:
            refuse("the device answers a query, and not the order; check that this community or user may write")
        if "Timeout" in text:
            refuse("the device does not answer, as with a wrong community; check its secret-files, "
                   "snmp_version, the device's list of allowed hosts, and the network to it")
        fail(text, *more)

    def noted(conn, options):
        orders.append(options["--action"])
        switch(conn, options)
        orders.clear()

    outlets, orders = [], []
    library.fail_usage = explained
    agent.get_power_status, agent.set_power_status = unique, noted


def snmp(agent):
    """These agents also read every value but that for on as off, even "No Such Instance"."""
    snmp_names(agent)
    status = agent.get_power_status

    def checked(conn, options):
        answers = []
        with watching(conn, "get", answers.append):
            result = status(conn, options)
        device = getattr(agent, "device", None)
        if not getattr(device, "has_switches", False):
            require_first_unit(options)
        off = agent.STATUS_DOWN if device is None else device.state_off
        if result == "off" and answers[-1][1] != str(off):
            refuse("the outlet is neither on nor off; check its number: " + answers[-1][1])
        return result

    agent.get_power_status = checked


def cdu(agent):
    """The agent takes the last outlet of a name, and reads more names than it can switch."""
    status = agent.get_power_status

    def unique(conn, options):
        if not re.fullmatch(r"\w+(\W\w+)?", options["--plug"]):
            refuse("the agent switches only an outlet whose name has at most one hyphen or dot; rename it, as to db_01")
        result, screens = with_screens(status, conn, options)
        require_one(re.findall(r"(?m)^ *(\S+)[ \t]+(\S+(?: \w+)??)\s+(?:Idle |Wake )?(?:On|Off)\b", screens[-1]), options)
        return result

    agent.get_power_status = unique


def wti(agent):
    """A plug can leave its group unnoticed, and the agent reads even an empty group as off."""
    if not callable(agent.get_plug_group_status):
        refuse("this version of the agent reads groups in an unknown way")
    agent.get_plug_group_status = lambda _, options: refuse(
        "the switch has no plug %s, and a group gives no proof; list each supply by its number in the node's power"
        % options.get("--plug"))


def reread(agent, pattern_of, is_off=lambda states: set(states) == {"off"}):
    """For agents that take a word in a name for the state. The pattern's group is the state in a line."""
    status = agent.get_power_status

    def checked(conn, options):
        _, screens = with_screens(status, conn, options)
        lines = "\n".join(screens).splitlines()
        states = [state.lower() for line in lines for state in re.findall("(?i)^" + pattern_of(options), line)]
        if not states:
            refuse("the device names no state in a known way: " + " ".join(" ".join(lines).split())[-200:])
        return "off" if is_off(states) else "on"

    agent.get_power_status = checked


def alom(agent):
    """The agent reads "standby" anywhere as off, also in the host's name."""
    reread(agent, lambda _: r"\s*\S+\s+(\S.*)", lambda states: any("standby" in state for state in states))


def drac(agent):
    """The agent takes the first "on" or "off", also in a module's name."""
    reread(agent, lambda _: r".*\s(on|off)(?:\s|$)")


def apc(agent):
    """The agent chooses the dialogue by the firmware's number, which began again at 1 with the third card."""
    login = agent.fence_login
    # In the menus, it reads an outlet named "db OFFICE" as off.
    reread(agent, lambda options: r"\s*%s- .*\s(ON|OFF)\b" % re.escape(options["--plug"]))

    in_menus, by_commands = agent.get_power_status, agent.get_power_status5

    def menu_status(conn, options):
        result, pages = with_screens(in_menus, conn, options)
        if "masterswitch plus" not in pages[0].lower():
            require_first_unit(options)
        return result

    def command_status(conn, options):
        require_first_unit(options)
        if options["--action"] in ("list", "monitor"):
            return by_commands(conn, options)
        outlets = by_commands(conn, {**options, "--action": "list"})
        require_success(conn)
        if options["--plug"] not in outlets:
            refuse("the switch shows this user no outlet %s; write one of its numbers: %s"
                   % (options["--plug"], ", ".join(outlets) or "none"))
        return outlets[options["--plug"]][1].lower()

    def require_success(conn):
        error = re.search(r"(?m)^\s*(E1\d\d: [^\r\n]*)", conn.before)
        if error:
            refuse("the switch answers %s; check that this user may switch the outlet" % error.group(1))

    def switch(conn, options, by_command=agent.set_power_status5):
        by_command(conn, options)
        require_success(conn)

    agent.get_power_status, agent.get_power_status5, agent.set_power_status5 = menu_status, command_status, switch

    def by_prompt(options):
        conn = login(options)
        if "apc>" in conn.after:
            agent.get_power_status, agent.set_power_status = agent.get_power_status5, agent.set_power_status5
        return conn

    agent.fence_login = by_prompt


def ipmi(agent):
    """The agent hides why ipmitool has failed. And some BMCs ignore ipmitool's question for their ciphers."""
    run_command = agent.run_command
    # What ipmitool would choose from, in its order.
    ciphers = ["17", "3"]

    def explained(options, command, **more):
        chooses = " -I lanplus " in command and "--cipher" not in options
        result = run_command(options, command + " -v" + (" -C " + ciphers[0] if chooses else ""), **more)
        status, _, said = result
        if status == 0:
            return result
        if re.search(r"(?i)cipher suite|invalid \w+ algorithm", said):
            if chooses and len(ciphers) > 1:
                del ciphers[0]
                return explained(options, command, **more)
            refuse("the BMC refuses the cipher suite; set options: {cipher: N} to one that it has")
        if re.search(r"(?i)RAKP|invalid user|activate session", said):
            refuse("the BMC refuses the login; check the user, the password, and that the user is an administrator")
        if re.search(r"(?i)address lookup", said):
            unreached(said)
        if re.search(r"(?i)unable to establish", said):
            refuse("the BMC opens no session; check its address, and that IPMI over LAN is switched on")
        refuse("ipmitool: " + " ".join(said.splitlines()[-2:]))

    agent.run_command = explained


def run(order):
    path, amendment, options, settle_ms = json.loads(bytes.fromhex(order).decode())
    sys.argv = [path]
    sys.path.insert(0, os.path.dirname(os.path.realpath(path)))
    sys.stdin = io.StringIO(options)
    agent = types.ModuleType("agent")
    agent.__file__ = path
    with open(path, "rb") as source:
        exec(compile(source.read(), path, "exec"), agent.__dict__)
    agent.settle_ms = settle_ms
    explain_login(agent)
    globals()[amendment](agent)
    agent.main()
