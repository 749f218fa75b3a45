"""A small real Ceph for a lab, on lan-a, with an RBD image for each guest.

The layout `apart` is one monitor and one OSD in memory, at the switch: a node that is cut off from
the others still reaches it. The layout `nodes` is a monitor and two OSDs in each node, with three
copies, which lose their power with it. There is no manager. Ceph's timers are its defaults, but
`apart` commits faster.
"""

from __future__ import annotations

import base64
import os
import re
import shutil
import struct
import subprocess
import uuid
from concurrent.futures import ThreadPoolExecutor

import cage
import ceph_line
import hypervisor
import power
import proxmox
import ticker
import wires
from ceph_line import POOL, folder
from plan import Plan, number
from record import Record
from shell import LabError, need, run

AGENTS = f"{power.TREE_INSIDE}/fence/ceph"
SECRET = "00000000-0000-4000-a000-000000000001"
SWITCH = "switch"
FAST_COMMITS = "paxos propose interval = 0.05"
CONF = """\
[global]
fsid = {fsid}
mon host = {monitors}
public network = {network}
keyring = {place}/$name.keyring
mon data = {place}/$name
osd data = {place}/$name
run dir = {place}
log file = ""
mon cluster log file = ""
osd objectstore = {store}
bluestore block size = 2147483648
osd pool default size = {copies}
osd pool default pg autoscale mode = off
osd crush chooseleaf type = {failure_domain}
mon allow pool size one = true
mon warn on pool no redundancy = false
mon data avail warn = 1
mon data avail crit = 1
mon mgr mkfs grace = 86400
auth allow insecure global id reclaim = false
{timers}
[client]
admin socket = ""
"""
CAPS = {
    "client.admin": {"mon": "allow *", "osd": "allow *"},
    "client.libvirt": {"mon": "profile rbd", "osd": f"profile rbd pool={POOL}"},
    "mon.": {"mon": "allow *"},
}
SECRET_XML = f"""<secret ephemeral='no' private='no'><uuid>{SECRET}</uuid>
<usage type='ceph'><name>client.libvirt</name></usage></secret>
"""
AUTH = f"<auth username='libvirt'><secret type='ceph' uuid='{SECRET}'/></auth>"


def switch_address(plan: Plan) -> str:
    return str(plan.network(plan.path_list()[0])[-2])


def monitors(plan: Plan) -> dict[str, str]:
    """The address of each place that has a monitor and OSDs."""
    if plan.ceph == "apart":
        return {SWITCH: switch_address(plan)}
    return {node: plan.address(node, plan.path_list()[0]) for node in plan.node_names()}


def osds(place: str) -> list[int]:
    return [0] if place == SWITCH else [2 * number(place) - 2, 2 * number(place) - 1]


def key_of(lab: str, entity: str) -> str:
    return (folder(lab) / f"{entity}.keyring").read_text().split()[3]


def make_key(lab: str, entity: str) -> str:
    """Returns its keyring."""
    key = base64.b64encode(struct.pack("<HQH", 1, 0, 16) + os.urandom(16)).decode()
    caps = "".join(f'caps {part} = "{rights}"\n' for part, rights in CAPS.get(entity, {}).items())
    text = f"[{entity}]\nkey = {key}\n{caps}"
    (folder(lab) / f"{entity}.keyring").write_text(text)
    return text


def found(record: Record) -> None:
    """Writes the stores of all daemons. It needs the switches, and no node."""
    need("ceph-mon", "ceph-osd", "monmaptool")
    plan, place, fsid = record.plan, folder(record.name), str(uuid.uuid4())
    network = plan.network(plan.path_list()[0])
    assert record.switchboard
    wires.ip_batch(
        record.switchboard, [f"addr add {switch_address(plan)}/{network.prefixlen} dev sw-a"]
    )
    place.mkdir(mode=0o700)
    conf = CONF.format(
        fsid=fsid, monitors=",".join(monitors(plan).values()), network=network, place=place,
        **(
            {"store": "memstore", "copies": 1, "failure_domain": 0, "timers": FAST_COMMITS}
            if plan.ceph == "apart"
            else {"store": "bluestore", "copies": 3, "failure_domain": 1, "timers": ""}
        ),
    )
    (place / "ceph.conf").write_text(conf)
    (place / "all.keyring").write_text("".join(make_key(record.name, one) for one in CAPS))
    members = [
        word for name, address in monitors(plan).items()
        for word in ("--addv", name, f"[v2:{address}:3300,v1:{address}:6789]")
    ]
    run(["monmaptool", "--create", "--fsid", fsid, *members, f"{place}/monmap"])
    # Even to write its store, a monitor wants an address of the public network.
    inside = wires.inside(record.switchboard)
    for name in monitors(plan):
        shutil.copy(place / "mon..keyring", place / f"mon.{name}.keyring")
        first = ["--monmap", f"{place}/monmap", "--keyring", f"{place}/all.keyring"]
        run([*inside, "ceph-mon", "-c", f"{place}/ceph.conf", "--mkfs", "-i", name, *first])
    # An OSD mostly waits while it writes its store.
    with ThreadPoolExecutor() as pool:
        every = [osd for name in monitors(plan) for osd in osds(name)]
        list(pool.map(lambda osd: make_osd(record.name, osd), every))
    if plan.proxmox:
        give_proxmox_the_pool(record, conf)


def make_osd(lab: str, osd: int) -> None:
    (folder(lab) / f"osd.{osd}").mkdir()
    make_key(lab, f"osd.{osd}")
    own = ["-i", str(osd), "--osd-uuid", str(uuid.UUID(int=osd + 1))]
    run(["ceph-osd", "-c", f"{folder(lab)}/ceph.conf", "--mkfs", "--no-mon-config", *own])


def give_proxmox_the_pool(record: Record, conf: str) -> None:
    files = proxmox.store(record.name)
    (files / "ceph.conf").write_text(conf)
    (files / "priv/ceph").mkdir(parents=True)
    shutil.copy(folder(record.name) / "client.admin.keyring", files / "priv/ceph/pool.keyring")
    (files / "storage.cfg").write_text(f"{proxmox.STORAGES}\nrbd: pool\n\tpool {POOL}\n")
    for guest in record.plan.guest_names():
        file = proxmox.file_of(record.name, guest)
        file.write_text(file.read_text().replace("san:", "pool:"))


def hosts_xml(plan: Plan) -> str:
    return "".join(f"<host name='{address}'/>" for address in monitors(plan).values())


def domain_xml(plan: Plan, guest: str) -> str:
    source = f"<source protocol='rbd' name='{POOL}/{guest}'>{hosts_xml(plan)}{AUTH}</source>"
    xml = hypervisor.domain_xml(guest).replace("type='block'", "type='network'")
    return re.sub("<source [^>]*>", source, xml)


def write_config(record: Record, node: str) -> None:
    """Follows hypervisor.write_config."""
    etc = power.home(record, node) / "libvirt/etc"
    (etc / "secrets").mkdir()
    (etc / f"secrets/{SECRET}.xml").write_text(SECRET_XML)
    (etc / f"secrets/{SECRET}.base64").write_text(key_of(record.name, "client.libvirt"))
    for guest in record.plan.guest_names():
        (etc / f"{guest}.xml").write_text(domain_xml(record.plan, guest))


def boot_script(record: Record) -> str:
    """Follows guarding.boot_script. It installs the agent as the package does."""
    conf = "/etc/pve" if record.plan.proxmox else folder(record.name)
    return f"""mkdir -p /etc/ceph $stage/run/ceph; ln -sf {conf}/ceph.conf /etc/ceph
        install -D -m 755 -t /usr/sbin/ceph.d $stage{AGENTS}/*ceph*
        ln -sf ceph.d/fence_ceph ceph.d/inquest-ceph /usr/sbin
    """


def launch(record: Record, place: str, kind: str, name: object) -> None:
    command = f"ceph-{kind} -f -i {name} -c {folder(record.name)}/ceph.conf"
    log = f"{folder(record.name)}/{kind}.{name}.out"
    if place != SWITCH:
        socket = f"/run/ceph/ceph-{kind}.{name}.asok"
        # A node's PIDs repeat in each boot. With its PID as the nonce, an OSD that was not marked
        # down would return under its old address, and the monitors would not notice its restart.
        command = f"env CEPH_USE_RANDOM_NONCE=1 {command}"
        power.launch(record, place, f"{command} --admin-socket {socket}", log)
        return
    assert record.switchboard
    # Debian 13's OSD looks for its object classes relative to the working directory.
    script = f"cd /; setsid {command} --pid-file {log}.pid </dev/null >>{log} 2>&1 &"
    argv = [*wires.inside(record.switchboard), "sh", "-c", script]
    subprocess.run(cage.joining(record.name, "anchors", argv), env=power.environment(record))


def monitor_id(lab: str) -> int:
    """The process of the only monitor of the layout `apart`."""
    return int((folder(lab) / f"mon.{SWITCH}.out.pid").read_text())


def start(record: Record, booted: list[str]) -> None:
    """Starts the daemons of these nodes; the lab's first boot also makes the pool."""
    lab, is_first = record.name, not record.complete
    places = [place for place in monitors(record.plan) if is_first or place in booted]
    for place in places:
        launch(record, place, "mon", place)
    for place in places:
        for osd in osds(place):
            if is_first:
                secret = f'{{"cephx_secret": "{key_of(lab, f"osd.{osd}")}"}}'
                ceph_line.command(lab, "osd new", secret, uuid=str(uuid.UUID(int=osd + 1)), id=osd)
            launch(record, place, "osd", osd)
    if not is_first:
        return
    ceph_line.command(lab, "osd pool create", pool=POOL, pg_num=8)
    ceph_line.command(lab, "osd pool application enable", pool=POOL, app="rbd")
    sector = ticker.assemble(record.plan.ticks_per_second, record.plan.shutdown_ticks)
    for guest in record.plan.guest_names():
        image = f"vm-{proxmox.vm_id(guest)}-disk-0" if record.plan.proxmox else guest
        try:
            ceph_line.make_image(lab, guest, image, sector, ticker.DISK_BYTES)
        except Exception as failure:
            said = "".join(file.read_text() for file in folder(lab).glob("*.out"))
            raise LabError(f"Ceph takes no image: {failure}: {said[-2000:]}") from None


def remove(lab: str) -> None:
    shutil.rmtree(folder(lab), ignore_errors=True)
