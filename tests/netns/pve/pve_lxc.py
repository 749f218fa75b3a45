"""What runs a container below `pct`: systemd's unit, lxc-start with Proxmox's two hooks, lxc-stop
and lxc-monitord."""

from __future__ import annotations

import contextlib
import os
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import pve_rbd
from pve_node import Refused, conf_file, load
from pve_power import Options, need_quorum, run_hook

MONITORD = "\0lxc/ad055575fe28ddd5//var/lib/lxc"
MONITORD_INPUT = "\0lxc-monitor-fifo"
MESSAGE = struct.Struct("i256si")
STATE, EXIT_STATUS = 0, 2
STOPPED, STARTING, RUNNING = 0, 1, 2
RELOADED = Path("/run/daemon-reloaded")


def group(ct: str) -> Path:
    return Path("/sys/fs/cgroup/lxc", ct)


def command_socket(ct: str) -> str:
    return f"\0/var/lib/lxc/{ct}/command"


def is_running(ct: str) -> bool:
    return f"@{command_socket(ct)[1:]}\n" in Path("/proc/net/unix").read_text()


def spawn(verb: str, ct: str) -> subprocess.Popen[bytes]:
    """Another part of `pct`, which outlives its caller."""
    with open(f"/var/log/ct-{ct}.log", "a") as log:
        return subprocess.Popen(
            ["pct", verb, ct], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            start_new_session=True, env={"PATH": os.environ["PATH"]},
        )


def serve_monitord() -> None:
    clients: list[socket.socket] = []
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as source:
        source.bind(MONITORD_INPUT)
        server = socket.create_server(MONITORD, family=socket.AF_UNIX)
        server.setblocking(False)
        while message := source.recv(MESSAGE.size):
            with contextlib.suppress(BlockingIOError):
                while True:
                    clients.append(server.accept()[0])
            for client in list(clients):
                try:
                    client.sendall(message)
                except OSError:
                    clients.remove(client)


def publish(kind: int, ct: str, value: int) -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as line, contextlib.suppress(OSError):
        line.sendto(MESSAGE.pack(kind, ct.encode(), value), MONITORD_INPUT)


def image_of(conf: Options) -> Path:
    return Path("/run/lab/volumes/images", conf["rootfs"].split(",")[0].partition(":")[2])


def guest_of(conf: Options) -> str:
    """The volume vm-101-disk-0 is that of vm1."""
    return f"vm{int(image_of(conf).name.split('-')[1]) - 100}"


@contextlib.contextmanager
def mounted(conf: Options) -> Iterator[str]:
    """Shows a loop device in the node's /sys/block, which ends with this process at the latest. A
    real one would show on all nodes, since they share a kernel. Yields the disk of its guest."""
    if not image_of(conf).exists():
        raise Refused(f"volume '{conf['rootfs']}' does not exist")
    with tempfile.TemporaryDirectory() as device:
        Path(device, "loop").mkdir()
        Path(device, "loop/backing_file").write_text(f"{image_of(conf)}\n")
        entry = Path(f"/sys/block/loop{os.getpid()}")
        entry.unlink(missing_ok=True)
        entry.symlink_to(f"/proc/{os.getpid()}/fd/{os.open(device, os.O_RDONLY)}")
        yield f"/run/lab/disks/{guest_of(conf)}"
        entry.unlink()


def remove_group(ct: str) -> None:
    for place in (group(ct) / "ns", group(ct)):
        with contextlib.suppress(FileNotFoundError):
            place.rmdir()


def pre_start(ct: str) -> Options:
    """As lxc-pve-prestart-hook."""
    flag = Path(f"/run/lxc/skiplock-{ct}")
    skips_lock = flag.exists()
    flag.unlink(missing_ok=True)
    time.sleep(0.3)  # Perl loads its modules
    need_quorum()
    conf = load(ct)
    if conf.get("lock", "mounted") != "mounted" and not skips_lock:
        raise Refused(f"CT is locked ({conf['lock']})")
    remove_group(ct)
    return conf


def run_init(ct: str, conf: Options, disk: str) -> int:
    """Returns its status, as wait(2) has it."""
    (group(ct) / "ns").mkdir(parents=True)
    init = str(Path(__file__).with_name("ct-init"))
    if (pid := os.fork()) == 0:
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGPWR])
        (group(ct) / "ns/cgroup.procs").write_text("0")
        os.execv(init, [init, f"guest={guest_of(conf)},", disk])
    time.sleep(0.1)
    publish(STATE, ct, RUNNING)
    return os.waitpid(pid, 0)[1]


def serve_commands(server: socket.socket) -> None:
    """A client's connection stays open until the monitor exits."""
    with contextlib.suppress(OSError):
        while True:
            server.accept()[0].detach()


def monitor(ct: str) -> None:
    """As `lxc-start -F`, which closes its socket before lxc-pve-poststop-hook unmounts."""
    server = socket.create_server(command_socket(ct), family=socket.AF_UNIX)
    threading.Thread(target=serve_commands, args=(server,), daemon=True).start()
    publish(STATE, ct, STARTING)
    conf = pre_start(ct)
    with pve_rbd.mounted(ct, conf) if pve_rbd.image_in(conf, "rootfs") else mounted(conf) as disk:
        status = run_init(ct, conf, disk)
        publish(EXIT_STATUS, ct, status)
        remove_group(ct)
        server.shutdown(socket.SHUT_RDWR)
        time.sleep(0.3)  # Perl loads its modules
        if (hold := Path("/run/hold-unmount")).exists():
            hold.write_text(str(os.getpid()))
            signal.pause()
        if not conf_file(ct).exists():
            return
        conf = load(ct)
    if status == signal.SIGHUP:
        Path(f"/run/lxc/reboot-{ct}").touch()
    else:
        run_hook(ct, conf, "post-stop")


def asserted_paths(ct: str) -> list[Path]:
    drop_ins = Path(f"/etc/systemd/system/pve-container@{ct}.service.d").glob("*.conf")
    texts = (file.read_text().partition("AssertPathExists=")[2] for file in drop_ins)
    return [Path(text.strip().replace("%i", ct)) for text in texts]


def unit(ct: str) -> None:
    """As pve-container@.service. After a reboot from inside it restarts without the hook script,
    and with the drop-ins that systemd has loaded."""
    loaded, asserted = time.time(), asserted_paths(ct)
    trigger = Path(f"/run/lxc/reboot-{ct}")
    while True:
        trigger.unlink(missing_ok=True)
        spawn("lxc-start", ct).wait()
        publish(STATE, ct, STOPPED)
        if RELOADED.exists() and RELOADED.stat().st_mtime > loaded:
            asserted = asserted_paths(ct)
        if not trigger.exists() or not all(map(Path.exists, asserted)):
            return


def start_unit(ct: str) -> None:
    """As `systemctl start`, and monitor_start in LXC.pm."""
    if not all(map(Path.exists, asserted_paths(ct))):
        print(f"Assertion failed on job for pve-container@{ct}.service.", file=sys.stderr)
        raise Refused(f"command 'systemctl start pve-container@{ct}' failed: exit code 1")
    with socket.socket(socket.AF_UNIX) as line:
        line.connect(MONITORD)
        spawn("unit", ct)
        while message := line.recv(MESSAGE.size, socket.MSG_WAITALL):
            if message == MESSAGE.pack(STATE, ct.encode(), RUNNING):
                return
            if message == MESSAGE.pack(STATE, ct.encode(), STOPPED):
                raise Refused(f"startup for container '{ct}' failed")


def signal_init(ct: str, number: int) -> None:
    with contextlib.suppress(OSError):
        for pid in (group(ct) / "ns/cgroup.procs").read_text().split():
            os.kill(int(pid), number)


@contextlib.contextmanager
def frozen(ct: str) -> Iterator[None]:
    (group(ct) / "ns/cgroup.freeze").write_text("1")
    yield
    (group(ct) / "ns/cgroup.freeze").write_text("0")
