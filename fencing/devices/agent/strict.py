"""Runs an agent of fence-agents with some of its functions replaced, so that "off" means off (R8).

strict.ts sends this text to the agent's interpreter, followed by a call of run(). An agent that lacks
one of these functions ends with an error, and so gives no proof.
"""
import io
import json
import re
import sys
import types


def refuse(text):
    sys.stderr.write(text + "\n")
    sys.exit(1)


def virsh(agent):
    """The agent reads every answer as off that it does not know as on."""

    def ask(conn, options, command):
        sudo = options["--sudo-path"] + " " if "--use-sudo" in options else ""
        conn.sendline("LC_ALL=C %svirsh %s" % (sudo, command % agent.get_name_or_uuid(options)))
        conn.log_expect(options["--command-prompt"], int(options["--shell-timeout"]))
        lines = [re.sub(r"\x1b\[[?\d;]*\w", "", line).strip() for line in conn.before.splitlines()]
        return [line for line in lines if line and "LC_ALL=C" not in line]

    def status(conn, options):
        lines = ask(conn, options, "domstate %s --reason")
        states = r"(running|idle|blocked|paused|in shutdown|crashed|pmsuspended|no state|shut off) \((.*)\)"
        found = next(filter(None, (re.fullmatch(states, line) for line in lines)), None)
        if found is None:
            refuse("virsh names no state of the domain: " + " ".join(lines))
        if found.group(1) != "shut off":
            return "on"
        if found.group(2) == "migrated":
            refuse("the domain has migrated, and runs on another host; name that host in the device")
        saved = [line.split()[-1] for line in ask(conn, options, "dominfo %s") if line.startswith("Managed save:")]
        if saved != ["no"] or found.group(2) in ("saved", "from snapshot"):
            refuse("the domain may be saved, and would go on where it was; discard that: virsh managedsave-remove")
        return "off"

    agent.get_power_status = status


def redfish(agent):
    """The agent takes the last of several systems."""
    get = agent.send_get_request

    def checked(options, uri):
        response = get(options, uri)
        data = response["data"]
        if "error" in data:
            refuse("the BMC refuses %s; check the user and the password: %s" % (uri, json.dumps(data["error"])[:120]))
        systems = [member.get("@odata.id") for member in data.get("Members", [])]
        if "--systems-uri" not in options and len(systems) != 1 and "Members" in data:
            refuse("the BMC has %d systems (%s); name the node's in options: {systems_uri: ...}"
                   % (len(systems), ", ".join(systems[:4])))
        return response

    agent.send_get_request = checked


def pve(agent):
    """Proxmox calls a hibernated machine stopped."""
    send = agent.send_cmd

    def checked(options, command, post=None):
        result = send(options, command, post)
        data = result.get("data") if isinstance(result, dict) else None
        if command.endswith("/status/current") and isinstance(data, dict) and data.get("status") == "stopped":
            if data.get("lock") in ("suspended", "suspending", "migrate"):
                refuse("the machine is locked as %s, and may go on where it was; resume it, or discard its state"
                       % data["lock"])
        return result

    agent.send_cmd = checked


def vmware(agent):
    """As "on", a suspended machine gets the order that discards its memory."""
    if "SUSPENDED" not in agent.state:
        refuse("this version of the agent has an unknown table of states")
    agent.state["SUSPENDED"] = "on"


def snmp(agent):
    """These agents read every value but that for on as off, also "No Such Instance"."""
    status = agent.get_power_status

    def checked(conn, options):
        answers = []
        get = conn.get

        def noted(*asked):
            answers.append(get(*asked))
            return answers[-1]

        conn.get = noted
        try:
            result = status(conn, options)
        finally:
            del conn.get
        device = getattr(agent, "device", None)
        off = agent.STATUS_DOWN if device is None else device.state_off
        if result == "off" and answers[-1][1] != str(off):
            refuse("the outlet is neither on nor off; check its number: " + answers[-1][1])
        return result

    agent.get_power_status = checked


def wti(agent):
    """The agent reads a group of plugs as off unless one of them is exactly "on"."""
    if not callable(agent.get_plug_group_status_from_list):
        refuse("this version of the agent reads groups in an unknown way")
    agent.get_plug_group_status_from_list = lambda states: "off" if set(states) == {"off"} else "on"


def apc(agent):
    """The agent chooses the dialogue by the firmware's number, which began again at 1 with the third card."""
    login = agent.fence_login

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
        if re.search(r"(?i)unable to establish", said):
            refuse("the BMC opens no session; check its address, and that IPMI over LAN is switched on")
        refuse("ipmitool: " + " ".join(said.splitlines()[-2:]))

    agent.run_command = explained


def run(order):
    path, amendment, options = json.loads(bytes.fromhex(order).decode())
    sys.argv = [path]
    sys.stdin = io.StringIO(options)
    agent = types.ModuleType("agent")
    agent.__file__ = path
    with open(path, "rb") as source:
        exec(compile(source.read(), path, "exec"), agent.__dict__)
    globals()[amendment](agent)
    agent.main()
