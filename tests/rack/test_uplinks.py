"""The guests' bridge is on a VLAN interface on the bond. The cluster and its migrations have a
network of their own. One test runs all scenes, and prints the times that it has measured."""

from __future__ import annotations

import json
import time

import founding
import real_guests
from check import eventually, expect
from chores import on_source
from kernel_modules import load_modules
from laboratory import each
from layout import BOND, BOND_PATH, CABLES, IB, LEGS, SHARED_DISK, address, ib_address
from rack import Rack
from real_guests import PATIENCE
from service_cluster import Scene, await_running, powered_off_afterwards, start_hosts
from service_lab import CARD
from stage import on
from tickers import Disk

VLAN = 20
BRIDGE = f"""
link add link {BOND} name {BOND}.{VLAN} type vlan id {VLAN}
link add br0 up type bridge
link set {BOND}.{VLAN} master br0 up
"""
RECOVERY = 'on_network_loss = "migrate"\nprobe_vlans = true'
QUIET = 20  # longer than a lost carrier (5 s) or silent probes (9 s) take to be reported


def paths(node: str) -> founding.Paths:
    return {f"own={ib_address(node)}": CABLES[IB], f"{BOND_PATH}={address(node)}": "switches"}


def begin(rack: Rack) -> None:
    founding.found(rack, {}, paths, founding.SETUP_TIMING)


def start_on_bridge(rack: Rack) -> Disk:
    nodes = rack.state().node_names()
    load_modules(rack, nodes, ("8021q", "bridge", "tun"))
    each(nodes, lambda node: rack.must(node, "ip", "-batch", "-", text=BRIDGE))
    start_hosts(rack, nodes, RECOVERY)
    disk = Disk(rack, SHARED_DISK)
    disk.install()
    xml = on_source("vm1", "block", f"dev='{SHARED_DISK}'")
    xml = xml.replace("</devices>", f"{CARD}</devices>")
    real_guests.start_defined(rack, "n3", "vm1", xml, "--nodes", "n2,n3")
    disk.expect_running(1)
    return disk


def unplug_bond(rack: Rack, node: str) -> None:
    for leg in LEGS:
        rack.unplug(node, leg)


def expect_live_move(scene: Scene, disk: Disk, target: str, cause: str) -> None:
    await_running(scene.rack, target, "vm1")
    disk.expect_running(1)
    alerts = scene.alerts("no-uplink")
    expect(alerts and all(cause in one for one in alerts), f"the alert says {cause!r}: {alerts}")
    scene.report(
        f"the move is ordered after {scene.seconds_until('is to move'):.0f} s, "
        f"and done after {scene.seconds_until('vm1 belongs to'):.0f} s"
    )


def lose_one_leg(rack: Rack, disk: Disk) -> None:
    scene = Scene(rack, "one leg")
    rack.unplug("n3", "leg-a")
    time.sleep(QUIET)
    scene.expect_nothing_moved({"vm1": disk}, "n3", 1)
    expect(not scene.alerts("no-uplink"), f"no alert: {scene.alerts('no-uplink')}")


def lose_both_legs(rack: Rack, disk: Disk) -> None:
    scene = Scene(rack, "both legs")
    unplug_bond(rack, "n3")
    scene.begin()
    expect_live_move(scene, disk, "n2", BOND)
    rack.heal()


def lose_both_switches(rack: Rack, disk: Disk) -> None:
    scene = Scene(rack, "both switches")
    for leg in LEGS:
        rack.cut(CABLES[leg])
    scene.await_alert("no-uplink")
    time.sleep(QUIET)
    alerts = scene.alerts("no-uplink")
    expect(len(alerts) == 1 and "no other node has" in alerts[0], f"one alert: {alerts}")
    rack.heal()
    scene.expect_nothing_moved({"vm1": disk}, "n2", 1)


def lose_vlan(rack: Rack, disk: Disk) -> None:
    def doctor() -> str:
        checks = json.loads(rack.run("n1", "inquest", "doctor", "--json").out)["checks"]
        return "; ".join(check["what"] for check in checks)

    eventually(lambda: "no uplink" not in doctor(), "all have the VLAN", PATIENCE, doctor, pause=2)
    scene = Scene(rack, "VLAN missing on the ports")
    rack.prune("n2", VLAN)
    scene.begin()
    expect_live_move(scene, disk, "n3", "probes do not arrive")
    said = doctor()
    expect(said.count("has no uplink") == 1 and "n2 has no uplink" in said, f"doctor warns: {said}")


@on(begin)
def test_a_vlan_on_a_bond_fails(rack):
    with powered_off_afterwards(rack):
        disk = start_on_bridge(rack)
        lose_one_leg(rack, disk)
        lose_both_legs(rack, disk)
        lose_both_switches(rack, disk)
        lose_vlan(rack, disk)
