"""The storage probes of inquest-guardd for RBD images.

Each line on standard input names a number, an image and a login. Each gets one line of answer when
its read has ended, which may be never: a Ceph that does not answer is the finding. A line with a
list `watched` of images and logins asks instead whether this host watches them all.

A client whose key was replaced hangs once its tickets expire. So the program ends when a keyring
changes, or when Ceph refuses the key of a client. The guard counts the open reads as untested, and
starts a new program, which also has the librados that the new key may need.
"""

from __future__ import annotations

import contextlib
import errno
import json
import os
import sys
import threading
import time
import weakref
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ceph_client import Client, Json, Refused, host_of, is_local, leave, library

BLOCK_BYTES = 4096
LOGIN_SECONDS = 1.5  # less than a round of the guard's reads
STALL_SECONDS = 3  # less than the guard waits before it repeats a read
KEYRING_SECONDS = 5
STATES = {errno.ENOENT: "missing", errno.ESHUTDOWN: "blocked"}


@contextlib.contextmanager
def open_image(client: Client, name: str) -> Iterator[Any]:
    """Opens the image read-only, which adds no watcher."""
    pool, *namespace, short = name.split("/")
    with client.rados.open_ioctx(pool) as context:
        context.set_namespace("/".join(namespace))
        with library("rbd").Image(context, short, read_only=True) as image:
            yield image


def end_with_key(keyring: str) -> None:
    """Needs a thread of its own, since the file may hang with pmxcfs."""
    contents: set[bytes] = set()
    while True:
        with contextlib.suppress(OSError):
            contents.add(Path(keyring).read_bytes())
        if len(contents) > 1:
            leave(1, f"{keyring} has changed")
        time.sleep(KEYRING_SECONDS)


class Login:
    """One client. It logs in beside the reads: monitors that admit no new client say nothing about
    the clients of running guests."""

    def __init__(self, login: Mapping[str, str]) -> None:
        self.login = login
        self.connecting = threading.Lock()
        self.client: Client | None = None
        self.unanswered_since: float | None = None

    def connect(self) -> None:
        with self.connecting:
            self.unanswered_since = self.unanswered_since or time.monotonic()
            try:
                client = Client({key: value for key, value in self.login.items()
                                 if key != "conf" or os.path.exists(value)})
                # The client before it ends with its last read.
                weakref.finalize(client, client.rados.shutdown)
                client.rados.wait_for_latest_osdmap()
                self.client = client
            except Refused as refusal:
                if refusal.number == errno.EACCES and self.client is not None:
                    leave(1, str(refusal))
                if refusal.number != errno.ETIMEDOUT:
                    self.unanswered_since = None

    def begin_connecting(self) -> None:
        if not self.connecting.locked():
            threading.Thread(target=self.connect, daemon=True).start()

    def is_late(self) -> bool:
        since = self.unanswered_since
        return since is not None and time.monotonic() - since >= LOGIN_SECONDS

    def read(self, name: str) -> Json:
        """Opens the image for every read, so that librbd cannot answer from its cache."""
        rados, rbd = library("rados"), library("rbd")
        client = self.client
        if client is None:
            self.begin_connecting()
            return {"state": "silent" if self.is_late() else "unknown"}
        stall = threading.Timer(STALL_SECONDS, self.begin_connecting)
        stall.start()
        try:
            with open_image(client, name) as image:
                image.read(0, min(BLOCK_BYTES, image.size()))
        except (rados.Error, rbd.Error) as error:
            number = abs(getattr(error, "errno", 0) or 0)
            if number == errno.ESHUTDOWN:
                # Ceph may have blocked only this client, and a new one then reads again.
                self.begin_connecting()
                return {"state": "blocked", "why": "Ceph blocks this node"}
            return {"state": STATES.get(number, "unknown"), "why": os.strerror(number)}
        finally:
            stall.cancel()
        return {"state": "ready"}

    def is_watched(self, name: str) -> bool:
        if self.client is None:
            self.begin_connecting()
            return False
        with open_image(self.client, name) as image:
            return any(is_local(host_of(one["addr"])) for one in image.watchers_list())


def serve() -> None:
    """Returns when standard input ends."""
    logins: dict[str, Login] = {}
    writing = threading.Lock()

    def login_of(request: Json) -> Login:
        new, keyring = Login(request["login"]), request["login"].get("keyring")
        login = logins.setdefault(json.dumps(new.login), new)
        if login is new and keyring:
            threading.Thread(target=end_with_key, args=(keyring,), daemon=True).start()
        return login

    def result_of(request: Json) -> Json:
        if "watched" not in request:
            return login_of(request).read(request["image"])
        are_watched = all(login_of(one).is_watched(one["image"]) for one in request["watched"])
        return {"state": "ready" if are_watched else "unknown"}

    def answer(request: Json) -> None:
        try:
            result = result_of(request)
        except Exception as error:  # without an answer the read would count as hung
            result = {"state": "unknown", "why": str(error)}
        asked = {"image": request.get("image"), "number": request.get("number", 0)}
        with writing:
            print(json.dumps(asked | result), flush=True)

    for line in sys.stdin:
        threading.Thread(target=answer, args=(json.loads(line),), daemon=True).start()
