"""One Debian machine in QEMU: its power, its serial console and its resets."""

from __future__ import annotations

import base64
import json
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clock import Clock, remove_faketime_files
from console import PATIENCE, Line
from shell import LabError, run

PROMPT = r"root@[nw]\d:~# "
ASKS_MAX = 4
# With random addresses QEMU translates each program anew at every start.
KERNEL_OPTIONS = (
    "console=ttyS0 quiet mitigations=off no_timer_check cryptomgr.notests printk.devkmsg=on "
    "norandmaps"
)
HARDWARE = """
    -nodefaults -display none -machine q35 -accel tcg,tb-size=1024 -m 1024
    -device i6300esb -global ICH9-LPC.noreboot=false
    -device ipmi-bmc-sim,id=bmc -device isa-ipmi-kcs,bmc=bmc
    -drive if=none,id=root,file=system.qcow2,cache=unsafe -device virtio-blk-pci,drive=root
""".split()


@dataclass
class Card:
    """A network card. Linux names it after its PCI slot."""

    tap: str
    slot: int
    address: str

    @property
    def name(self) -> str:
        return f"enp0s{self.slot}"


class Node:
    """`folder` gets its disk and its logs. Changes of `cards` and `disks` need a power cycle."""

    def __init__(self, folder: Path, image: Path, number: int) -> None:
        self.folder, self.image, self.number, self.name = folder, image, number, f"n{number}"
        self.clock = Clock()
        self.cards: dict[str, Card] = {}  # by path
        self.disks: dict[str, Path] = {}  # /dev/disk/by-id/virtio-NAME
        self.qemu: subprocess.Popen[bytes] | None = None
        folder.mkdir(parents=True)
        base, form = (image, "qcow2") if image.is_file() else (image / "system.img", "raw")
        overlay = ["qemu-img", "create", "-q", "-f", "qcow2", "-F", form, "-b"]
        run([*overlay, str(base), str(folder / "system.qcow2")])

    def devices(self, machine: int) -> list[str]:
        words = []
        for path, card in self.cards.items():
            mac = f"52:54:00:00:{card.slot:02x}:{machine:02x}"
            words += ["-netdev", f"tap,id={card.tap},ifname={card.tap},script=no,downscript=no"]
            place = f"id={path},netdev={card.tap},addr={card.slot:x}"
            words += ["-device", f"virtio-net-pci,{place},mac={mac},romfile="]
        for name, file in self.disks.items():
            words += ["-drive", f"if=none,id={name},format=raw,file={file},file.locking=off"]
            words += ["-device", f"virtio-blk-pci,drive={name},share-rw=on,serial={name}"]
        return words

    def boot_options(self) -> list[str]:
        return [
            *("-kernel", str(self.image / "vmlinux"), "-initrd", str(self.image / "first.cpio")),
            *("-append", f"{KERNEL_OPTIONS} systemd.hostname={self.name}"),
        ]

    def power_on(self, machine: int = 0) -> None:
        self.switch_on(machine)
        self.await_boot()

    def switch_on(self, machine: int = 0) -> None:
        """Each `machine` has its own firmware uuid and cards. QEMU ends with the calling thread."""
        machine = machine or self.number
        self.console, self.monitor = Line(), Line()
        tty, qmp = self.console.theirs.fileno(), self.monitor.theirs.fileno()
        command = [
            *("setpriv", "--pdeathsig", "KILL", "qemu-system-x86_64", *HARDWARE),
            *("-uuid", f"5a1e7c90-3b64-4d28-8f17-{machine:012x}", *self.devices(machine)),
            *self.boot_options(),
            *("-serial", "chardev:tty", "-mon", "qmp,mode=control"),
            *("-chardev", f"socket,id=tty,fd={tty},logfile=console.log,logappend=on"),
            *("-chardev", f"socket,id=qmp,fd={qmp},logfile=monitor.log,logappend=on"),
        ]
        with (self.folder / "qemu.log").open("a") as log, self.console.theirs, self.monitor.theirs:
            self.qemu = subprocess.Popen(
                command, cwd=self.folder, pass_fds=(tty, qmp), stderr=log,
                env=self.clock.qemu_environment(),
            )
        self.order("qmp_capabilities")

    def has_power(self) -> bool:
        return self.qemu is not None and self.qemu.poll() is None

    def watchdog_resets(self) -> int:
        return (self.folder / "monitor.log").read_text().count('"event": "WATCHDOG"')

    def stop_in_order(self, verb: str, last_line: str) -> None:
        """Fails where the machine boots before its file systems are unmounted."""
        self.console.send(f"dmesg -n 7; systemctl {verb}")
        for step in ("All filesystems unmounted", last_line):
            if self.console.wait_for(f"{step}|automatic login", 2 * PATIENCE)[0] != step:
                raise LabError(f"{self.name} was reset during `systemctl {verb}`")

    def shut_down(self) -> None:
        self.stop_in_order("poweroff", "reboot: Power down")
        self.power_off()

    def reboot(self) -> None:
        self.stop_in_order("reboot", "reboot: Restarting system")
        self.await_boot()

    def power_off(self) -> None:
        if self.qemu:
            self.qemu.kill()
            self.qemu.wait()
            remove_faketime_files(self.qemu.pid)
            self.console.ours.close()
            self.monitor.ours.close()
            self.qemu = None

    def await_boot(self) -> None:
        self.console.wait_for("automatic login")
        self.console.wait_for(PROMPT)
        self.run("dmesg -n 1; stty cols 100; export SYSTEMD_PAGER=")
        self.run("systemctl is-system-running --wait")
        self.order("query-status")  # drops the events of this boot: the firmware resets once more

    def order(self, command: str, **arguments: object) -> None:
        """Sends a command of QEMU's machine protocol."""
        self.monitor.send(json.dumps({"execute": command, "arguments": arguments}))
        self.monitor.wait_for('"return"')

    def is_reset_within(self, seconds: float) -> bool:
        try:
            self.monitor.wait_for('"event": "RESET"', seconds * self.clock.slowdown)
        except TimeoutError:
            return False
        return True

    def run(self, command: str) -> tuple[int, str]:
        """Types one line at the console, and returns its exit code and its output."""
        self.console.send(f"echo BEGIN''; {command}; echo END=$?")
        found = self.console.wait_for(rf"(?s)BEGIN\n(.*?)END=(\d+)\n.*?{PROMPT}", 3 * PATIENCE)
        return int(found[2]), found[1]

    def must(self, command: str) -> str:
        code, output = self.run(command)
        if code != 0:
            raise LabError(f"{self.name}: {command}: exit code {code}: {output}")
        return output

    def write(self, file: str, text: str) -> None:
        """In pieces: a line at a console holds 4,095 characters."""
        coded = base64.b64encode(text.encode()).decode()
        for start in range(0, len(coded), 3000):
            into = f"install -D -m 644 /dev/stdin {file}" if start == 0 else f"cat >>{file}"
            self.must(f"echo {coded[start:start + 3000]} | base64 -d | {into}")

    def ask(self, verb: str) -> Any:
        """Returns the answer of `inquest VERB --json`. An emulated machine can stand still for
        longer than the command waits, so only a daemon that stays silent is an error."""
        for _ in range(ASKS_MAX):
            _, output = self.run(f"inquest {verb} --json")
            if "inquestd does not answer" not in output:
                break
        if not output.startswith("{"):
            raise LabError(f"inquest {verb}: {output}")
        return json.loads(output)
