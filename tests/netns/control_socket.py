"""Asks a node's inquestd itself, over its control socket and without `inquest`."""

from __future__ import annotations

import json
import socket
import time
from typing import Any

from record import Record
from shell import LabError

ANSWER_LIMIT = 10.0  # seconds
ANSWER_BYTES = 1 << 20
KEY_CHANGE_LIMIT = 180.0  # seconds


def ask(record: Record, node: str, verb: str, **more: object) -> dict[str, Any]:
    init = record.nodes[node].init
    if init is None:
        raise LabError(f"{node} is off")
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as control:
        control.settimeout(ANSWER_LIMIT)
        try:
            control.connect(f"/proc/{init.pid}/root/run/inquest/inquestd.sock")
            control.send(json.dumps({"verb": verb, **more}).encode())
            return json.loads(control.recv(ANSWER_BYTES))
        except OSError as failure:
            raise LabError(f"{node}: inquestd cannot be asked: {failure}") from None


def has_fresh_keys(ledger: dict[str, Any]) -> bool:
    return not any(key["waits"] or key.get("in_token") for key in ledger["keys"])


def await_fresh_keys(record: Record, nodes: list[str]) -> None:
    """Returns when the key changes that follow a restore, or a join of 0.5, are over."""
    deadline = time.monotonic() + KEY_CHANGE_LIMIT
    for node in nodes:
        while not has_fresh_keys(ask(record, node, "ledger")):
            if time.monotonic() > deadline:
                raise LabError(f"{node} still accepts the key of a token")
            time.sleep(0.05)
