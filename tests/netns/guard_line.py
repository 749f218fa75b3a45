"""A guard that has no hypervisor: it speaks the line of inquest-guardd to a node's inquestd, and
its guests are numbers in a table. Whatever a DesiredState wants to run runs, whatever it wants
gone is gone.

The messages are those of heartbeat/wire/local/guard_line.hpp, in version 3, which the last
release reads too.
"""

from __future__ import annotations

import contextlib
import select
import socket
import struct
import threading
import time
import uuid
from dataclasses import dataclass, field
from pathlib import Path

VERSION = 3
DUTY, PIECE, WANTED, PRESENCE, PIECE_WANTED, FOUND, PREFLIGHT = range(7)
PART = 0xCF
UNKNOWN, NONE, SOME = range(3)
# Nothing moves as it runs here: what is to leave is stopped, and what may come in never does.
PARTS = ("run", "stop", "foreign", "unowned", "stop", "foreign")
LEAVE, ARRIVE = 4, 5
NEEDS_RESTART, CANCELLED = 1, 2
STATES = ("absent", "starting", "running", "paused", "stopping", "gone", "failed", "vetoed")
LONGEST = 768 * 1024


class Reader:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, form: str) -> int:
        value = struct.unpack_from("<" + form, self.data, self.at)[0]
        self.at += struct.calcsize("<" + form)
        return value

    def raw(self, count: int) -> bytes:
        self.at += count
        return self.data[self.at - count : self.at]

    def text(self) -> str:
        return self.raw(self.take("B")).decode()

    def skip(self, form: str) -> None:
        """`form` has the letters of struct, and `t` for a text."""
        for letter in form:
            self.raw(self.take("B") if letter == "t" else struct.calcsize("<" + letter))

    def skip_list(self, form: str) -> None:
        self.skip(form * self.take("H"))


def text(value: str) -> bytes:
    return struct.pack("<B", len(value.encode())) + value.encode()


def long_text(value: str) -> bytes:
    return struct.pack("<H", len(value.encode())) + value.encode()


def packed_list(items: list[bytes]) -> bytes:
    return struct.pack("<H", len(items)) + b"".join(items)


@dataclass
class DesiredState:
    """What shall be, as the last message said it."""

    node: str
    incarnation: int
    lease_ms: int
    condemned: bool
    failures_acked: int
    vms: dict[str, dict] = field(default_factory=dict)  # by name
    unguardings: list[int] = field(default_factory=list)  # the indexes of their entries


def read_move(reader: Reader, vm: dict) -> None:
    """A move that allows no restart fails, and the VM stays."""
    index, is_live_only, is_cancelled = (reader.take(form) for form in "QBB")
    reader.skip("BtBBqqBBB")
    reader.skip_list("ttBBQ")
    reader.skip("B")
    if is_live_only or is_cancelled:
        vm |= {"part": "run", "failed_move": (index, CANCELLED if is_cancelled else NEEDS_RESTART)}


def read_vm(reader: Reader) -> tuple[str, dict]:
    vm: dict = {"uuid": reader.raw(16)}
    name = reader.text()
    vm |= {"owner": reader.text(), "epoch": reader.take("Q")}
    goal = reader.take("B")
    vm |= {"part": PARTS[goal], "arrives": goal == ARRIVE}
    vm |= {"when_isolated": reader.take("B"), "overridden": bool(reader.take("B"))}
    reader.skip("QtQB")
    reader.skip_list("QQB")
    reader.skip("tq")
    if goal == LEAVE:
        read_move(reader, vm)
    reader.skip("BBBBBtqBBBttt")
    if reader.take("B") and vm["part"] == "run":  # it goes down with a host
        vm["part"] = "stop"
    reader.skip("BI")
    reader.skip_list("QQ")
    reader.skip_list("t")
    return name, vm


def read_unguardings(reader: Reader) -> list[int]:
    """Reads on from the end of the VMs."""
    reader.skip("B")
    for _ in range(reader.take("H")):
        reader.raw(reader.take("H") + 8)
    for form in ("Q", "QQBt"):
        reader.skip_list(form)
    reader.skip("B")
    reader.skip_list("t")
    reader.skip("H")
    indexes = []
    for _ in range(reader.take("H")):
        reader.raw(16)
        indexes.append(reader.take("Q"))
        reader.skip("tt")
        reader.raw(reader.take("I"))
    return indexes


def read_duty(data: bytes) -> DesiredState:
    reader = Reader(data)
    reader.take("B")
    reader.take("H")
    node, incarnation = reader.text(), reader.take("I")
    _, _, lease = (reader.take("q") for _ in range(3))
    reader.skip("B")
    duty = DesiredState(node, incarnation, lease // 1_000_000, bool(reader.take("B")),
                        reader.take("I"))
    duty.vms = dict(read_vm(reader) for _ in range(reader.take("H")))
    duty.unguardings = read_unguardings(reader)
    return duty


@dataclass
class Domain:
    """A VM that this node's hypervisor is said to have."""

    xml: str
    running: bool = False
    problems: tuple[str, ...] = ()
    memory_mib: int = 512
    vcpus: int = 1


def uuid_of(name: str) -> bytes:
    return uuid.uuid5(uuid.NAMESPACE_DNS, name).bytes


class Guard(threading.Thread):
    """Until the test ends, or it is told to die. `says` is `some`, `none`, or nothing: then it says
    what its own guests make of it. With a `pause` it reads only one DesiredState in that time."""

    TICK = 0.05

    def __init__(
        self, path: str | Path, says: str = "", free_mib: int = 4096, pause: float = 0.0
    ) -> None:
        super().__init__(daemon=True)
        self.says, self.free_mib, self.pause = says, free_mib, pause
        self.domains: dict[str, Domain] = {}
        self.guests: dict[bytes, tuple[int, str, str]] = {}  # epoch, state, why
        self.refuses: dict[str, str] = {}  # by name: why it does not start
        self.vetoes: dict[str, str] = {}  # by name: what answers elsewhere
        self.failures: list[bytes] = []
        self.duty: DesiredState | None = None
        self.skips_outdated = False  # it reads no DesiredState that a newer one waits behind
        self.left = False  # inquestd has closed the line
        self._ends = threading.Event()
        self._line = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._line.connect(str(path))
        self._line.settimeout(self.TICK)
        self._parts = b""
        self._send(bytes([PIECE_WANTED]) + bytes(16) + struct.pack("<QI", VERSION, 0))
        self.start()

    def die(self) -> None:
        self._ends.set()
        self.join(timeout=10)
        self._line.close()

    def run(self) -> None:
        spoken = read = 0.0
        while not self._ends.is_set() and not self.left:
            if time.monotonic() - spoken > (1.0 if self.pause else 0.5):
                self._speak()
                spoken = time.monotonic()
            try:
                data = self._line.recv(LONGEST)
            except TimeoutError:
                continue
            except OSError:
                data = b""
            if data and data[0] == PART and not (data := self._joined(data)):
                continue
            if not data:
                self.left = True
            elif data[0] == DUTY and self.skips_outdated and self._is_duty_next():
                continue
            elif data[0] == DUTY and time.monotonic() - read >= self.pause:
                read = time.monotonic()
                self.duty = read_duty(data)
                if self._obey(self.duty):
                    self._speak()
            elif data[0] == WANTED:
                self._show(data)

    def _joined(self, packet: bytes) -> bytes:
        """The message that this part completes; empty while parts are missing."""
        length, offset = struct.unpack_from("<II", packet, 1)
        self._parts = self._parts[:offset] + packet[9:]
        return self._parts if len(self._parts) == length else b""

    def _is_duty_next(self) -> bool:
        with contextlib.suppress(OSError):
            if select.select([self._line], [], [], 0)[0]:
                return self._line.recv(1, socket.MSG_PEEK) in (bytes([DUTY]), bytes([PART]))
        return False

    def _obey(self, duty: DesiredState) -> bool:
        before = dict(self.guests)
        for name, vm in duty.vms.items():
            epoch, state, _ = self.guests.get(vm["uuid"], (0, "absent", ""))
            if vm["part"] == "run" and (epoch != vm["epoch"] or state in ("vetoed", "absent")):
                self.guests[vm["uuid"]] = (vm["epoch"], *self._begun(name, vm, state))
            elif vm["part"] == "stop":
                self.guests[vm["uuid"]] = (vm["epoch"], "gone", "")
            elif vm["part"] == "foreign" or (vm["part"] == "unowned" and state == "gone"):
                self.guests.pop(vm["uuid"], None)
        return self.guests != before

    def _begun(self, name: str, vm: dict, state: str) -> tuple[str, str]:
        if name in self.refuses:
            if state != "failed":
                self.fail(vm["uuid"], vm["epoch"], self.refuses[name])
            return "failed", self.refuses[name]
        if name in self.vetoes and not vm["overridden"]:
            return "vetoed", self.vetoes[name]
        return "running", ""

    def fail(self, vm: bytes, epoch: int, why: str, crashed: bool = False) -> None:
        number = len(self.failures) + 1
        self.failures.append(
            struct.pack("<I", number)
            + vm
            + struct.pack("<QBq", epoch, crashed, int(time.time()))
            + text(why)
        )

    def _speak(self) -> None:
        running = [state for _, state, _ in self.guests.values() if state in STATES[1:5]]
        says = {"some": SOME, "none": NONE}.get(self.says, SOME if running else NONE)
        message = struct.pack("<BB", PRESENCE, says) + text("")
        message += struct.pack("<IIH", 8192, self.free_mib, 4)
        message += struct.pack("<H", len(self.guests))
        for vm, (epoch, state, why) in sorted(self.guests.items()):
            message += vm + struct.pack("<QB", epoch, STATES.index(state)) + text(why) + text("")
            message += bytes(2)
        heard = self.duty.failures_acked if self.duty else 0
        done = self.duty.unguardings if self.duty else []
        vms = list(self.duty.vms.values()) if self.duty else []
        # Here and below, zeros stand for empty lists and for flags that are not set.
        message += packed_list(self.failures[heard:]) + bytes(7)
        message += packed_list([struct.pack("<Q", index) for index in done]) + bytes(7)
        message += packed_list([
            vm["uuid"] + struct.pack("<QxxQB", vm["epoch"], *vm["failed_move"]) + text("it cannot")
            for vm in vms if "failed_move" in vm
        ])
        self._send(message + bytes(36))
        arrivals = packed_list([vm["uuid"] for vm in vms if vm["arrives"]])
        self._send(bytes([PREFLIGHT]) + bytes(6) + arrivals + bytes(7))

    def _show(self, data: bytes) -> None:
        reader = Reader(data[1:])
        name, offset = reader.text(), reader.take("I")
        domain = self.domains.get(name, Domain(""))
        vm = uuid_of(name) if name in self.domains else bytes(16)
        message = struct.pack("<B", FOUND) + text(name) + struct.pack("<H", len(domain.problems))
        message += b"".join(text(problem) for problem in domain.problems) + vm
        message += struct.pack("<BIH", domain.running, domain.memory_mib, domain.vcpus)
        message += struct.pack("<QII", 7, len(domain.xml), offset)
        self._send(message + long_text(domain.xml[offset : offset + 1000]) + bytes(5))

    def _send(self, message: bytes) -> None:
        try:
            self._line.send(message)
        except OSError:
            self.left = True
