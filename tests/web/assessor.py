"""Gets the list of a scene from the real `inquest health`, by playing inquestd on a socket."""

from __future__ import annotations

import json
import socket
import subprocess
import tempfile
import threading
from contextlib import suppress
from pathlib import Path

REPLY_BYTES_MAX = 60_000
ETC = Path(__file__).resolve().parents[2] / "packaging/etc"


def answer(listener: socket.socket, replies: dict[str, dict]) -> None:
    """It hangs up on a request that it has no reply to, and ends with its listener."""
    with suppress(OSError):
        while True:
            with listener.accept()[0] as client:
                verb = json.loads(client.recv(4096) or "{}").get("verb")
                text = json.dumps(replies[verb]).encode() if verb in replies else b""
                while text:  # heartbeat/wire/local/reply_pieces.hpp has the format.
                    piece, text = text[:REPLY_BYTES_MAX], text[REPLY_BYTES_MAX:]
                    client.send((b"+" if text else b".") + piece)


def assess(binaries: Path, replies: dict[str, dict]) -> dict:
    with (tempfile.TemporaryDirectory() as folder,
          socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener):
        listener.bind(f"{folder}/inquestd.sock")
        listener.listen()
        daemon = threading.Thread(target=answer, args=(listener, replies), daemon=True)
        daemon.start()
        folders = [f"--etc={ETC}", f"--state={folder}", f"--run={folder}"]
        done = subprocess.run([binaries / "inquest", *folders, "--json", "health"],
                              stdout=subprocess.PIPE, check=False)
        listener.shutdown(socket.SHUT_RDWR)
        daemon.join()
    return json.loads(done.stdout)
