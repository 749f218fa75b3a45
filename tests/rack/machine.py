"""One machine of the rack: its QEMU process, its cables, and the line to the agent inside.

Cables and lines are Unix sockets in the rack's folder. Only the BMCs are reached over this
machine's loopback: QEMU brings what is sent to BMC_ADDRESS there, and nothing anywhere else.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import time
import uuid
from pathlib import Path as FilePath

from laboratory import Output
from layout import (
    BMC_ADDRESS,
    BMC_NETWORK,
    CABLES,
    IB,
    LEGS,
    mac,
    network_commands,
    socket_of_card,
    socket_of_port,
)
from record import MARK, Process
from shell import LabError, run

MEMORY_MB = 768  # for libvirtd and two guests; only what a machine touches is allocated
DISK_BYTES = 1 << 30  # sparse; a ledger stops where its disk is nearly full
BOOT_LIMIT = 600.0
MONITOR_LIMIT = 30.0
ASK_AGAIN = 5.0
PATIENCE = 10.0  # for an answer on its way, beyond the limit of the command
CONSOLE_LINES = 15
SHARED_FILE = "shared.disk"
SHARED = "cache=directsync,file.locking=off"  # what one machine has written the others read


class Machine:
    def __init__(self, folder: FilePath, node: str) -> None:
        self.folder = folder
        self.node = node

    @property
    def share(self) -> FilePath:
        """A folder that is /share inside; it stays when the machine's power goes."""
        return self.folder / f"{self.node}.share"

    @property
    def disk(self) -> FilePath:
        """Its /var/lib. What it has not synced is lost with the power, as on any disk."""
        return self.folder / f"{self.node}.disk"

    @property
    def console(self) -> FilePath:
        return self.folder / f"{self.node}.console"

    def power_on(self, kernel: FilePath, first_files: FilePath, programs: str) -> Process:
        self.share.mkdir(exist_ok=True)
        (self.share / "network").write_text(network_commands(self.node))
        if not self.disk.exists():
            with self.disk.open("wb") as disk:
                disk.truncate(DISK_BYTES)
            run(["mkfs.ext4", "-q", str(self.disk)])
        for leg in CABLES:  # QEMU binds it anew
            (self.folder / socket_of_card(self.node, leg)).unlink(missing_ok=True)
        with self.console.open("ab") as console:
            started = subprocess.Popen(
                self.command_line(kernel, first_files, programs),
                cwd=self.folder,
                env={"PATH": os.environ["PATH"], MARK: self.folder.name},
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=console,
                start_new_session=True,
            )
        return Process.of(started.pid)

    def command_line(self, kernel: FilePath, first_files: FilePath, programs: str) -> list[str]:
        # The check of the timer counts interrupts, and panics where a busy host delays them.
        # A machine that panics boots again at once, as servers are set up to.
        # QEMU translates a program again for each address it is loaded at, hence norandmaps.
        # It emulates a plain processor twice as fast as one with all features.
        kernel_words = "console=ttyS0 quiet panic=-1 mitigations=off no_timer_check norandmaps"
        return [
            *"qemu-system-x86_64 -nodefaults -no-user-config -display none".split(),
            *"-machine q35 -accel tcg,tb-size=512 -cpu Nehalem,+rdrand -smp 1".split(),
            *("-name", self.node, "-m", str(MEMORY_MB)),
            *("-kernel", str(kernel), "-initrd", str(first_files)),
            *("-append", f"{kernel_words} rack.node={self.node}"),
            *("-serial", "stdio"),
            *("-qmp", f"unix:{self.node}.qmp,server=on,wait=off"),
            *("-device", "virtio-serial-pci"),
            *("-chardev", f"socket,id=agent,path={self.node}.agent,server=on,wait=off"),
            *("-device", "virtserialport,chardev=agent,name=agent"),
            *("-drive", f"if=none,id=disk,format=raw,file={self.disk}"),
            *("-device", "virtio-blk-pci,drive=disk"),
            *("-drive", f"if=none,id=shared,format=raw,{SHARED},file={self.folder / SHARED_FILE}"),
            *("-device", "virtio-blk-pci,drive=shared,share-rw=on"),
            *("-device", "i6300esb", "-action", "watchdog=reset"),
            *shared_folder("usr", "/usr", "readonly=on"),
            *shared_folder("programs", programs, "readonly=on"),
            *shared_folder("share", str(self.share), "readonly=off"),
            *(word for leg in LEGS for word in self.card(leg)),
            *("-netdev", f"user,id=bmc,ipv6=off,net={BMC_NETWORK},host={BMC_ADDRESS}"),
            *("-device", "virtio-net-pci,netdev=bmc,romfile="),
            *self.card(IB),
        ]

    def card(self, leg: str) -> list[str]:
        here = f"local.type=unix,local.path={socket_of_card(self.node, leg)}"
        there = f"remote.type=unix,remote.path={socket_of_port(CABLES[leg], self.node)}"
        # Without a speed the bond cannot tell its legs' worth, and says so at each change.
        look = f"mac={mac(self.node, leg)},speed=1000,duplex=full,romfile="
        return [
            *("-netdev", f"dgram,id=cable-{leg},{here},{there}"),
            *("-device", f"virtio-net-pci,id={leg},netdev=cable-{leg},{look}"),
        ]

    # -- from outside

    def set_carrier(self, leg: str, there: bool) -> None:
        """What the card in the node sees of its cable."""
        with self.monitor() as monitor, monitor.makefile("rw") as line:
            line.readline()  # its greeting
            for command, arguments in (
                ("qmp_capabilities", {}),
                ("set_link", {"name": leg, "up": there}),
            ):
                line.write(json.dumps({"execute": command, "arguments": arguments}) + "\n")
                line.flush()
                answer = json.loads(line.readline())
                while "event" in answer:
                    answer = json.loads(line.readline())
                if "error" in answer:
                    raise LabError(f"{self.node}: {command} {leg}: {answer['error']['desc']}")

    def monitor(self) -> socket.socket:
        """The line to QEMU itself; a process that has just begun opens it in a moment."""
        deadline = time.monotonic() + MONITOR_LIMIT
        while True:
            try:
                return dial(self.folder / f"{self.node}.qmp", MONITOR_LIMIT)
            except OSError:
                if time.monotonic() > deadline:
                    raise LabError(f"{self.node} does not begin: {self.last_words()}") from None
            time.sleep(0.02)

    def run(self, argv: list[str], limit: float, text: str = "") -> Output:
        """Runs a command inside. One at a time is served; others wait for their turn."""
        request = {"id": uuid.uuid4().hex, "argv": argv, "text": text, "limit": limit}
        with dial(self.folder / f"{self.node}.agent", limit + PATIENCE) as port:
            # An empty line first: it ends what a caller that was killed may have left unfinished.
            port.sendall(b"\n" + json.dumps(request).encode() + b"\n")
            with port.makefile("rb") as lines:
                for line in lines:
                    try:
                        answer = json.loads(line)
                    except ValueError:
                        continue  # the rest of an answer to somebody who has gone
                    if answer["id"] == request["id"]:
                        return Output(answer["code"], answer["out"], answer["err"])
        raise LabError(f"{self.node} went off during: {' '.join(argv)}")

    def await_boot(self, process: Process) -> None:
        """Returns when the agent answers."""
        deadline = time.monotonic() + BOOT_LIMIT
        while True:
            try:
                # What was asked just before a reset is never answered: ask again.
                self.run(["true"], ASK_AGAIN)
                return
            except (OSError, LabError):
                end = self.last_words()
                if not process.alive():
                    raise LabError(f"{self.node} went off at its boot: {end}") from None
                if time.monotonic() > deadline:
                    raise LabError(f"{self.node}: no answer in {BOOT_LIMIT:g} s: {end}") from None
            time.sleep(0.1)

    def last_words(self) -> str:
        lines = self.console.read_text(errors="replace").splitlines()
        return "\n".join(["see its console", *lines[-CONSOLE_LINES:]])


def shared_folder(tag: str, place: str, access: str) -> list[str]:
    how = f"security_model=none,multidevs=remap,{access}"
    return ["-virtfs", f"local,path={place},mount_tag={tag},{how}"]


def dial(place: FilePath, patience: float) -> socket.socket:
    line = socket.socket(socket.AF_UNIX)
    line.settimeout(max(patience, 0.1))
    try:
        line.connect(str(place))
    except OSError:
        line.close()
        raise
    return line
