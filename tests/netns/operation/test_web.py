"""Strangers at the door of the status page cost memory and time within bounds, and no beat."""

from __future__ import annotations

import contextlib
import socket
import time
from pathlib import Path as FilePath

import monitoring
import power
from check import accusations, all_verdicts, ask, await_all, eventually, expect, needs
from laboratory import Lab

CROWD = 500
#: connections and streams that inquest-webd keeps at once, and some files of its own
OPEN_MAX = 256 + 64 + 32
MEMORY_MB_MAX = 64
SLOWLY = 20.0

REQUEST = b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
#: each with the answers that it may get; b"": the connection is only closed
MALFORMED = {
    b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" * 40: (b"400", b""),
    b"GET\r\n\r\n": (b"400",),
    b"GET / HTTP/9.9\r\n\r\n": (b"400",),
    b"GET / HTTP/1.1\r\nX: " + b"x" * 1_000_000 + b"\r\n\r\n": (b"431", b""),
    b"GET /" + b"a" * 100_000 + b" HTTP/1.1\r\n\r\n": (b"431", b""),
    b"GET / HTTP/1.1\r\n" + b"A: b\r\n" * 100_000 + b"\r\n": (b"431", b""),
    b"POST / HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n": (b"400", b"405", b"431"),
    b"POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n": (b"400",),
    b"DELETE /api/status HTTP/1.1\r\n\r\n": (b"405",),
    b"GET /../../../etc/shadow HTTP/1.1\r\n\r\n": (b"404",),
    b"GET /%2e%2e/%2e%2e/etc/shadow HTTP/1.1\r\n\r\n": (b"404",),
    b"GET //etc/shadow HTTP/1.1\r\n\r\n": (b"404",),
    b"GET /api/explain/%00 HTTP/1.1\r\n\r\n": (b"404",),
    b"GET /api/explain/%zz HTTP/1.1\r\n\r\n": (b"404",),
    b"GET /api/explain/\xff\xfe HTTP/1.1\r\n\r\n": (b"400", b"404"),
    b"GET /api/explain/" + b"n" * 5000 + b" HTTP/1.1\r\n\r\n": (b"404",),
    b"GET /api/events?since=-1 HTTP/1.1\r\n\r\n": (b"400",),
    b"GET /api/events?since=99999999999999999999 HTTP/1.1\r\n\r\n": (b"400",),
}


def connected(where: str) -> socket.socket:
    host, port = where.split(":")
    return socket.create_connection((host, int(port)), timeout=30)


def answer_to(where: str, request: bytes) -> bytes:
    """Its status; empty where the connection was only closed."""
    said = b""
    with connected(where) as line, contextlib.suppress(OSError):
        line.sendall(request)
        line.shutdown(socket.SHUT_WR)
        while part := line.recv(65536):
            said += part
    return said.split(b" ", 2)[1] if said else b""


class Server:
    """The process of n1, as the kernel sees it."""

    def __init__(self, lab: Lab) -> None:
        self.place = FilePath(f"/proc/{monitoring.server_id(lab.record(), 'n1')}")

    def files(self) -> int:
        return len(list((self.place / "fd").iterdir()))

    def most_memory_mb(self) -> float:
        status = (self.place / "status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) / 1024


def beats_go_on(lab: Lab, before: dict) -> None:
    expect(all_verdicts(lab) == before, f"verdicts are as before: {all_verdicts(lab)}")
    for node in before:
        expect(not accusations(lab, node), f"{node} accuses nobody: {accusations(lab, node)}")
    lost = [
        (path["name"], peer["name"], peer["loss"])
        for path in ask(lab, "n2", "paths")["paths"]
        for peer in path["peers"]
        if peer["loss"]
    ]
    expect(not lost, f"n2 misses no beat of its last 256: {lost}")


@needs(bound=400)
def test_strangers_cost_no_beat(lab: Lab) -> None:
    await_all(lab, "alive")
    where = lab.serve_pages("n1")["n1"]
    server, before = Server(lab), all_verdicts(lab)

    for request, allowed in MALFORMED.items():
        said = answer_to(where, request)
        expect(said in allowed, f"{request[:60]!r}: {said!r} instead of {allowed}")

    crowd = [connected(where) for _ in range(CROWD)]
    eventually(lambda: server.files() < OPEN_MAX, "many are let go", seen=server.files)
    for line in crowd[::5]:  # these ask for the live page, and never read it
        with contextlib.suppress(ConnectionError):
            line.sendall(REQUEST.replace(b"/ ", b"/api/live ", 1))
    begin, written = time.monotonic(), 0
    while time.monotonic() - begin < SLOWLY:  # and these say a letter now and then
        for line in crowd:
            with contextlib.suppress(ConnectionError, TimeoutError):
                line.sendall(REQUEST[written % len(REQUEST) :][:1])
        written += 1
        time.sleep(0.5)
    beats_go_on(lab, before)
    eventually(lambda: monitoring.answers(where, "/metrics"), "who asks properly is answered")

    for line in crowd:
        line.close()
    expect(server.most_memory_mb() < MEMORY_MB_MAX, f"{server.most_memory_mb():.0f} MB at most")
    eventually(lambda: server.files() < 32, "nothing of them is left", seen=server.files)


@needs(members="ledger")
def test_nobody_may_serve_it(lab: Lab) -> None:
    """Its unit gives it no rights: the files and the socket that `inquest init` left must do."""
    page = f"{power.TREE_INSIDE}/dashboards/web"
    nobody = "setpriv --reuid=65534 --regid=65534 --clear-groups --bounding-set=-all"
    served = f"cp -r {page} /tmp/page && chmod -R a+rX /tmp/page && ip link set lo up && "
    served += f"({nobody} inquest-webd --page /tmp/page </dev/null >/var/log/webd.log 2>&1 &)"
    lab.must("n1", "sh", "-ec", served)
    look = "from urllib.request import urlopen; print(urlopen('http://{}').read().decode())"

    def says(path: str, word: str) -> bool:
        where = f"127.0.0.1:{monitoring.PORT}/{path}"
        return word in lab.run("n1", "python3", "-c", look.format(where)).out

    eventually(
        lambda: says("metrics", "inquest_build_info"),
        "its metrics can be fetched",
        seen=lambda: lab.run("n1", "cat", "/var/log/webd.log").out,
    )
    expect(says("", "<title>"), "and the page too")
