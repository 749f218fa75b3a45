"""A lab of Proxmox VE whose nodes n2 and n3 are machines, with a kernel of their own.

Each machine runs inside its node of the lab and takes over its addresses, so the lab's power cuts
and cable faults reach it. What needs no kernel stays beside it at full speed, under another
address: /etc/pve with corosync, and a metadata server of CephFS.
"""

from __future__ import annotations

import shlex
import shutil
import signal
from pathlib import Path

import boot_image
import ceph_fencing
import ceph_lab
import guarding
import hypervisor
import power
import proxmox
import ticker
import wires
from check import ask, eventually, status
from clock import Clock
from founding import WATCHDOG_TOML
from laboratory import Lab, Output, each
from layout import LEGS
from machine import SHARED_FILE, Machine, shared_folder
from plan import SLOW_TIMING, Plan, number
from record import Process, Record
from shell import run

HOSTS = ["n2", "n3"]
PATIENCE = 900
CLOCK = Clock(slowdown=3)
# The clock of n1 is not slowed down, so it hears a heartbeat every three seconds.
TIMING = SLOW_TIMING | {"path_limit": "8s", "condemn_after": "20s"}
STORE_KEY = "umask 077; cd /etc/inquest; mkdir -p fence; cat >fence/ceph"
CEPHFS = "/mnt/pve/cephfs"
MODULES = ("rbd", "ceph", "ctr", "ghash_generic", "gcm")
# 9p sets the mode of each new file, which /etc/pve refuses. It also walks each path many times, so
# this caches names for a second, as FUSE does for the real pmxcfs.
EXPORT = "bindfs --multithreaded --chmod-ignore --chown-ignore -o direct_io /etc/pve /run/pve"
SERVICES = """
share() {{ mkdir -p $2; /busybox mount -t 9p -o trans=virtio,version=9p2000.L,$3 $1 $2; }}
share lab /run/lab msize=262144,ro,cache=loose
share pve /etc/pve cache=none
share log /var/log cache=none
for one in {modules}; do /busybox insmod /share/$one 2>/dev/null; done
mount -t cgroup2 cgroup2 /sys/fs/cgroup
cp -a /share/etc/. /etc
ln -s /run/lab/bin/* /opt/inquest
mkdir -p /etc/systemd/system /var/lib/vz /var/lib/inquest /run/inquest /run/ceph
mkdir -p /run/qemu-server /run/lxc /run/lock/qemu-server /run/lock/lxc
touch /run/own-kernel
until [ -e /etc/inquest/joined ]; do sleep 1; done
for one in qmeventd inquest-fenced inquest-guardd inquestd; do
    setsid $one </dev/null >>/var/log/$one.log 2>&1 &
done
# As pvestatd, it tries until Ceph lets the node in.
mkdir -p {cephfs}
until /busybox mount -t ceph {monitor}:/ {cephfs} -o name=admin,secret={key}; do sleep 5; done
"""


def side_address(plan: Plan, node: str) -> str:
    return str(plan.network(plan.path_list()[0])[10 + number(node)])


class Host(Machine):
    def __init__(self, record: Record, node: str) -> None:
        super().__init__(ticker.shared_folder(record.name) / "machines", node)
        self.lab, self.plan = record.name, record.plan
        self.paths = dict(zip(LEGS, record.plan.path_list()))

    def card(self, leg: str) -> list[str]:
        if not (path := self.paths.get(leg)):
            return []
        return f"""-netdev tap,id={leg},ifname=tap{path.index},script=no,downscript=no
            -device virtio-net-pci,netdev={leg},mac={self.plan.mac(self.node, path)},romfile=
        """.split()

    def take_cables(self, anchor: Process) -> None:
        inside, outside = ["link set lo up"], []
        for path in self.paths.values():
            card, tap, bridge = path.interface, f"tap{path.index}", f"br{path.index}"
            size = self.plan.network(path).prefixlen
            inside += [f"link set {card} up"]
            inside += [f"address add {self.plan.address(self.node, path)}/{size} dev {card}"]
            other_mac = self.plan.mac(self.node, path).replace("02:", "06:", 1)
            outside += [f"address flush dev {card}", f"link add {bridge} up type bridge"]
            outside += [f"link set {card} address {other_mac} master {bridge}"]
            outside += [f"tuntap add {tap} mode tap", f"link set {tap} up master {bridge}"]
        outside += [f"address add {side_address(self.plan, self.node)}/{size} dev br0"]
        wires.ip_batch(anchor, outside)
        (self.share / "network").write_text("\n".join(inside) + "\n")

    def install(self) -> None:
        self.share.mkdir(parents=True)
        run(["truncate", "-s", "1G", str(self.disk), str(self.folder / SHARED_FILE)])
        run(["mkfs.ext4", "-q", str(self.disk)])
        (self.folder / "first-files").write_bytes(boot_image.first_files(boot_image.kernel()))
        modules = boot_image.load_order(boot_image.kernel(), MODULES)
        for file in modules:
            shutil.copy(file, self.share)
        names = " ".join(file.name for file in modules)
        monitor, key = ceph_lab.switch_address(self.plan), ceph_lab.key_of(self.lab, "client.admin")
        services = SERVICES.format(modules=names, cephfs=CEPHFS, monitor=monitor, key=key)
        (self.share / "services").write_text(services)

    def boot(self, record: Record) -> None:
        for program in ("qmeventd", "inquest-fenced", "inquest-guardd"):
            hypervisor.send(record, self.node, program, signal.SIGKILL)
        settings = f"cd /; cp -a --parents etc/ceph etc/perl/PVE etc/swtpm* {self.share}"
        Lab(self.lab).must(self.node, "sh", "-ec", f"{settings}; mkdir /run/pve; {EXPORT}")
        kernel = Path(power.TREE_INSIDE, boot_image.kernel().relative_to(power.TOOLS.parents[1]))
        slowed = CLOCK.qemu_environment()
        words = [
            *("env", "-C", str(self.folder), "NO_FAKE_STAT=1"),
            *(f"{name}={slowed[name]}" for name in ("LD_PRELOAD", "FAKETIME")),
            *self.command_line(kernel / "vmlinux", self.folder / "first-files", power.BIN_INSIDE),
            *("-m", "2G"),
            *shared_folder("lab", "/run/lab", "readonly=on"),
            *shared_folder("pve", "/run/pve", "readonly=off"),
            *shared_folder("log", "/var/log", "readonly=off"),
        ]
        power.launch(record, self.node, shlex.join(words), str(self.console))
        init = record.nodes[self.node].init
        assert init
        self.await_boot(init)
        ready = "until [ -e /run/own-kernel ]; do sleep 1; done"
        self.run(["sh", "-c", ready], PATIENCE)


class LabWithHosts(Lab):
    """Its commands for n2 and n3 run in their machines."""

    def run(self, node: str, *argv: str, timeout: float = 60, text: str = "") -> Output:
        if node not in HOSTS:
            return super().run(node, *argv, timeout=timeout, text=text)
        return Host(self.record(), node).run(list(argv), max(timeout, PATIENCE), text)

    def start(self, node: str) -> None:
        super().start(node)
        Host(self.record(), node).boot(self.record())

    def build_hosts(self) -> None:
        record = self.record()
        corosync = proxmox.store(self.name) / "corosync.conf"
        for node in HOSTS:
            host, anchor = Host(record, node), record.nodes[node].anchor
            assert anchor
            host.install()
            host.take_cables(anchor)
            first = f" {record.plan.address(node, record.plan.path_list()[0])}\n"
            both = f"{first}    ring1_addr: {side_address(record.plan, node)}\n"
            corosync.write_text(corosync.read_text().replace(first, both))
        each(HOSTS, lambda node: Host(record, node).boot(record))

    def found_cluster(self) -> None:
        """It is armed. n1 stays its coordinator, and fences through Ceph."""
        plan, key = self.record().plan, ceph_fencing.make_key(self)
        self.make_cluster(["n1"])
        self.set_timing(TIMING)
        guarding.name_watchdog(self.record(), "n1")
        self.stop_daemon("n1")
        super().start("n1")
        for node in plan.node_names():
            self.must(node, "sh", "-ec", STORE_KEY, text=f"key={key}\n")

        def join(node: str) -> None:
            with self._inviting:
                token = self.must("n1", "inquest", "invite", node, *plan.placed(node)).out
            self.must(node, "inquest", "join", "--no-start", "-", text=token)
            start = "cd /etc/inquest; cat >>node.toml; touch joined; sync"
            self.must(node, "sh", "-ec", start, text=WATCHDOG_TOML)

        each(HOSTS, join)
        eventually(lambda: status(self, "n1")["voters"] == plan.nodes, "the hosts join", PATIENCE)
        self.write("n1", "wanted.toml", self.fenced_by_ceph())
        for words in ("config push /etc/inquest/wanted.toml", "arm --anyway"):
            self.must("n1", "inquest", *words.split(), "--timeout", "170s")
        self.await_ready()

    def fenced_by_ceph(self) -> str:
        """An emulated machine may need longer to load librados than the agent waits by default."""
        plan = self.record().plan
        own = {node: ",".join(ceph_fencing.addresses(self, node)) for node in HOSTS}
        plugs = (f'{node} = "{own[node]},{side_address(plan, node)}"' for node in HOSTS)
        monitor = ceph_lab.switch_address(plan)
        device = ceph_fencing.DEVICE.format(monitors=monitor, plugs=", ".join(plugs))
        device = device.replace('"30s"', '"5m"\nrun_by = ["n1"]')
        device = device.replace("{mon_host", "{timeout = 120, mon_host")
        agreed = guarding.agreed_toml(self.must("n1", "inquest", "config", "show").out, "ceph")
        agreed = agreed.replace('on_storage_loss = "report"', 'on_storage_loss = "recover"')
        agreed = agreed.replace('storage_timeout = "1m"', 'storage_timeout = "30s"')
        return agreed.replace('["ceph"]', '["self"]', 1) + device

    def await_ready(self) -> None:
        def troubles() -> list[str]:
            rooms = ask(self, "n1", "capacity")["rooms"]
            return [f"{one['node']}: {one['trouble']}" for one in rooms if not one["ready"]]

        eventually(lambda: not troubles(), "all nodes take VMs", PATIENCE, troubles, pause=2)
