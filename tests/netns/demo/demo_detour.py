"""A guest writes on while its storage network is dead."""

from __future__ import annotations

import time

import hypervisor
import storage_network
from chores import on_source
from demo_stage import Stage, Step
from guarding import switched_off
from guests import await_boot, hosts, start_guarded
from laboratory import Lab
from write_pauses import WritePauses

WATCHED_SECONDS = 5


def serve_disk(lab: Lab) -> str:
    """By NBD, from the address of n1 on lan-a, which it returns."""
    plan = lab.record().plan
    server = plan.address("n1", plan.path_list()[0])
    options = f"--fork --persistent --shared=0 --cache=none -f raw -x vm1 --bind {server}"
    lab.must("n1", "qemu-nbd", *options.split(), f"{hypervisor.DISKS_INSIDE}/vm1")
    xml = on_source("vm1", "network", "protocol='nbd' name='vm1'")
    xml = xml.replace("name='vm1'/>", f"name='vm1'><host name='{server}' port='10809'/></source>")
    lab.must("n3", "tee", "/etc/libvirt/vm1.xml", text=xml)
    return server


def storage_network_dies(lab: Lab, stage: Stage) -> tuple[str, str]:
    stage.tell(
        "vm1 runs on n3. Its disk is on n1, and is served on lan-a alone, as Ceph would be on "
        "InfiniBand. That switch loses power. The heartbeats show that lan-b works, so each node "
        "routes its peers' addresses on lan-a over lan-b. The open connection goes on."
    )
    server = serve_disk(lab)
    storage_network.set_up(lab)
    start_guarded(lab, "n3", "vm1")
    with WritePauses(lab) as pauses:
        since = time.time()
        lab.cut_switch("sw-a")
        storage_network.await_detours(lab, "lan-a")
        time.sleep(WATCHED_SECONDS)
        pauses.await_writes()
        pause = pauses.longest(since)
    stage.command("n3", "ip", "route", "show", server)
    stage.events(r"^\S+ detour", 2)
    await_boot(lab, "vm1", 1)
    where, off = " ".join(hosts(lab, "vm1")), len(switched_off(lab.name))
    seen = f"vm1 writes on, on {where}, in the same boot; {off} nodes switched off"
    return seen, f"its writes paused for {pause:.1f} s"


DETOUR_STEPS: list[tuple[str, str, Step]] = [
    (
        "the storage network dies, and the guest writes on",
        "vm1 writes on, on n3, in the same boot; 0 nodes switched off",
        storage_network_dies,
    ),
]
