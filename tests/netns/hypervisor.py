"""A libvirtd in each node of a lab, and the domains of its guests.

Each has folders of its own, as on a machine of its own: /etc/libvirt and /var/lib/libvirt survive a
power cut, /run does not. Its QEMUs belong to the node: no control groups, no other
namespaces, no user of their own, so that a power cut ends them with all the rest.
"""

from __future__ import annotations

import contextlib
import os
import shlex
import signal
import subprocess
import time
from pathlib import Path as FilePath

import power
import proxmox
import ticker
from plan import number
from record import Record
from shell import LabError

QEMU = "qemu-system-x86"  # as much of its name as the kernel keeps
START_LIMIT = 120.0
# What libvirtd has found out about the machine's QEMU, which takes it seconds; the same for all.
CACHE = FilePath(__file__).resolve().parents[2] / "build/lab-cache"
DISKS_INSIDE = "/run/lab/disks"
SHARED_INSIDE = "/srv"
HOOKS = "/etc/libvirt/hooks/qemu.d"

LIBVIRTD_CONF = """\
unix_sock_group = "root"
unix_sock_rw_perms = "0700"
auth_unix_ro = "none"
auth_unix_rw = "none"
host_uuid = "{uuid}"
log_outputs = "3:file:/var/log/libvirtd.log"
"""

LISTENING = 'listen_tls = 0\nlisten_tcp = 1\nauth_tcp = "none"\n'

QEMU_CONF = """\
user = "root"
group = "root"
dynamic_ownership = 0
remember_owner = 0
security_driver = "none"
cgroup_controllers = [ ]
namespaces = [ ]
stdio_handler = "file"
max_core = 0
swtpm_user = "root"
swtpm_group = "root"
"""

# The smallest machine that SeaBIOS starts; what a guest of an administrator has more, it lacks.
DOMAIN = """\
<domain type='qemu'>
  <name>{name}</name>
  <uuid>{uuid}</uuid>
  <memory unit='MiB'>16</memory>
  <vcpu>1</vcpu>
  <os><type arch='x86_64' machine='pc'>hvm</type><boot dev='hd'/></os>
  <features><acpi/></features>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <emulator>/usr/bin/qemu-system-x86_64</emulator>
    <disk type='block' device='disk'>
      <driver name='qemu' type='raw' cache='none'/>
      <source dev='{disk}'/>
      <target dev='vda' bus='virtio'/>
    </disk>
    <controller type='usb' model='none'/>
    <memballoon model='none'/>
  </devices>
</domain>
"""


def guest_uuid(guest: str) -> str:
    return f"00000000-0000-4000-8000-{int(guest.removeprefix('vm')):012x}"


def domain_xml(guest: str) -> str:
    return DOMAIN.format(name=guest, uuid=guest_uuid(guest), disk=f"{DISKS_INSIDE}/{guest}")


def write_config(record: Record, node: str) -> None:
    place = power.home(record, node)
    CACHE.mkdir(parents=True, exist_ok=True)
    for name in ("libvirt/etc/hooks/qemu.d", "libvirt/state"):
        (place / name).mkdir(parents=True, exist_ok=True)
    host_uuid = f"00000000-0000-4000-9000-{number(node):012x}"
    conf = LIBVIRTD_CONF.format(uuid=host_uuid) + (LISTENING if record.plan.live_moves else "")
    (place / "libvirt/etc/libvirtd.conf").write_text(conf)
    (place / "libvirt/etc/qemu.conf").write_text(QEMU_CONF)
    for guest in record.plan.guest_names():
        (place / f"libvirt/etc/{guest}.xml").write_text(domain_xml(guest))


def boot_script(record: Record, node: str) -> str:
    """What the node's boot does before its folders are in their places: `stage` is its own."""
    place = shlex.quote(str(power.home(record, node)))
    lines = [
        "mkdir -p /etc/libvirt /var/lib/libvirt",
        f"mount --bind {place}/libvirt/etc /etc/libvirt",
        f"mount --bind {place}/libvirt/state /var/lib/libvirt",
        f"mount --bind {shlex.quote(str(CACHE))} /var/cache",
        # libvirtd wants to know them before it reads that it shall use neither; /etc is the node's.
        "echo libvirt-qemu:x:64055:64055::/:/usr/sbin/nologin >>/etc/passwd",
        "echo libvirt-qemu:x:64055: >>/etc/group",
        f"[ ! -e /var/log/meminfo ] || mount --bind /var/log/meminfo /proc/meminfo",
        f"mkdir $stage{DISKS_INSIDE}",
        share_script(record),
    ]
    for guest, device in sorted(ticker.devices(record.name).items()):
        at = os.stat(device).st_rdev
        lines.append(f"mknod $stage{DISKS_INSIDE}/{guest} b {os.major(at)} {os.minor(at)}")
    return "\n".join(lines)


def share_script(record: Record) -> str:
    """FUSE 2 refuses a folder with content, which this machine's /srv may have."""
    bindfs = f"bindfs -o attr_timeout=0,entry_timeout=0 {ticker.shared_folder(record.name)}"
    if not record.plan.nas:
        return f"mount -t tmpfs empty {SHARED_INSIDE}\n{bindfs} {SHARED_INSIDE}"
    # libvirt migrates a guest on FUSE only if the first mount there has a subtype that it knows.
    library = f"$stage{power.BIN_INSIDE}/inquest-fault-point.so"
    return f"""mkdir $stage/nas
        LD_PRELOAD={library} {bindfs} --multithreaded -o subtype=quobyte $stage/nas
        mount --move $stage/nas {SHARED_INSIDE}"""


def daemon(record: Record) -> str:
    return "pmxcfs" if record.plan.proxmox else "libvirtd"


def start(record: Record, node: str, options: str = "") -> None:
    """Returns when it answers; if it ends instead, its own last words are reported."""
    if record.plan.proxmox:
        return proxmox.start(record, node)
    options = options or ("--listen" if record.plan.live_moves else "")
    inner_id = power.launch(record, node, f"libvirtd {options}", "/var/log/libvirtd.out")
    deadline = time.monotonic() + START_LIMIT
    while virsh(record, node, "version").returncode != 0:
        if not power.lives(record, node, inner_id):
            raise LabError(f"{node}: libvirtd ended: {last_words(record, node)}")
        if time.monotonic() > deadline:
            raise LabError(f"{node}: libvirtd does not answer within {START_LIMIT:g} s")
        time.sleep(0.05)


def last_words(record: Record, node: str) -> str:
    files = sorted((power.home(record, node) / "log").glob("libvirtd.*"), key=os.path.getmtime)
    text = "".join(file.read_text(errors="replace") for file in files).strip()
    return " / ".join(text.splitlines()[-2:]) or "it said nothing"


def virsh(record: Record, node: str, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        power.entering(record, node, ["virsh", "-q", "-c", "qemu:///system", *words]),
        env=power.environment(record),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=START_LIMIT,
    )


def send(record: Record, node: str, program: str, sign: int) -> None:
    """To libvirtd, say; its guests are other processes and hear nothing of it."""
    if sign == signal.SIGKILL and program == daemon(record):
        return end(record, node)
    for pid in power.program_ids(record, node, program):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, sign)


def end(record: Record, node: str) -> None:
    """Returns when the daemon and its forks are gone. While one of them holds the lock of the pid
    file or the listening port, the next daemon exits at once."""
    deadline = time.monotonic() + START_LIMIT
    while pids := power.program_ids(record, node, daemon(record)):
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        if time.monotonic() > deadline:
            raise LabError(f"{node}: {daemon(record)} does not end within {START_LIMIT:g} s")
        time.sleep(0.02)


def guest_processes(record: Record, node: str) -> list[int]:
    """Each QEMU, and the init of each container."""
    return power.program_ids(record, node, QEMU, proxmox.CONTAINER_INIT)


def hosts(record: Record, guest: str) -> list[str]:
    """The nodes that have a QEMU of this guest, whatever libvirt says."""
    return [
        node
        for node in record.plan.node_names()
        if any(f"guest={guest}," in words(pid) for pid in guest_processes(record, node))
    ]


def copies(record: Record) -> dict[str, tuple[str, ...]]:
    """`hosts` of every guest, from one pass over the processes."""
    found = [
        (node, words(pid))
        for node in record.plan.node_names()
        for pid in guest_processes(record, node)
    ]
    return {
        guest: tuple(dict.fromkeys(node for node, line in found if f"guest={guest}," in line))
        for guest in record.plan.guest_names()
    }


def write_meminfo(record: Record, node: str, total_mib: int, free_mib: int) -> None:
    """All nodes share one kernel. A node that boots mounts this, its /var/log/meminfo, over
    /proc/meminfo."""
    text = f"MemTotal: {total_mib << 10:12} kB\nMemAvailable: {free_mib << 10:12} kB\n"
    file = os.open(power.home(record, node) / "log/meminfo", os.O_WRONLY | os.O_CREAT, 0o644)
    os.write(file, text.encode())  # in place, so that no reader finds it empty
    os.close(file)


def words(pid: int) -> str:
    try:
        return FilePath(f"/proc/{pid}/cmdline").read_text(errors="replace")
    except OSError:
        return ""
