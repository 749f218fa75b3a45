"""Types sections of the manual on the machines."""

from __future__ import annotations

import manual
from check import expect
from cluster import Cluster
from installing import type_in

TRACES = (
    r"find / /run -xdev \( -path /root -o -path /var/backups -o -path /run/systemd \) -prune -o "
    r"-iname '*inquest*' -print; pgrep -l inquest; systemctl list-units -q --state=loaded 'inq*'"
)


def follow(cluster: Cluster, place: str) -> str:
    commands = manual.commands(place)
    expect(commands, f"{place} has commands")
    return "".join(type_in(cluster.named(one.node), one.text) for one in commands)


def remove(cluster: Cluster) -> None:
    """The end of test_last_release.py, where files of the older installation could be left."""
    n3 = cluster.nodes[2]
    cluster.move("vm2", n3)
    print(follow(cluster, "docs/chores.md#uninstall"), flush=True)
    expect(not n3.run(TRACES)[1], f"nothing is left: {n3.run(TRACES)[1]}")
    expect(not n3.must("virsh list --all --name").strip(), "the guarded VMs are undefined")
    n3.must("grep -q virtio-vm2 /var/backups/inquest/vm2.*/domain.xml")
    expect(not n3.is_reset_within(45), "the watchdog is off")
