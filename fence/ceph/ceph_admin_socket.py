"""The admin socket of a monitor on this host. Each connection takes JSON and a zero byte, and
answers with a length and a text."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import socket

from ceph_client import Json

ELECTION_TIMEOUT = "mon_election_timeout"
SHORT_ELECTION_SECONDS = 1.0
ELECT = {"prefix": "quorum enter"}
UNSET_TIMEOUT = {"prefix": "config unset", "var": ELECTION_TIMEOUT}


def ask_in_order(path: str, requests: list[Json]) -> list[bytes]:
    """A request takes effect only with all later ones, even if this process is killed: the monitor
    serves one connection at a time, oldest first (AdminSocket::do_accept), and the first request is
    sent last. Raises BlockingIOError, with nothing sent, if its queue has no room for all."""
    with contextlib.ExitStack() as stack:
        lines = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in requests]
        for line in lines:
            line.setblocking(line is lines[0])
            line.connect(path)
            line.setblocking(True)
        for line, request in zip(reversed(lines), reversed(requests)):
            line.sendall(json.dumps({"format": "json", **request}).encode() + b"\0")
        answers = [stack.enter_context(line.makefile("rb")) for line in lines]
        texts = [one.read(int.from_bytes(one.read(4), "big")) for one in answers]
    return texts


def ask_monitor(path: str, prefix: str) -> bytes:
    return ask_in_order(path, [{"prefix": prefix}])[0]


def set_timeout(seconds: float) -> Json:
    return {"prefix": "config set", "var": ELECTION_TIMEOUT, "val": [str(seconds)]}


def short_election(path: str) -> list[Json]:
    """The monitor reads the timeout once, when the election begins (Elector::reset_timer)."""
    reads = [{"prefix": "config get", "var": ELECTION_TIMEOUT}, {"prefix": "config diff"}]
    value, changes = map(json.loads, ask_in_order(path, reads))
    seconds = float(value[ELECTION_TIMEOUT])
    if seconds <= SHORT_ELECTION_SECONDS:
        return [ELECT]
    was_set_at_runtime = "override" in changes["diff"].get(ELECTION_TIMEOUT, {})
    restore = set_timeout(seconds) if was_set_at_runtime else UNSET_TIMEOUT
    return [set_timeout(SHORT_ELECTION_SECONDS), ELECT, restore]


def begin_election(path: str) -> str:
    """Returns the monitor's answer. An election without one monitor lasts its whole timeout, so
    this one gets a short timeout, if the administrator's is known."""
    folder = os.open(os.path.dirname(path), os.O_RDONLY)
    try:
        # The agent for a second lost node must not take this one's value for the administrator's.
        fcntl.flock(folder, fcntl.LOCK_EX)
        requests = short_election(path)
        answer = ask_in_order(path, requests)[requests.index(ELECT)]
    except (BlockingIOError, ValueError, KeyError):
        answer = ask_in_order(path, [ELECT])[0]
    finally:
        os.close(folder)
    return answer.decode(errors="replace").strip()
