"""What the nodes of a lab with guests have besides inquestd and libvirtd: inquest-fenced and
inquest-guardd, libvirt's hook, a power strip that all can ask, and a watchdog."""

from __future__ import annotations

import shutil
import socket
import sys
from pathlib import Path as FilePath

import power
from plan import WATCHDOG_RESET, WATCHDOGS
from record import Record, folder
from shell import LabError

PROGRAMS = ("inquest-fenced", "inquest-guardd", "inquest-hook")
AGENT = "fence_strip"
# The same agent, under a name that Inquest knows as a BMC's.
BMC_AGENT = "fence_rsa"
# And as an IPMI BMC's, whose identity the lab's `ipmitool` tells.
IPMI_AGENT = "fence_imm"
# The plug "outlet-n3" is the feed of n3. Unlike the plug "n3", it stays on when the node dies.
OUTLET = "outlet-"
STORAGE_AGENT = "fence_zone"
STRIP_INSIDE = "/run/lab/strip"


def strip(lab: str) -> FilePath:
    """The folder that the machine room serves in; see machine_room.py."""
    return folder(lab) / "strip"


def open_room(record: Record) -> None:
    (strip(record.name) / "zone").mkdir(parents=True)
    argv = [sys.executable, str(power.TOOLS / "machine_room.py"), record.name]
    log = folder(record.name) / "room.log"
    power.spawn_until_ready(record, power.cage.joining(record.name, "anchors", argv), log)


def tell_room(record: Record, action: str, node: str) -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as line:
        line.settimeout(60)
        line.connect(str(strip(record.name) / "socket"))
        line.send(f"{action} {node}".encode())
        answer = line.recv(200).decode()
    if answer != "done":
        raise LabError(f"{node}: the machine room: {answer or 'no answer'}")


def bmc_is_gone(lab: str, node: str) -> FilePath:
    """While this file exists, the strip acts like the node's BMC without power: it is silent."""
    return strip(lab) / f"{node}.silent"


def switched_off(lab: str) -> list[tuple[float, str]]:
    """When the power strip has cut whose power, by the clock of day."""
    return noted(lab, "switched")


def resets(lab: str) -> list[tuple[float, str]]:
    """The same of the watchdogs."""
    return noted(lab, "reset")


def powered_on(lab: str) -> list[tuple[float, str]]:
    """When the daemons of a node answered that the power strip had switched on."""
    return noted(lab, "powered")


def noted(lab: str, file: str) -> list[tuple[float, str]]:
    try:
        lines = (strip(lab) / file).read_text().splitlines()
    except FileNotFoundError:
        return []
    return [(float(instant), node) for instant, node in map(str.split, lines)]


def install_hook(record: Record, node: str) -> None:
    """libvirtd looks for hooks only when it starts."""
    hooks = power.home(record, node) / "libvirt/etc/hooks/qemu.d"
    shutil.copy(FilePath(record.plan.binaries) / "inquest-hook", hooks / "inquest")


def boot_script(record: Record) -> str:
    """The agents lie where all agents lie; as root's own, whoever owns the tree."""
    agents = " ".join(f"$stage{power.TOOLS_INSIDE}/{one}" for one in (AGENT, STORAGE_AGENT))
    ipmi = [
        power.overlaid("/usr/bin"),
        f"install -m 755 $stage{power.TOOLS_INSIDE}/ipmitool /usr/bin",
        f"install -m 755 /usr/sbin/{AGENT} /usr/sbin/{IPMI_AGENT}",
    ]
    return "\n".join(
        [
            power.overlaid("/usr/sbin"),
            f"install -m 755 {agents} /usr/sbin",
            *(ipmi if record.plan.ipmi else []),
            f"install -m 755 /usr/sbin/{AGENT} /usr/sbin/{BMC_AGENT}",
            f"mkdir $stage{STRIP_INSIDE}",
            f"mount --bind {strip(record.name)} $stage{STRIP_INSIDE}",
        ]
    )


def start_services(record: Record, node: str) -> None:
    """Those that do not run, as systemd would; neither waits for inquestd, nor that for them."""
    moves = " --move 'qemu+tcp://{}/system'" if record.plan.live_moves else ""
    for program, options in (("inquest-fenced", ""), ("inquest-guardd", moves)):
        if not power.program_ids(record, node, program):
            power.launch(record, node, program + options, f"/var/log/{program}.log")


def name_watchdog(record: Record, node: str) -> None:
    """inquestd reads it when it starts."""
    file = power.home(record, node) / "etc/node.toml"
    times = WATCHDOGS[record.plan.watchdog]
    file.write_text(
        f"""{file.read_text()}
[watchdog]
device = "watchdog-mux"
client_timeout = "{1000 * times.client:.0f}ms"
device_timeout = "{1000 * times.device:.0f}ms"
reset_time = "{1000 * times.reset:.0f}ms"
trusted_because = "a process beside the lab's nodes, which ends them surely"
"""
    )


def ipmi_device(node: str) -> str:
    return (
        f'\n[[fence.device]]\nname = "bmc-{node}"\nagent = "{IPMI_AGENT}"\n'
        f'options = {{ip = "{node}"}}\n'
    )


def agreed_toml(shown: str, level: str = "strip", slow: bool = True) -> str:
    """What `inquest config show` prints, with this level for every node. Two things differ
    from what `inquest setup` writes. With `slow`, `watchdog` is longer: a machine that runs a whole
    cluster may feed late. No level `self` follows the strip: it would hide a fence that never
    comes."""
    others = {"watchdog": f'"{WATCHDOG_RESET}s"'} if slow else {}
    head, *nodes = shown.split("\n[[node]]\n")
    lines = []
    for line in head.splitlines():
        key = line.partition(" = ")[0]
        lines.append(f"{key} = {others[key]}" if key in others else line)
    names = [node.split('"')[1] for node in nodes]
    plugs = ", ".join(f'{name} = "{name}"' for name in names)
    device = f'\n[[fence.device]]\nname = "strip"\nagent = "{AGENT}"\nplugs = {{{plugs}}}\n'
    devices = {"strip": device, "bmc": "".join(map(ipmi_device, names))}
    levels = f'  [node.fence]\n  levels = ["{level}"]\n'
    fenced = [
        f"[[node]]\n{node.rstrip()}\n" + levels.replace('"bmc"', f'"bmc-{name}", "self"')
        for name, node in zip(names, nodes)
    ]
    return "\n".join([*lines, devices.get(level, ""), *fenced])
