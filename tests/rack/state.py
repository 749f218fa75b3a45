"""What a rack remembers between two calls of the tool, and what follows from it for each cable.

There is one rack for each copy of the tree. Its folder has a short name, since the path of a Unix
socket may have 107 bytes.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import json
import os
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path as FilePath

from layout import CABLES, SWITCHES, TRUNK, Port, crossed, node_names
from record import Process, as_json, from_json
from shell import LabError

TREE = FilePath(__file__).resolve().parents[2]
NAME = f"inquest-rack-{hashlib.sha256(str(TREE).encode()).hexdigest()[:8]}"
FOLDER = FilePath(tempfile.gettempdir()) / NAME
FILE = FOLDER / "state.json"
NO_RACK = "no rack is up: run './dev rack up'"


@dataclass
class Bmc:
    """Its simulator, as long as it has power, and the UDP port of this machine where it listens."""

    port: int
    process: Process | None = None


@dataclass
class State:
    nodes: int
    programs: str  # the folder of inquestd and inquest
    machines: dict[str, Process | None] = field(default_factory=dict)
    dead: set[str] = field(default_factory=set)  # switches without power
    bmcs: dict[str, Bmc] = field(default_factory=dict)
    unplugged: set[Port] = field(default_factory=set)
    swapped: set[str] = field(default_factory=set)  # nodes with leg-a at sw-b, and leg-b at sw-a
    deaf: set[Port] = field(default_factory=set)  # these drop everything, and keep the carrier
    pruned: set[tuple[str, int]] = field(default_factory=set)  # the node's ports lack the VLAN
    narrow: set[Port] = field(default_factory=set)  # these drop full-size frames
    stuck: set[tuple[str, str]] = field(default_factory=set)  # the node's card sends nothing
    # (switch, node, "in" or "out"): percent that is lost there, and milliseconds of delay
    rough: dict[tuple[str, str, str], tuple[float, float]] = field(default_factory=dict)

    def node_names(self) -> list[str]:
        return node_names(self.nodes)

    def is_on(self, node: str) -> bool:
        machine = self.machines.get(node)
        return machine is not None and machine.alive()

    def is_frozen(self, node: str) -> bool:
        machine = self.machines.get(node)
        return machine is not None and machine.stands_still()

    # -- what follows for the cables

    def switch_of(self, node: str, leg: str) -> str:
        return CABLES[crossed(leg) if node in self.swapped else leg]

    def has_carrier(self, node: str, leg: str) -> bool:
        switch = self.switch_of(node, leg)
        return switch not in self.dead and (switch, node) not in self.unplugged

    def closed_ports(self) -> set[Port]:
        """A switch that is dead takes the trunk with it."""
        dead = {(at, port) for at in self.dead for port in (*self.node_names(), TRUNK)}
        joined = set(SWITCHES.values())
        trunk = {(at, TRUNK) for at in joined} if self.dead & joined else set()
        return dead | trunk | self.unplugged | self.deaf

    def rough_ways(self) -> list[tuple[str, str, str, float, float]]:
        """As the switches are told."""
        return [(*where, *how) for where, how in sorted(self.rough.items())]

    # -- on disk

    def save(self) -> None:
        """Atomically: a crash leaves the old state or the new one."""
        draft = FILE.with_suffix(".new")
        draft.write_text(
            json.dumps(
                {
                    "nodes": self.nodes,
                    "programs": self.programs,
                    "machines": {node: as_json(it) for node, it in self.machines.items()},
                    "bmcs": {n: [it.port, as_json(it.process)] for n, it in self.bmcs.items()},
                    "dead": sorted(self.dead),
                    "unplugged": sorted(self.unplugged),
                    "swapped": sorted(self.swapped),
                    "deaf": sorted(self.deaf),
                    "pruned": sorted(self.pruned),
                    "narrow": sorted(self.narrow),
                    "stuck": sorted(self.stuck),
                    "rough": self.rough_ways(),
                }
            )
        )
        draft.replace(FILE)

    @staticmethod
    def load() -> State:
        try:
            raw = json.loads(FILE.read_text())
        except FileNotFoundError:
            raise LabError(NO_RACK) from None
        return State(
            nodes=raw["nodes"],
            programs=raw["programs"],
            machines={node: from_json(it) for node, it in raw["machines"].items()},
            bmcs={n: Bmc(port, from_json(it)) for n, (port, it) in raw["bmcs"].items()},
            dead=set(raw["dead"]),
            unplugged={(switch, node) for switch, node in raw["unplugged"]},
            swapped=set(raw["swapped"]),
            deaf={(switch, node) for switch, node in raw["deaf"]},
            pruned={(node, vlan) for node, vlan in raw["pruned"]},
            narrow={(switch, node) for switch, node in raw["narrow"]},
            stuck={(node, card) for node, card in raw["stuck"]},
            rough={tuple(where): (loss, delay) for *where, loss, delay in raw["rough"]},
        )


@contextlib.contextmanager
def locked() -> Iterator[None]:
    """One change at a time; the folder itself is the lock, so no lock file is left over."""
    try:
        folder = os.open(FOLDER, os.O_RDONLY | os.O_DIRECTORY)
    except FileNotFoundError:
        raise LabError(NO_RACK) from None
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        yield
    finally:
        os.close(folder)
