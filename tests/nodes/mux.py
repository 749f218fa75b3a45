"""A stand-in for the watchdog-mux of Proxmox VE, for one client. It runs inside a node.

It leaves the device armed when it is stopped with a client, or when the client leaves without 'V'.
"""

import fcntl
import os
import select
import signal
import socket
import struct

WDIOC_SETTIMEOUT = 0xC0045706


def main() -> None:
    device = os.open("/dev/watchdog", os.O_WRONLY)
    fcntl.ioctl(device, WDIOC_SETTIMEOUT, struct.pack("i", 10))
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    door = socket.socket(socket.AF_UNIX)
    door.bind("/run/watchdog-mux.sock")
    door.listen()
    client, last = None, b""
    while signal.SIGTERM not in signal.sigpending():
        os.write(device, b"\0")
        if not select.select([client or door], [], [], 0.2)[0]:
            continue
        if client is None:
            client = door.accept()[0]
        elif said := client.recv(64):
            last = said[-1:]
        elif last == b"V":
            client = None
        else:
            return
    if client is None:
        os.write(device, b"V")


if __name__ == "__main__":
    main()
