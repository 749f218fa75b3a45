"""A LUN with persistent reservations for all machines of a rack: the kernel's LIO on n1 serves it
by iSCSI, from memory."""

from __future__ import annotations

from check import eventually
from kernel_modules import load_modules
from laboratory import each
from layout import address
from rack import Rack

MODULES = ("configfs", "crct10dif_generic", "crc64_rocksoft_generic", "sd_mod", "iscsi_tcp",
           "iscsi_target_mod")
IQN = "iqn.2026-01.org.example"
SERVE = f"""
mountpoint -q /sys/kernel/config || mount -t configfs configfs /sys/kernel/config
cd /sys/kernel/config/target
disk=$PWD/core/rd_mcp_0/lun group=$PWD/iscsi/{IQN}:san/tpgt_1
[ ! -e $disk ] || exit 0
mkdir -p $disk $group/np/0.0.0.0:3260 $group/lun/lun_0
echo rd_pages=256 >$disk/control
echo 0123456789abcdef >$disk/wwn/vpd_unit_serial
echo 1 >$disk/enable
ln -s $disk $group/lun/lun_0/disk
for one in generate_node_acls=1 cache_dynamic_acls=1 authentication=0 demo_mode_write_protect=0; do
    echo ${{one#*=}} >$group/attrib/${{one%=*}}
done
echo 1 >$group/enable
"""


def attach(rack: Rack) -> str:
    """Returns the name that udev would give it."""
    nodes = rack.state().node_names()

    def log_in(node: str) -> None:
        login = f"iscsistart -i {IQN}:{node} -t {IQN}:san -g 1 -a {address('n1')}"
        rack.must(node, "sh", "-ec", f"[ -e /dev/sda ] || {login}")
        eventually(lambda: rack.run(node, "test", "-b", "/dev/sda").code == 0, "it has the LUN")

    load_modules(rack, nodes, MODULES)
    rack.must("n1", "sh", "-ec", SERVE)
    each(nodes, log_in)
    wwid = rack.must("n1", "cat", "/sys/block/sda/device/wwid").out.strip()
    name = f"/dev/disk/by-id/wwn-0x{wwid.removeprefix('naa.')}"
    for node in nodes:
        rack.must(node, "sh", "-ec", f"mkdir -p /dev/disk/by-id; ln -sf /dev/sda {name}")
    return name
