"""The kernel's RBD driver, for a node that has no kernel of its own.

One process is the kernel's Ceph client. All mappings share it, and it ends with the last one. A
mapping is a real watch and a folder in /sys/bus/rbd. It has no block device and no exclusive lock.
As a program: `map IMAGE`, `unmap DEVICE`.
"""

from __future__ import annotations

import contextlib
import importlib
import itertools
import os
import shutil
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any

from pve_drives import KEYRING
from pve_node import Refused

BUS = Path("/sys/bus/rbd")
REMOVE = BUS / "remove_single_major"
DRIVER = "\0rbd-driver"


class Driver:
    def __init__(self) -> None:
        self.rados, self.rbd = map(importlib.import_module, ("rados", "rbd"))
        self.client = self.rados.Rados(conffile="/etc/pve/ceph.conf", conf={"keyring": KEYRING})
        self.client.connect()
        self.pool = self.client.open_ioctx("vms")
        self.images: dict[str, Any] = {}
        self.changing = threading.Lock()

    def add(self, name: str) -> None:
        image = self.rbd.Image(self.pool, name)
        number = next(str(one) for one in itertools.count() if str(one) not in self.images)
        self.images[number] = image
        draft = BUS / "draft"
        draft.mkdir()
        address = self.client.get_addrs().removeprefix("v1:").removeprefix("v2:")
        shown = dict(pool="vms", pool_ns="", name=name, current_snap="-", client_addr=address)
        shown["config_info"] = f"{self.client.conf_get('mon_host')} name=admin vms {name} -"
        for file, text in shown.items():
            (draft / file).write_text(f"{text}\n")
        os.mkfifo(draft / "refresh")
        device = draft.rename(BUS / "devices" / number)
        threading.Thread(target=self.refresh, args=(device, image.id()), daemon=True).start()

    def refresh(self, device: Path, image_id: str) -> None:
        """A write to that file returns once Ceph has answered for the header, or refused it."""
        with contextlib.suppress(FileNotFoundError):
            while True:
                with contextlib.suppress(self.rados.Error):
                    self.pool.stat(f"rbd_header.{image_id}")
                with open(os.open(device / "refresh", os.O_RDONLY | os.O_NONBLOCK)) as file:
                    time.sleep(0.5)
                    os.set_blocking(file.fileno(), True)
                    file.read()

    def remove(self, number: str) -> None:
        """The device goes first, and its watch when Ceph answers (do_rbd_remove)."""
        shutil.rmtree((BUS / "devices" / number).rename(BUS / "gone"))
        with contextlib.suppress(self.rbd.Error):
            self.images.pop(number).close()

    def end_if_unused(self) -> None:
        if not self.images:
            os._exit(0)

    def serve_removals(self) -> None:
        for line in open(os.open(REMOVE, os.O_RDWR)):
            with self.changing:
                if line.strip() in self.images:
                    self.remove(line.strip())
                self.end_if_unused()

    def serve(self, server: socket.socket) -> None:
        threading.Thread(target=self.serve_removals, daemon=True).start()
        while True:
            with server.accept()[0] as line, self.changing:
                verb, word = line.recv(4096).decode().split()
                answer = "done"
                try:
                    (self.add if verb == "map" else self.remove)(word)
                except self.rbd.Error as error:
                    answer = str(error)
                with contextlib.suppress(OSError):
                    line.sendall(answer.encode())
                self.end_if_unused()


def load_driver() -> None:
    if not REMOVE.is_fifo():
        subprocess.check_call(["mount", "-t", "tmpfs", "tmpfs", "/sys/bus"])
        (BUS / "devices").mkdir(parents=True)
        os.mkfifo(REMOVE)
    try:
        server = socket.create_server(DRIVER, family=socket.AF_UNIX)
    except OSError:
        return  # the client runs
    with server, open("/var/log/rbd-driver.log", "a") as log:
        subprocess.Popen(["/usr/bin/python3", "-B", __file__, "serve"], stdin=server.fileno(),
                         stdout=log, stderr=log, start_new_session=True)


def command(verb: str, word: str) -> None:
    if verb == "map":
        load_driver()
    with socket.socket(socket.AF_UNIX) as line:
        line.connect(DRIVER)
        line.sendall(f"{verb} {word.removeprefix('/dev/rbd')}".encode())
        if (answer := line.recv(4096).decode()) != "done":
            raise Refused(f"rbd: {verb} failed: {answer}")


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        Driver().serve(socket.socket(fileno=0))
    else:
        command(*sys.argv[1:])
