"""The files, locks and QEMU monitors of one stand-in node."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import socket
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

NODE = socket.gethostname()
PVE = Path("/etc/pve")
RUN = Path("/run/qemu-server")
SSH_PORT = 22
#: vzdump locks this file of a VM, in place of its connection to qmeventd.
BACKUP_HANDLE = "/run/qemu-server/{}.backup"
#: `pct` has the files and locks of containers, and every other program those of VMs.
IS_PCT = Path(sys.argv[0]).name == "pct"


class Refused(Exception):
    """Carries the text that Proxmox VE prints."""


def members() -> Any:
    return json.loads((PVE / ".members").read_text())["nodelist"]


def is_quorate() -> bool:
    return bool(os.lstat(PVE / "local").st_mode & 0o200)


def ha_resources() -> dict[str, dict[str, str]]:
    """The sections of resources.cfg, by names such as `vm:101`."""
    resources: dict[str, dict[str, str]] = {}
    for line in (PVE / "ha/resources.cfg").read_text().splitlines():
        key, _, value = line.strip().partition(" ")
        if key in ("vm:", "ct:"):
            keys = resources[key + value] = {}
        elif key and not key.startswith("#"):
            keys[key] = value
    return resources


def in_ha() -> list[str]:
    return [sid[3:] for sid, keys in ha_resources().items() if keys.get("state") != "ignored"]


def conf_file(vm: str, node: str = NODE) -> Path:
    return PVE / f"nodes/{node}/{'lxc' if IS_PCT else 'qemu-server'}/{vm}.conf"


def sections(vm: str, node: str = NODE) -> dict[str, dict[str, str]]:
    """The current settings under the empty name, and the snapshots."""
    try:
        text = "[]\n" + conf_file(vm, node).read_text()
    except FileNotFoundError:
        name = conf_file(vm, node).relative_to(PVE)
        raise Refused(f"Configuration file '{name}' does not exist") from None
    parts = (part.partition("]\n") for part in f"\n{text}".split("\n[")[1:])
    return {
        name: dict(line.split(": ", 1) for line in keys.splitlines() if line)
        for name, _, keys in parts
    }


def load(vm: str, node: str = NODE) -> dict[str, str]:
    return sections(vm, node)[""]


def save(vm: str, all_sections: dict[str, dict[str, str]]) -> None:
    """An empty value deletes its key."""
    lines = []
    for name, keys in sorted(all_sections.items()):
        lines += [f"\n[{name}]\n"] if name else []
        lines += [f"{key}: {value}\n" for key, value in sorted(keys.items()) if value]
    draft = conf_file(vm).with_suffix(f".conf.tmp.{os.getpid()}")
    draft.write_text("".join(lines))
    draft.rename(conf_file(vm))


def change(vm: str, **keys: str) -> None:
    save(vm, sections(vm) | {"": load(vm) | keys})


@contextlib.contextmanager
def locked(vm: str, seconds: int = 10) -> Iterator[None]:
    name = f"/run/lock/qemu-server/lock-{vm}.conf"
    name = f"/run/lock/lxc/pve-config-{vm}.lock" if IS_PCT else name
    with open(name, "a") as file:
        for tries in range(50 * seconds):
            with contextlib.suppress(BlockingIOError):
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            if tries == 0:
                print("trying to acquire lock...", file=sys.stderr, flush=True)
            time.sleep(0.02)
        else:
            raise Refused(f"can't lock file '{name}' - got timeout")
        yield


def pid_of(vm: str) -> int:
    """0: no QEMU of it runs."""
    with contextlib.suppress(OSError, ValueError):
        pid = int((RUN / f"{vm}.pid").read_text())
        if f"/{vm}.pid" in Path(f"/proc/{pid}/cmdline").read_text():
            return pid
    return 0


def qmp(vm: str, command: str, /, **arguments: object) -> Any:
    with socket.socket(socket.AF_UNIX) as line, contextlib.suppress(OSError):
        line.connect(str(RUN / f"{vm}.qmp"))
        line.settimeout(5)
        asked = json.dumps({"execute": command, "arguments": arguments, "id": "qm"})
        with line.makefile() as answers:
            for answer in map(json.loads, answers):
                if "QMP" in answer:
                    line.sendall(b'{"execute":"qmp_capabilities"}' + asked.encode())
                elif answer.get("id") == "qm":
                    return answer.get("return", {})
    raise Refused(f"VM {vm} qmp command '{command}' failed - got timeout")


def remote_qm(node: str, *words: str, address: str = "") -> str:
    """As over ssh: it waits without a limit for a node that has vanished. The first word may be
    `pct`, `pvecm` or `true`, which then runs in place of qm."""
    with socket.create_connection((address or members()[node]["ip"], SSH_PORT)) as line:
        line.sendall(json.dumps(words).encode() + b"\n")
        code, said = json.loads(line.makefile().readline() or '[255, "connection closed"]')
    if code != 0:
        raise Refused(said)
    return str(said)
