"""inquestd on the machines of a rack: a new cluster for every test, on machines that stay up.

What runs in a machine is begun by /share/services, at each of its boots as well.
"""

from __future__ import annotations

import os
import shutil
from pathlib import Path as FilePath

from check import await_all, eventually, expect
from laboratory import each
from layout import BOND, LEGS, WATCHDOG, configuration
from machine import Machine
from rack import Rack
from state import FOLDER

# The programs are copied into memory: a build may replace them while they run.
COPY = "cp -u /programs/inquestd /programs/inquest /programs/inquest-fenced /opt/inquest/"
# They end at once, and nothing that they knew is left. Who dies leaves the watchdog armed,
# and it would reset the machine: a V as the last byte switches it off.
STOP = f"""
pkill -KILL inquest || true
pkill -KILL libvirtd || true
pkill -KILL -f 'qemu-syste[m]' || true
pkill -KILL -f 'guard_lin[e]' || true
while pkill -KILL inquest; do sleep 0.1; done
printf V >{WATCHDOG}
rm -rf /var/lib/inquest /run/inquest /etc/inquest/* /share/*.log
{COPY}
"""
SERVICES = f"""
{COPY}
mkdir -p /var/lib/inquest /run/inquest
[ -e /etc/inquest/node.toml ] || exit 0
if [ -e /etc/inquest/fence ]; then
    setsid inquest-fenced </dev/null >>/share/inquest-fenced.log 2>&1 &
fi
setsid inquestd </dev/null >>/share/inquestd.log 2>&1 &
echo $!
"""


def begin(rack: Rack) -> None:
    """A cluster of all nodes by its files, that is well."""
    nodes = rack.state().node_names()
    make_bare(rack)
    begin_with(rack, nodes)


def begin_with(rack: Rack, nodes: list[str]) -> None:
    """A cluster of these bare nodes by its files, that is well."""
    each(nodes, lambda node: configure(rack, node, configuration(node, nodes)))
    each(nodes, lambda node: start(rack, node))
    await_all(rack, "alive", nodes)


def make_bare(rack: Rack) -> None:
    """All machines on, all cables in, every bond on its first leg, and nothing of Inquest there."""
    state = rack.state()
    rack.heal()

    def bare(node: str) -> None:
        if state.is_frozen(node):
            rack.thaw(node)
        if state.is_on(node):
            rack.await_boot(node)
        else:
            rack.power_on(node)
        rack.must(node, "sh", "-ec", STOP)
        use_leg(rack, node, "leg-a")

    each(state.node_names(), bare)
    for node in state.node_names():
        (Machine(FOLDER, node).share / "services").write_text(SERVICES)


def configure(rack: Rack, node: str, files: dict[str, str]) -> None:
    write_configuration(Machine(FOLDER, node).share / "etc", files)
    rack.must(node, "sh", "-ec", "cp -r /share/etc/. /etc/inquest && sync")


def start(rack: Rack, node: str) -> None:
    daemon = rack.must(node, "sh", "-e", "/share/services").out.strip()
    eventually(lambda: answers(rack, node, daemon), f"{node}: inquestd answers", bound=180)


def answers(rack: Rack, node: str, daemon: str) -> bool:
    lives = rack.run(node, "kill", "-0", daemon).code == 0
    expect(lives, f"{node}: inquestd ended: {rack.log(node)}")
    return is_answering(rack, node)


def is_answering(rack: Rack, node: str) -> bool:
    return rack.run(node, "inquest", "status").code in (0, 3, 4)


def stop(rack: Rack, node: str) -> None:
    """Told to end, it says goodbye."""
    rack.must(node, "pkill", "-TERM", "-x", "inquestd")
    eventually(lambda: rack.run(node, "pgrep", "-x", "inquestd").code != 0, f"{node}: it ends")


def use_leg(rack: Rack, node: str, leg: str) -> None:
    """The bond changes over by command, as soon as it has seen the leg's carrier."""
    change = ("ip", "link", "set", BOND, "type", "bond", "active_slave", LEGS[leg])
    eventually(lambda: rack.run(node, *change).code == 0, f"{node}: {BOND} can use {leg}")


def write_configuration(place: FilePath, files: dict[str, str]) -> None:
    shutil.rmtree(place, ignore_errors=True)
    for name, text in files.items():
        file = place / name
        file.parent.mkdir(parents=True, exist_ok=True)
        with open(os.open(file, os.O_WRONLY | os.O_CREAT, 0o600), "w") as out:
            out.write(text)
