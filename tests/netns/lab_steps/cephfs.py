"""A CephFS in the Ceph of a lab, with its metadata servers in the nodes."""

from __future__ import annotations

from typing import Any

import ceph_line
import power
from check import eventually
from laboratory import Lab
from unpacked import unpacked

CAPS = ["mon", "allow profile mds", "osd", "allow *", "mds", "allow *"]


def make_file_system(lab: Lab) -> None:
    for pool in ("names", "files"):
        ceph_line.command(lab.name, "osd pool create", pool=pool, pg_num=1)
    ceph_line.command(lab.name, "fs new", fs_name="isos", metadata="names", data="files")
    rights = ["mon", "allow *", *CAPS[2:]]
    ceph_line.command(lab.name, "auth caps", entity="client.admin", caps=rights)


def servers(lab: Lab) -> dict[str, str]:
    """The state of each by its name."""
    fs_map = ceph_line.command(lab.name, "fs dump")
    ranked: list[Any] = list(fs_map["filesystems"][0]["mdsmap"]["info"].values())
    return {one["name"]: one["state"] for one in fs_map["standbys"] + ranked}


def await_server(lab: Lab, name: str, state: str, seconds: int = 60) -> None:
    eventually(
        lambda: servers(lab).get(name) == state, f"{name} is {state}", seconds, lambda: servers(lab)
    )


def start_server(lab: Lab, name: str, state: str) -> None:
    """On the node with which the name begins."""
    entity, folder = f"mds.{name}", ceph_line.folder(lab.name)
    (made,) = ceph_line.command(lab.name, "auth get-or-create", entity=entity, caps=CAPS)
    (folder / f"{entity}.keyring").write_text(f"[{entity}]\nkey = {made['key']}\n")
    command = f"{unpacked('ceph-mds')}/usr/bin/ceph-mds -f -i {name}"
    power.launch(lab.record(), name[:2], command, f"{folder}/{entity}.out")
    await_server(lab, name, state)
