"""A bond on two switches and an RDMA path, with a real guest. The active leg of its owner fails in
each way. Nobody is fenced, the guest runs on, `health` names the part, and a live move works."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import daemons
import founding
import real_guests
from check import eventually, expect
from chores import on_source
from evidence import boot, expect_nobody_condemned
from kernel_modules import load_modules
from layout import BOND, LEGS, SHARED_DISK, address
from leg_faults import FAULTS, PROOF_SECONDS, active_card, await_all_paths, await_item
from rack import Rack
from real_guests import PATIENCE
from service_cluster import OBSERVER, Scene, await_running, powered_off_afterwards, start_hosts
from service_lab import CARD
from stage import on
from tickers import Disk

HOSTS = ["n2", "n3"]
RECOVERY = 'on_storage_loss = "recover"\non_network_loss = "recover"\nmend_bonds = true'
BRIDGE = f"""
address flush dev {BOND}
link add br0 up type bridge
link set {BOND} master br0
address add {{}}/24 dev br0
"""


class Cluster:
    """vm1 changes hosts in each scene."""

    def __init__(self, rack: Rack) -> None:
        self.rack = rack
        self.nodes = rack.state().node_names()
        self.owner, self.other = HOSTS
        load_modules(rack, HOSTS, ("bridge", "tun"))
        for node in HOSTS:
            rack.must(node, "ip", "-batch", "-", text=BRIDGE.format(address(node)))
        founding.found(rack, {}, founding.over_bond_and_ib, founding.SETUP_TIMING)
        start_hosts(rack, HOSTS, RECOVERY)
        self.disk = Disk(rack, SHARED_DISK)
        self.disk.install()
        xml = on_source("vm1", "block", f"dev='{SHARED_DISK}'")
        xml = xml.replace("</devices>", f"{CARD}</devices>")
        real_guests.start_defined(rack, self.owner, "vm1", xml)
        self.disk.expect_running(1)

    def scene(self, title: str, leg: str = "leg-a") -> Scene:
        """Heals the rack, and puts all bonds on this leg."""
        self.rack.heal()
        for node in self.nodes:
            daemons.use_leg(self.rack, node, leg)
        await_all_paths(self.rack)
        time.sleep(PROOF_SECONDS)
        scene = Scene(self.rack, title)
        scene.begin()
        return scene

    def await_spare(self) -> None:
        eventually(lambda: active_card(self.rack, self.owner) == "eth1", "the owner changes legs")

    def port(self, leg: str = "leg-a") -> str:
        return f"port {LEGS[leg]} of {self.owner}"

    def expect_no_cost(self, scene: Scene, code: str, part: str) -> None:
        await_item(self.rack, OBSERVER, code, part, PATIENCE / 2)
        named = scene.seconds()
        scene.expect_nothing_moved({"vm1": self.disk}, self.owner, 1)
        move = f"inquest vm move vm1 {self.other} --live --timeout 8m"
        self.rack.must(OBSERVER, *move.split(), timeout=PATIENCE)
        self.owner, self.other = self.other, self.owner
        await_running(self.rack, self.owner, "vm1")
        self.disk.expect_running(1)
        scene.report(f"named after {named:.0f} s, and moved live after {scene.seconds():.0f} s")


@contextlib.contextmanager
def flapping(rack: Rack, node: str, leg: str) -> Iterator[None]:
    ended = threading.Event()

    def flap() -> None:
        while not ended.is_set():
            rack.flap(node, leg, times=1)

    with ThreadPoolExecutor() as pool:
        running = pool.submit(flap)
        try:
            yield
        finally:
            ended.set()
            running.result()


@on(daemons.make_bare)
def test_a_leg_fails_in_each_way(rack: Rack) -> None:
    with powered_off_afterwards(rack):
        cluster = Cluster(rack)
        boots = [boot(rack, node) for node in cluster.nodes]
        scene = cluster.scene("a dead switch")
        rack.cut("sw-a")
        cluster.expect_no_cost(scene, "path-down", "(sw-a)")
        for name, fault in FAULTS.items():
            scene = cluster.scene(name)
            fault(rack, cluster.owner, "leg-a")
            cluster.await_spare()
            code = "path-mtu" if name == "small MTU" else "path-down"
            cluster.expect_no_cost(scene, code, cluster.port())
        # These two warnings outlast their faults, so they come last and on different legs.
        scene = cluster.scene("flapping", "leg-b")
        with flapping(rack, cluster.owner, "leg-b"):
            cluster.expect_no_cost(scene, "path-flapping", cluster.port("leg-b"))
        scene = cluster.scene("20 % loss")
        rack.roughen(cluster.owner, "leg-a", 20)
        cluster.expect_no_cost(scene, "path-unreliable", cluster.port())
        expect_nobody_condemned(rack, OBSERVER)
        expect(boots == [boot(rack, node) for node in cluster.nodes], "no host was reset")
