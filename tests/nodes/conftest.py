"""The Debian machines as fixtures: `node`, `pair` and `nodes` are fresh and without Inquest;
`cluster` has it, and the tests of a file share one until a test fails."""

from __future__ import annotations

import contextlib
import shutil
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest

import media
import server_room
from clock import Clock
from cluster import Cluster, founded
from debian_node import Node
from debian_release import HOST
from logbook import expect_no_harm
from system_image import STORE, image
from tiers import short_name


@dataclass
class Room:
    disk: Path
    medium: Path
    stack: contextlib.ExitStack = field(default_factory=contextlib.ExitStack)
    folder: Path | None = None
    nodes: list[Node] = field(default_factory=list)
    cluster: Cluster | None = None
    has_failed: bool = False

    def boot(self, request: pytest.FixtureRequest, count: int) -> list[Node]:
        self.clear()
        self.folder = STORE / short_name(request.node)
        slowdown = request.node.get_closest_marker("slowdown")
        clock = Clock(*slowdown.args) if slowdown else Clock()
        machines = server_room.machines(self.folder, self.disk, self.medium, count, clock)
        self.nodes = self.stack.enter_context(machines)
        return self.nodes

    def clear(self) -> None:
        """After a failure the machines' disks and logs stay."""
        self.stack.close()
        if self.folder and not self.has_failed:
            shutil.rmtree(self.folder)
        self.folder, self.nodes, self.cluster, self.has_failed = None, [], None, False

    def note_failure(self) -> None:
        self.has_failed = True
        server_room.save_journals(self.nodes)
        print(f"see {self.folder}")


@pytest.fixture(scope="module")
def room(request: pytest.FixtureRequest) -> Iterator[Room]:
    options = request.config.option
    debian = options.debian or HOST
    # A module's `provide` builds what its tests need, while the network is still there. An
    # appliance or an earlier release takes this machine's Debian.
    provide = getattr(request.module, "provide", None)
    if provide and debian != HOST:
        pytest.skip(f"needs a host with Debian {debian}")
    disk = image(debian, with_ceph=request.path.name.startswith("test_ceph"))
    with tempfile.TemporaryDirectory() as files, tempfile.NamedTemporaryFile() as medium:
        if provide:
            provide(Path(files), options)
        media.pack(Path(files), Path(medium.name), options.bin, debian)
        with server_room.own_network():
            room = Room(disk, Path(medium.name))
            yield room
            room.clear()


@pytest.fixture(autouse=True)
def aftermath(request: pytest.FixtureRequest, room: Room) -> Iterator[None]:
    """A cluster must come through each test unharmed."""
    failures = request.session.testsfailed
    yield
    if request.session.testsfailed > failures:
        room.note_failure()
    elif room.cluster:
        try:
            room.cluster.settle()
            expect_no_harm(room.cluster)
        except BaseException:
            room.note_failure()
            raise


@pytest.fixture
def node(request: pytest.FixtureRequest, room: Room) -> Node:
    return room.boot(request, 1)[0]


@pytest.fixture
def pair(request: pytest.FixtureRequest, room: Room) -> list[Node]:
    return room.boot(request, 2)


@pytest.fixture
def nodes(request: pytest.FixtureRequest, room: Room) -> list[Node]:
    return room.boot(request, 3)


@pytest.fixture
def cluster(request: pytest.FixtureRequest, room: Room) -> Cluster:
    if room.cluster is None or room.has_failed:
        room.cluster = room.stack.enter_context(founded(room.boot(request, 3)))
    return room.cluster
