#!/usr/bin/python3
"""Prints a release's traffic.txt: record_traffic.py FOLDER-OF-ITS-PROGRAMS. Needs strace."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator

import power
from check import eventually
from guests import hosts, start_guarded
from laboratory import Lab
from plan import Plan

STRACE = "strace -ff -yy -xx -s 9999 -e trace=%net,read,write,pwrite64 -o /var/log/trace"


def messages(call: str) -> Iterator[tuple[str, bytes]]:
    place, _, rest = call.partition(">, ")
    place = place.encode().decode("unicode_escape")
    sent = call.startswith(("send", "write", "pwrite"))
    for message in rest.split("msg_hdr="):
        pattern = r'iov_base="([^"]*)"' if "iov_base" in message else r'^"([^"]*)"'
        data = bytes.fromhex("".join(re.findall(pattern, message)).replace("\\x", ""))
        if len(data) < 4 or "MSG_PEEK" in call:
            continue
        if data.startswith(b"INB"):
            yield "bus", data
        elif ":7740" in place and sent:
            yield "size-probe" if data.startswith(b"INS") else "beat", data
        elif "/run/lab/disk" in place and sent:
            yield "slot", data.rstrip(b"\0")
        elif "guard.sock" in place:
            yield "to-guard" if sent else "from-guard", data
        elif "fenced.sock" in place:
            yield "from-fenced" if sent else "to-fenced", data
        elif "inquestd.sock" in place and not sent:
            yield "request", data


def record(lab: Lab) -> None:
    for node in ("n1", "n2"):
        command = f"{STRACE} -p $(pgrep -d, -x 'inquestd|inquest-fenced')"
        power.launch(lab.record(), node, command, "/dev/null")
    start_guarded(lab, "n1", "vm1")
    for words in ("fence test n3", "vm move vm1 n3", "maintenance on n2", "maintenance off n2"):
        lab.must("n1", "inquest", *words.split())
    lab.kill("n3")
    eventually(lambda: hosts(lab, "vm1"), "vm1 fails over")
    print("keys", lab.must("n1", "cat", "/etc/inquest/keys/cluster.keys").out.encode().hex())
    samples = {
        (kind, len(data), data[12:13] if kind == "bus" else b""): data
        for trace in power.home(lab.record(), "n1").parent.glob("n?/log/trace.*")
        for call in trace.read_text().splitlines()[:-1]
        for kind, data in messages(call)
    }
    for (kind, *_), data in sorted(samples.items()):
        print(kind, data.hex())


if __name__ == "__main__":
    recorded = Lab(f"t{os.getpid()}")
    try:
        recorded.up(Plan(vms=1, disk=True, members="ledger", binaries=sys.argv[1]))
        record(recorded)
    finally:
        recorded.down()
