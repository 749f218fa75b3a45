"""A real inquest-guardd in a node of a lab, and an inquestd that says what a test wants to be true.

The messages are those of heartbeat/wire/local/guard_line.hpp, in version 3."""

from __future__ import annotations

import os
import socket
import struct
import threading
import time
import uuid
from dataclasses import dataclass, field, replace
from pathlib import Path

import hypervisor
import power
from check import eventually, expect
from laboratory import Lab
from power import BINARIES

RUN, STOP, FOREIGN, UNOWNED, LEAVE, ARRIVE = range(6)
STOPPED, PAUSED, KEPT = range(3)
GUESTS = ("unknown", "none", "some")
STATES = ("absent", "starting", "running", "paused", "stopping", "gone", "failed", "vetoed",
          "unknown")
FAULTS = (
    "no network",
    "idle network",
    "no link",
    "no file",
    "own disk",
    "no volume",
    "no secret",
    "no machine",
    "no processor",
    "starts itself",
    "outlives shutdown",
    "ends with reboot",
    "restarts uncounted",
    "stays crashed",
)
DESIRED, PIECE, LOOKUP, STATUS, PIECE_WANTED, FOUND, PREFLIGHT, PROPOSAL = range(8)
SECOND = 10**9
MESSAGE_MAX = 64 * 1024
PIECE_MAX = 32 * 1024
MASK = (1 << 64) - 1


def digest(xml: str, probes: list[str]) -> int:
    """domain_digest: FNV-1a with a mark after each part, and the finish of SplitMix64."""
    state = 14695981039346656037
    for part in (xml, *probes):
        raw = part.encode()
        for byte in raw + struct.pack("<Q", len(raw)):
            state = (state ^ byte) * 1099511628211 & MASK
    state = (state ^ state >> 30) * 0xBF58476D1CE4E5B9 & MASK
    state = (state ^ state >> 27) * 0x94D049BB133111EB & MASK
    return state ^ state >> 31


def text(value: str) -> bytes:
    raw = value.encode()
    return bytes([len(raw)]) + raw


def guest_name(raw: bytes) -> str:
    """Of its uuid."""
    return f"vm{int.from_bytes(raw[10:], 'big')}"


def clock(name: int) -> int:
    return time.clock_gettime_ns(name)


@dataclass
class Vm:
    """What a guarded VM is to the node."""

    name: str
    part: int = RUN
    epoch: int = 1
    owner: str = "n1"
    when_isolated: int = STOPPED
    overridden: bool = False
    to: str = ""  # the address of `to_node`
    to_node: str = ""
    probes: list[str] = field(default_factory=list)
    xml: str = ""
    drift: int = 0
    disks: bytes = bytes(2)  # as a packed list

    def __post_init__(self) -> None:
        self.xml = self.xml or hypervisor.domain_xml(self.name)
        self.uuid = uuid.UUID(hypervisor.guest_uuid(self.name)).bytes
        self.digest = digest(self.xml, self.probes)

    def packed(self) -> bytes:
        words = bytes([self.part, self.when_isolated, self.overridden])
        names = text(self.name) + text(self.owner)
        owned = 0 if self.part == UNOWNED else self.epoch
        epoch, domain, since = (
            struct.pack("<Q", number) for number in (self.epoch, self.digest, owned)
        )
        head = self.uuid + names + epoch + words + domain + text(self.to) + since
        agreed = bytes([self.drift]) + self.disks + text(self.to_node) + bytes(8)
        move = self._packed_move() if self.part == LEAVE else b""
        # It is allowed here, and has no health check and no place in a start order.
        return head + agreed + move + struct.pack("<x?20xI4x", True, 0xFFFFFFFF)

    def _packed_move(self) -> bytes:
        """To a destination that is ready, over one path. A restart is allowed."""
        path = text("lan") + text(self.to) + struct.pack("<BBQ", 0, 1, 0)
        return struct.pack("<Q14xq??xH", 1, 600 * SECOND, True, True, 1) + path + bytes(1)


class Reader:
    def __init__(self, raw: bytes) -> None:
        self.raw = raw

    def take(self, size: int) -> bytes:
        taken, self.raw = self.raw[:size], self.raw[size:]
        return taken

    def number(self, form: str) -> int:
        return struct.unpack("<" + form, self.take(struct.calcsize("<" + form)))[0]

    def text(self, length: str = "B") -> str:
        return self.take(self.number(length)).decode()


@dataclass(frozen=True)
class Seen:
    epoch: int
    state: str
    why: str
    storage: str


@dataclass(frozen=True)
class GuardStatus:
    guests: str
    error: str
    memory_mib: int
    memory_free_mib: int
    vcpus: int
    vms: dict[str, Seen]
    failures: list[tuple[int, int, str]]  # number, what, why

    @staticmethod
    def read(reader: Reader) -> GuardStatus:
        head = (GUESTS[reader.number("B")], reader.text(), reader.number("I"), reader.number("I"))
        vcpus = reader.number("H")
        vms = {}
        for _ in range(reader.number("H")):
            name = guest_name(reader.take(16))
            vms[name] = Seen(
                reader.number("Q"), STATES[reader.number("B")], reader.text(), reader.text()
            )
            reader.take(2)
        failures = []
        for _ in range(reader.number("H")):
            number = reader.number("I")
            reader.take(16 + 8)
            what = reader.number("B")
            reader.take(8)
            failures.append((number, what, reader.text()))
        return GuardStatus(*head, vcpus, vms, failures)


class Inquestd:
    """Says its duty over and over on a thread of its own, and keeps what it hears."""

    def __init__(self, lab: Lab, node: str) -> None:
        self.node = node
        self.vms: list[Vm] = []
        self.lease = 5.0  # seconds from each telling on; 0: there is none
        self.silent = False  # what it has said last holds on
        self.condemned = False
        self.presence: GuardStatus | None = None
        self.found: dict[str, Reader] = {}
        self.faults: set[tuple[str, str, str]] | None = None  # VM, what, about
        self.heard = 0
        self._agreed: dict[tuple[bytes, int], dict] = {}  # what the guard has changed in a Vm
        # The node's own /run, as this process can reach it.
        init = lab.record().nodes[node].init
        assert init
        self.run = Path(f"/proc/{init.pid}/root/run/inquest")
        self.run.mkdir(exist_ok=True)
        self._listening = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        (self.run / "guard.sock").unlink(missing_ok=True)
        self._listening.bind(str(self.run / "guard.sock"))
        self._listening.listen(1)
        self._listening.settimeout(0.05)
        self._line: socket.socket | None = None
        self._said = 0.0
        self._over = False
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def close(self) -> None:
        self._over = True
        self._thread.join()
        self._listening.close()
        if self._line:
            self._line.close()

    def say(self, *vms: Vm) -> None:
        """From now on."""
        self.vms = sorted(vms, key=lambda vm: vm.uuid)
        self.silent = False
        self._said = 0.0

    def ask_for(self, name: str, offset: int = 0) -> None:
        if self._line:
            self._line.send(bytes([LOOKUP]) + text(name) + struct.pack("<I", offset))

    def state(self, name: str) -> str:
        seen = self.presence.vms.get(name) if self.presence else None
        return seen.state if seen else "absent"

    def why(self, name: str) -> str:
        seen = self.presence.vms.get(name) if self.presence else None
        return seen.why if seen else ""

    def await_state(self, name: str, *states: str) -> None:
        eventually(
            lambda: self.presence and self.state(name) in states,
            f"{name} is {' or '.join(states)}",
            seen=lambda: self.presence,
        )

    def _duty(self) -> bytes:
        now = struct.pack(
            "<qqq",
            clock(time.CLOCK_BOOTTIME),
            clock(time.CLOCK_MONOTONIC_RAW),
            int(self.lease * 1e9),
        )
        words = now + bytes([True, self.condemned]) + struct.pack("<I", self.heard)
        vms = b"".join(self._as_agreed(vm).packed() for vm in self.vms)
        member = struct.pack("<H", 1) + text(self.node) + struct.pack("<I", 7)
        # The limits, the storage timeout, and that the cluster is armed.
        rest = struct.pack("<?9xH2xI2xq?7x", True, 256, 1 << 20, 60 * SECOND, True)
        return bytes([DESIRED]) + member + words + struct.pack("<H", len(self.vms)) + vms + rest

    def _as_agreed(self, vm: Vm) -> Vm:
        return replace(vm, **self._agreed.get((vm.uuid, vm.digest), {}))

    def _agree(self, proposal: Reader) -> None:
        proposed = proposal.take(16)
        proposal.take(8 + 8)
        drift, _, xml = proposal.number("B"), proposal.text(), proposal.text("I")
        proposal.take(4 + 2)
        count = proposal.number("H")
        disks = struct.pack("<H", count) + proposal.take(17 * count)
        for vm in self.vms:
            if vm.uuid == proposed:
                change = {"xml": xml, "disks": disks, "drift": 0} if xml else {"drift": drift}
                self._agreed.setdefault((vm.uuid, vm.digest), {}).update(change)
        self._said = 0.0

    def _serve(self) -> None:
        while not self._over:
            if self._line is None:
                try:
                    self._line = self._listening.accept()[0]
                except TimeoutError:
                    continue
                self._line.settimeout(0.005)
                self._said = 0.0
            if not self.silent and time.monotonic() > self._said + 0.5:
                self._said = time.monotonic()
                self._line.send(self._duty())
            try:
                message = self._line.recv(MESSAGE_MAX)
            except TimeoutError:
                continue
            if not message:
                self._line = None
                self.presence = None
                continue
            self._hear(message[0], Reader(message[1:]))

    def _hear(self, kind: int, reader: Reader) -> None:
        if kind == STATUS:
            self.presence = GuardStatus.read(reader)
        elif kind == PIECE_WANTED:
            self._send_piece(reader.take(16), reader.number("Q"), reader.number("I"))
        elif kind == FOUND:
            self.found[reader.text()] = reader
        elif kind == PREFLIGHT:
            told = [
                (reader.number("B"), reader.text(), reader.take(16), reader.text())
                for _ in range(reader.number("H"))
            ]
            self.faults = {
                (guest_name(vm), FAULTS[what], about)
                for what, about, vm, _ in told if what < len(FAULTS)
            }
        elif kind == PROPOSAL:
            self._agree(reader)

    def _send_piece(self, wanted: bytes, of: int, offset: int) -> None:
        for vm in map(self._as_agreed, self.vms):
            if vm.uuid != wanted or vm.digest != of or not self._line:
                continue
            whole = vm.xml.encode()
            piece = whole[offset : offset + PIECE_MAX]
            probes = struct.pack("<H", len(vm.probes)) + b"".join(map(text, vm.probes))
            head = bytes([PIECE]) + wanted + struct.pack("<Q", of) + probes
            sizes = struct.pack("<IIH", len(whole), offset, len(piece))
            self._line.send(head + sizes + piece)


class Guardd:
    """The daemon of one node, with its hook in place."""

    def __init__(self, lab: Lab, node: str) -> None:
        self.lab, self.node = lab, node
        binaries = Path(lab.record().plan.binaries or BINARIES)
        self.libvirt = power.home(lab.record(), node) / "libvirt/etc"  # /etc/libvirt to the node
        hook = self.libvirt / "hooks/qemu.d/inquest"
        expect((binaries / "inquest-hook").exists(), "inquest-hook is missing: ./dev build")
        # libvirt may run the hook right now, and a running program cannot be written.
        draft = self.libvirt / "hook.new"
        draft.write_bytes((binaries / "inquest-hook").read_bytes())
        draft.chmod(0o755)
        draft.rename(hook)

    def start(self, *options: str) -> None:
        command = " ".join(("inquest-guardd", *options))
        power.launch(self.lab.record(), self.node, command, "/var/log/inquest-guardd.log")

    def ids(self) -> list[int]:
        return power.program_ids(self.lab.record(), self.node, "inquest-guardd")

    def kill(self, sign: int) -> None:
        for pid in self.ids():
            os.kill(pid, sign)

    def list_guarded(self, *names: str) -> None:
        """As an inquestd of an earlier boot has left it."""
        lines = "".join(f"{hypervisor.guest_uuid(name)}\n" for name in names)
        (power.home(self.lab.record(), self.node) / "state/guarded").write_text(lines)

    def log(self) -> str:
        file = power.home(self.lab.record(), self.node) / "log/inquest-guardd.log"
        return file.read_text(errors="replace") if file.exists() else ""

    def virsh(self, *words: str) -> tuple[int, str]:
        done = hypervisor.virsh(self.lab.record(), self.node, *words)
        return done.returncode, (done.stdout + done.stderr).strip()
