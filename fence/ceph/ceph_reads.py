"""The storage probes of inquest-guardd for RBD images.

Each line on standard input names a number, an image and a login. Each gets one line of answer when
its read has ended, which may be never: a Ceph that does not answer is the finding.
"""

from __future__ import annotations

import errno
import json
import os
import sys
import threading
import time
from collections.abc import Mapping

from ceph_client import Client, Json, Refused, library

BLOCK_BYTES = 4096
LOGIN_SECONDS = 1.5  # less than a round of the guard's reads
STATES = {errno.ENOENT: "missing", errno.ESHUTDOWN: "blocked"}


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
        """Each read opens the image read-only: that has no cache yet, and adds no watcher."""
        rados, rbd = library("rados"), library("rbd")
        pool, *namespace, short = name.split("/")
        client = self.client
        if client is None:
            self.begin_connecting()
            return {"state": "silent" if self.is_late() else "unknown"}
        try:
            with client.rados.open_ioctx(pool) as context:
                context.set_namespace("/".join(namespace))
                with rbd.Image(context, short, read_only=True) as image:
                    image.read(0, min(BLOCK_BYTES, image.size()))
        except (rados.Error, rbd.Error) as error:
            number = abs(getattr(error, "errno", 0) or 0)
            if number == errno.ESHUTDOWN:
                # Ceph may have blocked only this client, and a new one then reads again.
                self.begin_connecting()
                return {"state": "blocked", "why": "Ceph blocks this node"}
            return {"state": STATES.get(number, "unknown"), "why": os.strerror(number)}
        return {"state": "ready"}


def serve() -> None:
    """Returns when standard input ends."""
    logins: dict[str, Login] = {}
    writing = threading.Lock()

    def answer(login: Login, name: str, number: int) -> None:
        try:
            result = login.read(name)
        except Exception as error:  # without an answer the read would count as hung
            result = {"state": "unknown", "why": str(error)}
        with writing:
            print(json.dumps({"image": name, "number": number, **result}), flush=True)

    for line in sys.stdin:
        request = json.loads(line)
        login = logins.setdefault(json.dumps(request["login"]), Login(request["login"]))
        read = (login, request["image"], request.get("number", 0))
        threading.Thread(target=answer, args=read, daemon=True).start()
