"""The storage probes of inquest-guardd for RBD images.

Each line on standard input names a number, an image and a login. Each gets one line of answer when
its read has ended, which may be never: a Ceph that does not answer is the finding. A line with a
list `watched` of images and logins asks instead whether this host watches them all.
"""

from __future__ import annotations

import contextlib
import errno
import json
import os
import sys
import threading
import time
from collections.abc import Iterator, Mapping
from typing import Any

from ceph_client import Client, Json, Refused, host_of, is_local, library

BLOCK_BYTES = 4096
LOGIN_SECONDS = 1.5  # less than a round of the guard's reads
STATES = {errno.ENOENT: "missing", errno.ESHUTDOWN: "blocked"}


@contextlib.contextmanager
def open_image(client: Client, name: str) -> Iterator[Any]:
    """Opens the image read-only, which adds no watcher."""
    pool, *namespace, short = name.split("/")
    with client.rados.open_ioctx(pool) as context:
        context.set_namespace("/".join(namespace))
        with library("rbd").Image(context, short, read_only=True) as image:
            yield image


class Login:
    """One client. It logs in beside the reads: monitors that admit no new client say nothing about
    the clients of running guests."""

    def __init__(self, login: Mapping[str, str]) -> None:
        self.login = {key: value for key, value in login.items()
                      if key != "conf" or os.path.exists(value)}
        self.connecting = threading.Lock()
        self.client: Client | None = None
        self.unanswered_since: float | None = None

    def connect(self) -> None:
        with self.connecting:
            self.unanswered_since = self.unanswered_since or time.monotonic()
            try:
                self.client = Client(self.login)
            except Refused as refusal:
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
        return logins.setdefault(json.dumps(request["login"]), Login(request["login"]))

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
