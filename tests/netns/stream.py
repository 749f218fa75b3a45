"""Runs inside a node: one end of a TCP connection that is never opened again.

    stream.py serve ADDRESS    echoes all that arrives
    stream.py send ADDRESS     sends large blocks and awaits each echo; prints `open`, and then for
                               each line of its input the longest pause since the last
"""

from __future__ import annotations

import select
import socket
import sys
import time

PORT = 6800
BLOCK = bytes(20_000)


def serve(address: str) -> None:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with socket.create_server((address, PORT), family=family) as server:
        print("listening", flush=True)
        connection = server.accept()[0]
        while data := connection.recv(len(BLOCK)):
            connection.sendall(data)


def exchange(connection: socket.socket) -> float:
    began = time.monotonic()
    connection.sendall(BLOCK)
    missing = len(BLOCK)
    while missing:
        missing -= len(connection.recv(missing) or sys.exit("the connection has ended"))
    return time.monotonic() - began


def send(address: str) -> None:
    with socket.create_connection((address, PORT), timeout=60) as connection:
        exchange(connection)
        print("open", flush=True)
        longest = 0.0
        while True:
            is_asked = select.select([sys.stdin], [], [], 0.05)[0]
            longest = max(longest, exchange(connection))
            if is_asked:
                if not sys.stdin.readline():
                    return
                print(longest, flush=True)
                longest = 0.0


if __name__ == "__main__":
    {"serve": serve, "send": send}[sys.argv[1]](sys.argv[2])
