"""The test's own connection to the Ceph of a lab, from the address of the switch sw-a.

No fence device blocks that address and no cut of a node reaches it, so it sees what is on an image
whatever happens to the nodes. It never opens an image, and so is no watcher.
"""

from __future__ import annotations

import ctypes
import importlib
import json
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from record import Record
from shell import LabError

POOL = "vms"
PATIENCE = "120"  # seconds; a pool is silent while its OSDs peer
CLONE_NEWNET = 0x40000000

#: By lab: ends the threads that use its line. librados aborts if it is shut down under them.
before_hang_up: dict[str, Callable[[], None]] = {}
_lines: dict[str, Any] = {}
_lock = threading.Lock()


def folder(lab: str) -> Path:
    """Holds ceph.conf, the keys and the daemons' data. Each node sees it under the same name."""
    return Path(f"/var/tmp/inquest-lab-{lab}.ceph")


def connect(lab: str) -> Any:
    """Moves the calling thread into the switches' namespace; librados' threads inherit that."""
    board = Record.load(lab).switchboard
    assert board
    with open(f"/proc/{board.pid}/ns/net") as namespace:
        if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise LabError("cannot enter the namespace of the switches")
    limits = ("rados_osd_op_timeout", "rados_mon_op_timeout", "client_mount_timeout")
    # It must leave a dead monitor sooner than the clients that it observes.
    settings = dict.fromkeys(limits, PATIENCE) | {
        "mon_client_hunt_interval": "0.5", "mon_client_hunt_interval_max_multiple": "1",
        "mon_client_ping_interval": "0.5", "mon_client_ping_timeout": "2",
    }
    client = importlib.import_module("rados").Rados(
        conffile=str(folder(lab) / "ceph.conf"), conf=settings
    )
    client.connect()
    return client


def line(lab: str) -> Any:
    with _lock:
        if lab not in _lines:
            with ThreadPoolExecutor(1) as thread:
                _lines[lab] = thread.submit(connect, lab).result()
        return _lines[lab]


def hang_up(lab: str) -> None:
    before_hang_up.pop(lab, lambda: None)()
    if lab in _lines:
        _lines.pop(lab).shutdown()


def command(lab: str, prefix: str, given: str = "", **arguments: object) -> Any:
    request = json.dumps({"prefix": prefix, "format": "json", **arguments})
    code, output, message = line(lab).mon_command(request, given.encode())
    if code != 0:
        raise LabError(f"ceph {prefix}: error {-code}: {message}")
    return json.loads(output) if output.strip() else None


def make_image(lab: str, guest: str, image: str, content: bytes, size: int, start: int = 0) -> None:
    """The guest ticks from byte `start` on."""
    rbd = importlib.import_module("rbd")
    with line(lab).open_ioctx(POOL) as pool:
        rbd.RBD().create(pool, image, size)
        with rbd.Image(pool, image) as opened:
            opened.write(content, 0)
            number, offset = divmod(start, opened.stat()["obj_size"])
            place = f"{opened.block_name_prefix()}.{number:016x} {offset}"
            (folder(lab) / f"{guest}.object").write_text(place)


def image_start(lab: str, guest: str, size: int) -> bytes:
    """Empty where the guest has no image."""
    name = folder(lab) / f"{guest}.object"
    if not name.exists():
        return b""
    holder, offset = name.read_text().split()
    with line(lab).open_ioctx(POOL) as pool:
        return bytes(pool.read(holder, size, int(offset))).ljust(size, b"\0")
