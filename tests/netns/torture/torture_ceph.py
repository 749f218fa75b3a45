"""The Ceph in the nodes of a torture: its set-up, a node's loss of it, and its repair."""

from __future__ import annotations

import ceph_fencing
import ceph_lab
import ceph_line
import hypervisor
import power
import proxmox
import storage_network
import wires
from check import expect
from lab_steps.setup import scripted
from laboratory import Lab
from service_lab import on_switch
from shell import run

PORTS = "{ 3300, 6789, 6800-7568 }"
CUT = "add table inet ceph\n" + "".join(
    f"""add chain inet ceph {hook} {{ type filter hook {hook} priority 0; }}
    add rule inet ceph {hook} {card} != lo tcp sport {PORTS} drop
    add rule inet ceph {hook} {card} != lo tcp dport {PORTS} drop
    """
    for hook, card in (("input", "iifname"), ("output", "oifname"))
)
MENDED = "add table inet ceph; delete table inet ceph"
#: Ceph waits ever longer for an OSD that fails every few minutes, and then the OSD gives up.
FORGETFUL = {"mon_osd_adjust_heartbeat_grace": "false", "osd_max_markdown_count": "1000"}
#: The lab's cluster has been armed, so setup turns on only what a file names.
PROPOSED = "".join(f"{key} = true\n" for key in (
    "ceph", "trust_watchdog", "mend_bonds", "recover_storage", "recover_network", "power_on",
    "migrate_over_rdma", "long_lease", "live_migration", "guard_by_tag", "proxmox_page",
    "detours", "detour_storage",
))


def set_up(lab: Lab) -> None:
    """Accepts what `inquest setup` proposes, except netconsole: the nodes share one kernel."""
    for name, value in FORGETFUL.items():
        ceph_line.command(lab.name, "config set", who="global", name=name, value=value)
    storage_network.filter_as_proxmox(lab)
    for node in lab.record().plan.node_names():
        done = scripted(lab, node, PROPOSED)
        expect(done.code == 0, f"setup succeeds: {done}")
    # The wizard adds `self` when it sets a BMC up, but the lab brings its power strip along.
    shown = lab.must("n1", "inquest", "config", "show").out
    expect(storage_network.DETOURS in shown, f"setup has turned detours on: {shown}")
    lab.write("n1", "wanted.toml", shown.replace('"strip", "ceph"]', '"strip", "ceph", "self"]'))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
    ceph_fencing.await_ready(lab)
    give_line_own_cables(lab)


def give_line_own_cables(lab: Lab) -> None:
    """Ceph outlives its switch, so the observer's line to it must do that too."""
    record = lab.record()
    own = ceph_lab.switch_address(record.plan)
    for node, address in ceph_lab.monitors(record.plan).items():
        anchor = record.nodes[node].anchor
        assert anchor
        on_switch(lab, f"link add line-{node} up type veth peer name line netns {anchor.pid}")
        wires.ip_batch(anchor, ["link set line up", f"route add {own} dev line src {address}"])
        on_switch(lab, f"route add {address} dev line-{node} src {own}")


def take_off_pool(lab: Lab, guest: str) -> None:
    """Gives a guest that has not run yet its device back."""
    file = proxmox.file_of(lab.name, guest)
    file.write_text(file.read_text().replace("pool:", "san:"))
    (ceph_line.folder(lab.name) / f"{guest}.object").unlink()


def set_rules(lab: Lab, node: str, rules: str) -> None:
    """They outlast a power cut, as a dead port of the storage network does."""
    anchor = lab.record().nodes[node].anchor
    assert anchor
    run([*wires.inside(anchor), "nft", "-f", "-"], f"{rules}\n")


def blocked_nodes(lab: Lab) -> set[str]:
    """Waits while the monitors have no quorum."""
    blocked, nodes = ceph_fencing.blocked(lab), lab.record().plan.node_names()
    return {node for node in nodes if ceph_fencing.addresses(lab, node)[0] in blocked}


def start_missing_daemons(lab: Lab, node: str) -> None:
    """As systemd would: a daemon ends itself after it has stood still for long."""
    record = lab.record()
    for kind, name in (("mon", node), *(("osd", str(osd)) for osd in ceph_lab.osds(node))):
        lines = map(hypervisor.words, power.program_ids(record, node, f"ceph-{kind}"))
        if not any(f"-i\0{name}\0" in line for line in lines):
            ceph_lab.launch(record, node, kind, name)


def is_whole(lab: Lab) -> bool:
    quorum = ceph_line.command(lab.name, "quorum_status")["quorum"]
    are_up = all(osd["up"] for osd in ceph_line.command(lab.name, "osd dump")["osds"])
    return are_up and len(quorum) == lab.record().plan.nodes and not blocked_nodes(lab)
