"""Two LUNs over two iSCSI paths each: LIO on n1 serves them, and the hosts run Debian's udevd,
iscsid and multipathd with their default timeouts."""

from __future__ import annotations

import re
import shutil

from check import eventually
from kernel_modules import load_modules
from laboratory import each
from layout import address, ib_address
from lun import IQN, MODULES
from machine import Machine
from rack import Rack
from state import FOLDER

SERVER = "n1"
PORT = 3260
TARGET = f"{IQN}:array"
LUNS = ("0", "1")
BACKING = "/var/lib/luns"
HOST_MODULES = ("dm_multipath", "dm_service_time", "scsi_dh_alua")
SERVE = f"""
mountpoint -q /sys/kernel/config || mount -t configfs configfs /sys/kernel/config
cd /sys/kernel/config/target
group=$PWD/iscsi/{TARGET}/tpgt_1
rm -rf {BACKING}
mkdir -p {BACKING} $group/np/0.0.0.0:{PORT}
for lun in {" ".join(LUNS)}; do
    disk=$PWD/core/fileio_0/lun$lun
    mkdir -p $disk $group/lun/lun_$lun
    truncate -s 16M {BACKING}/$lun
    echo fd_dev_name={BACKING}/$lun,fd_dev_size=16777216 >$disk/control
    echo fedcba987654321$lun >$disk/wwn/vpd_unit_serial
    echo 1 >$disk/enable
    ln -s $disk $group/lun/lun_$lun/disk
done
for one in generate_node_acls=1 cache_dynamic_acls=1 authentication=0 demo_mode_write_protect=0; do
    echo ${{one#*=}} >$group/attrib/${{one%=*}}
done
echo 1 >$group/enable
"""
LOG_IN = f"""
exec </dev/null >>/share/multipath.log 2>&1
mkdir -p /etc/iscsi /run/lock
cp /share/iscsid.conf /etc/iscsi/
echo InitiatorName={IQN}:$(hostname) >/etc/iscsi/initiatorname.iscsi
/lib/systemd/systemd-udevd --daemon
iscsid
for portal in {address(SERVER)} {ib_address(SERVER)}; do
    iscsiadm -m node -T {TARGET} -p $portal -o new
    iscsiadm -m node -T {TARGET} -p $portal --login
done
udevadm settle
setsid multipathd -d &
"""
CONFIGURATION = """
defaults {{
    find_multipaths no
}}
blacklist {{
    devnode "^vd"
}}
overrides {{
    no_path_retry {}
}}
"""


def attach(rack: Rack, hosts: list[str]) -> list[str]:
    """Returns the device of each LUN's map. I/O fails when a map has no path."""

    def log_in(node: str) -> None:
        shutil.copy("/etc/iscsi/iscsid.conf", Machine(FOLDER, node).share)
        write_configuration(rack, node, "fail")
        rack.must(node, "sh", "-ec", LOG_IN, timeout=300)
        await_paths(rack, node, 2)

    load_modules(rack, [SERVER], (*MODULES, "target_core_file"))
    load_modules(rack, hosts, (*MODULES, *HOST_MODULES))
    rack.must(SERVER, "sh", "-ec", SERVE)
    each(hosts, log_in)
    rack.must(hosts[0], "udevadm", "settle")
    names = rack.must(hosts[0], "multipathd", "show", "maps", "raw", "format", "%n").out.split()
    return [f"/dev/mapper/{name}" for name in sorted(names)]


def write_configuration(rack: Rack, node: str, no_path_retry: str) -> None:
    text = CONFIGURATION.format(no_path_retry)
    rack.must(node, "sh", "-ec", "cat >/etc/multipath.conf", text=text)


def queue_without_paths(rack: Rack, node: str) -> None:
    """From now on I/O waits for a path, for ever."""

    def queueing() -> int:
        return rack.must(node, "dmsetup", "table").out.count("queue_if_no_path")

    write_configuration(rack, node, "queue")
    rack.must(node, "multipathd", "reconfigure")
    eventually(lambda: queueing() == len(LUNS), f"the maps of {node} queue", 180, pause=1)


def await_paths(rack: Rack, node: str, count: int) -> None:
    """Until the kernel has this many active paths in each map."""

    def maps() -> list[str]:
        return rack.must(node, "dmsetup", "status", "--target", "multipath").out.splitlines()

    def have_them() -> bool:
        paths = [re.findall(r" \d+:\d+ ([AF]) ", line) for line in maps()]
        return [(len(one), one.count("A")) for one in paths] == [(2, count)] * len(LUNS)

    eventually(have_them, f"each map of {node} has {count} active paths", 180, maps, pause=1)


def paths_of(node: str) -> list[str]:
    """The addresses from which a host reaches the server."""
    return [address(node), ib_address(node)]
