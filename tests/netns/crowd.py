"""A client that takes more than its share, to run in a node of a lab.

Usage: crowd.py USER KIND PLACE... It prints "ready", and goes on until its input ends.

  idle SOCKET...   holds 150 silent connections to each local socket
  busy SOCKET      asks without a pause on 16 connections
  http REQUEST     sends that on 300 connections to the page, each from another loopback address
"""

from __future__ import annotations

import contextlib
import os
import resource
import select
import socket
import sys


def local(path: str) -> socket.socket:
    line = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    line.connect(path)
    return line


def web(number: int, request: str) -> socket.socket:
    source = (f"127.1.{number // 200}.{number % 200 + 1}", 0)
    line = socket.create_connection(("127.0.0.1", 9740), source_address=source)
    with contextlib.suppress(ConnectionError):
        line.sendall(request.encode())
    return line


def keep_asking(lines: list[socket.socket]) -> None:
    request = b'{"verb":"doctor"}'
    for line in lines * 20:
        line.send(request)
    while not select.select([sys.stdin], [], [], 0)[0]:
        for line in lines:
            assert b'"checks"' in line.recv(1 << 16)
            line.send(request)


def main() -> None:
    user, kind, *places = sys.argv[1:]
    resource.setrlimit(resource.RLIMIT_NOFILE, (2048, 2048))
    if kind == "busy":  # as if it had a processor of its own
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(11))
    os.setuid(int(user))
    if kind == "http":
        held = [web(number, places[0]) for number in range(300)]
    else:
        held = [local(path) for path in places for _ in range(16 if kind == "busy" else 150)]
    print("ready", flush=True)
    if kind == "busy":
        keep_asking(held)
    sys.stdin.read()


if __name__ == "__main__":
    main()
