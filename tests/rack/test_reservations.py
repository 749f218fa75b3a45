"""Storage fencing by the real fence_scsi."""

from __future__ import annotations

from typing import Any

import daemons
import founding
import lun
import real_guests
from check import ask, eventually, expect, stays
from laboratory import each
from layout import SHARED_DISK
from rack import Rack
from real_guests import PATIENCE
from stage import on

DEVICE = """
[[fence.device]]
name = "disks-{node}"
agent = "fence_scsi"
proves = "storage"
timeout = "2m"
options = {{devices = "{disk}", key = "{key}"}}
plugs = {{{node} = "{node}"}}
"""


def with_reservations(shown: str, disk: str) -> str:
    head, *members = shown.split("\n[[node]]\n")
    for key in range(1, len(members) + 1):
        head += DEVICE.format(node=f"n{key}", disk=disk, key=key)
        members[key - 1] = members[key - 1].replace('"self"', f'"disks-n{key}"')
    return "\n[[node]]\n".join([head, *members])


def can_write(rack: Rack, node: str, disk: str) -> bool:
    write = ("dd", "if=/dev/zero", f"of={disk}", "bs=4096", "count=1", "oflag=direct")
    return rack.run(node, *write).code == 0


@on(founding.begin)
def test_a_reservation_frees_the_vms_of_its_lun_and_no_others(rack):
    def vm(name: str) -> Any:
        return next(one for one in ask(rack, "n2", "vm", "list")["vms"] if one["name"] == name)

    def ready() -> set[str]:
        return {one["node"] for one in ask(rack, "n1", "capacity")["rooms"] if one["ready"]}

    disk = lun.attach(rack)
    founding.agree_on(rack, "n1", lambda shown: with_reservations(shown, disk))
    each(["n2", "n3"], lambda node: real_guests.start_hypervisor(rack, node))
    eventually(lambda: ready() == {"n2", "n3"}, "both have registered their keys", PATIENCE,
               lambda: ask(rack, "n1", "capacity"))
    real_guests.start_guarded(rack, "n3", "vm1", disk)
    real_guests.start_guarded(rack, "n3", "vm2", SHARED_DISK)
    storage = f"wwn:{disk.rpartition('-')[2]}"
    eventually(lambda: vm("vm1")["storages"] == [storage], f"it lies on {storage}", PATIENCE,
               lambda: vm("vm1"))
    expect(can_write(rack, "n3", disk), "n3 writes the LUN")

    rack.must("n3", "mv", "/share/services", "/share/later")
    rack.power_off("n3")
    eventually(lambda: vm("vm1")["owner"] == "n2", "the VM on the LUN is freed", PATIENCE,
               lambda: rack.run("n1", "inquest", "explain", "n3").out)
    keys = rack.must("n1", "sg_persist", "--read-keys", disk).out.split()
    expect("0x2" in keys and "0x3" not in keys, f"the key of n3 is gone: {keys}")
    eventually(lambda: real_guests.runs_on(rack, "vm1") == "n2", "it runs there", PATIENCE)
    stays(rack, 5, lambda: vm("vm2")["owner"] != "n3", "the VM on another disk waits")

    rack.power_on("n3")
    lun.attach(rack)
    expect(can_write(rack, "n2", disk) and not can_write(rack, "n3", disk), "n3 is locked out")
    rack.must("n3", "mv", "/share/later", "/share/services")
    daemons.start(rack, "n3")
    eventually(lambda: can_write(rack, "n3", disk), "its new boot unfences it", PATIENCE)
