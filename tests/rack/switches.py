#!/usr/bin/python3
"""The two switches of a rack, as a process: each port is a Unix socket, so that no frame ever
touches this machine's network.

They learn like real ones: a frame goes to the port where its receiver was heard last on its VLAN,
and to all ports when that is not known. Orders come over the socket `control`, a line of JSON each:

    {"close": [["sw-a", "n1"], ...],   these ports are closed, all others open
     "swapped": ["n2", ...],           the legs of these nodes lead to each other's switch
     "pruned": [["n1", 20], ...],      the ports of n1 lack VLAN 20
     "narrow": [["sw-a", "n1"], ...],  these ports drop frames of more than 1,300 bytes
     "rough": [["sw-a", "n1", "in", 20, 50], ...]}
                                       of what goes into n1 there a fifth is lost, and the rest
                                       comes 50 ms late; "out" is what comes from n1
    {"learnt": null}                   who was heard where since this was asked last, by switch:
                                       {"sw-a": [["02:1b:00:00:00:01", "n1"], ...], ...}
"""

from __future__ import annotations

import contextlib
import heapq
import json
import random
import selectors
import socket
import sys
import time
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path as FilePath

sys.path.append(str(FilePath(__file__).resolve().parents[1] / "netns"))

from layout import CABLES, SWITCHES, TRUNK, Port, crossed  # noqa: E402
from layout import socket_of_card, socket_of_port  # noqa: E402

CONTROL = "control"
FRAME_MAX = 1 << 16
NARROW_FRAME_MAX = 1300


def vlan_of(frame: bytes) -> int:
    """0: it has no tag."""
    is_tagged = frame[12:14] == b"\x81\x00"
    return int.from_bytes(frame[14:16], "big") & 0xFFF if is_tagged else 0


class Weather:
    """Which way at which port loses frames, and which delays them."""

    def __init__(self) -> None:
        self.rough: dict[tuple[str, str, str], tuple[float, float]] = {}
        self.late: list[tuple[float, int, Callable[[], None]]] = []  # when, number, what then
        self.number = 0

    def change(self, rough: Iterable[tuple[str, str, str, float, float]]) -> None:
        self.rough = {(at, node, way): (loss, ms / 1000) for at, node, way, loss, ms in rough}

    def pass_on(self, at: str, node: str, way: str, then: Callable[[], None]) -> None:
        """Does `then`: now, later, or never."""
        loss, delay = self.rough.get((at, node, way), (0, 0))
        if loss and random.uniform(0, 100) < loss:
            return
        if not delay:
            then()
            return
        self.number += 1  # frames of one way stay in order
        heapq.heappush(self.late, (time.monotonic() + delay, self.number, then))

    def let_go(self) -> float | None:
        """Does what is due; result: the seconds until there is more, if there will be."""
        while self.late and self.late[0][0] <= time.monotonic():
            heapq.heappop(self.late)[2]()
        return max(self.late[0][0] - time.monotonic(), 0) if self.late else None


class Switch:
    """Where one switch sends a frame. A closed port takes nothing in and lets nothing out."""

    def __init__(self, ports: Iterable[str]) -> None:
        self.ports = frozenset(ports)
        self.closed: frozenset[str] = frozenset()
        self.heard_at: dict[tuple[int, bytes], str] = {}
        self.learnt: set[tuple[str, str]] = set()  # (sender, port), also what has changed since

    def close(self, ports: Iterable[str]) -> None:
        """These are closed from now on, all others open. What was learned at them is forgotten."""
        self.closed = frozenset(ports)
        self.heard_at = {a: port for a, port in self.heard_at.items() if port not in self.closed}

    def ways(self, frame: bytes, came_by: str) -> list[str]:
        """The ports by which a frame leaves. Nobody sends from a group's address, so frames to a
        group go everywhere without a rule for them."""
        if came_by in self.closed:
            return []
        receiver, sender = (vlan_of(frame), frame[:6]), (vlan_of(frame), frame[6:12])
        if self.heard_at.get(sender) != came_by:
            self.heard_at[sender] = came_by
            self.learnt.add((sender[1].hex(":"), came_by))
        known = self.heard_at.get(receiver)
        ways = self.ports - self.closed if known is None else {known}
        return sorted(ways - {came_by})


class Pair:
    """Both switches and the trunk between them. `send` brings a frame to a node."""

    def __init__(self, nodes: list[str], send: Callable[[Port, bytes], None]) -> None:
        joined = SWITCHES.values()
        self.switches = {
            name: Switch([*nodes, TRUNK] if name in joined else nodes) for name in CABLES.values()
        }
        self.send = send
        self.swapped: set[str] = set()
        self.pruned: set[tuple[str, int]] = set()
        self.narrow: set[Port] = set()

    def swap(self, nodes: set[str]) -> None:
        """Moved cables make the switches forget where they have heard whom."""
        if nodes != self.swapped:
            for switch in self.switches.values():
                switch.heard_at.clear()
        self.swapped = nodes

    def close(self, ports: Iterable[Port]) -> None:
        chosen = list(ports)
        for name, switch in self.switches.items():
            switch.close(port for at, port in chosen if at == name)

    def learnt(self) -> dict[str, list[tuple[str, str]]]:
        """And forgets it; who is heard where now is learnt anew."""
        told = {name: sorted(switch.learnt) for name, switch in self.switches.items()}
        for switch in self.switches.values():
            switch.learnt.clear()
            switch.heard_at.clear()
        return told

    def drops(self, at: str, port: str, frame: bytes) -> bool:
        is_too_long = len(frame) > NARROW_FRAME_MAX and (at, port) in self.narrow
        return is_too_long or (port, vlan_of(frame)) in self.pruned

    def take(self, at: str, port: str, frame: bytes) -> None:
        if self.drops(at, port, frame):
            return
        for way in self.switches[at].ways(frame, port):
            if self.drops(at, way, frame):
                continue
            if way != TRUNK:
                self.send((at, way), frame)
            else:
                (other,) = set(SWITCHES.values()) - {at}
                self.take(other, TRUNK, frame)


def open_port(folder: FilePath, port: Port) -> socket.socket:
    place = folder / socket_of_port(*port)
    opened = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    opened.bind(str(place))
    opened.setblocking(False)
    return opened


def main(folder: FilePath, nodes: list[str]) -> None:
    legs = {switch: leg for leg, switch in CABLES.items()}
    sockets = {
        (at, node): open_port(folder, (at, node)) for at in CABLES.values() for node in nodes
    }

    def patched(port: Port) -> Port:
        """The port that a socket's cable leads to, and the reverse."""
        at, node = port
        return (CABLES[crossed(legs[at])], node) if node in pair.swapped else port

    def send(port: Port, frame: bytes) -> None:
        port = patched(port)
        # A machine that is off, or does not keep up, misses the frame, as with any switch.
        with contextlib.suppress(OSError):
            sockets[port].sendto(frame, str(folder / socket_of_card(port[1], legs[port[0]])))

    weather = Weather()
    pair = Pair(
        nodes, lambda port, frame: weather.pass_on(*port, "in", lambda: send(port, frame))
    )
    control = socket.socket(socket.AF_UNIX)
    waiting = selectors.DefaultSelector()
    for port, opened in sockets.items():
        waiting.register(opened, selectors.EVENT_READ, port)
    control.bind(str(folder / CONTROL))
    control.listen()
    waiting.register(control, selectors.EVENT_READ)
    while True:
        for ready, _ in waiting.select(weather.let_go()):
            if ready.data is None:
                obey(control, pair, weather)
                continue
            with contextlib.suppress(OSError):
                port = patched(ready.data)
                take = partial(pair.take, *port, ready.fileobj.recv(FRAME_MAX))
                weather.pass_on(*port, "out", take)


def obey(control: socket.socket, pair: Pair, weather: Weather) -> None:
    """Takes one order, and answers when it holds."""
    caller, _ = control.accept()
    with caller, caller.makefile("rw") as line:
        order = json.loads(line.readline())
        if "close" in order:
            pair.close((switch, port) for switch, port in order["close"])
            pair.swap(set(order["swapped"]))
            pair.pruned = {(node, vlan) for node, vlan in order["pruned"]}
            pair.narrow = {(switch, port) for switch, port in order["narrow"]}
            weather.change(order["rough"])
        line.write(json.dumps(pair.learnt() if "learnt" in order else {}) + "\n")


if __name__ == "__main__":
    main(FilePath(sys.argv[1]), sys.argv[2:])
