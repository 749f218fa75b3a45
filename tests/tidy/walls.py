#!/usr/bin/python3
"""Shows that the walls between the modules stand: who may not include a module cannot compile it.

The compiler is asked, with each module's include path, for a header of every module. It must find
those that the design allows, and no other.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

# Who may include whom, directly. The build must say the same; where it says more, a wall is gone.
MAY_INCLUDE = {
    "fence": ["config", "service", "wire"],
    "agreement": ["placement", "wire"],
    "api": ["wire"],
    "api_client": ["api", "service"],
    "base": [],
    "bus": ["threads", "wire"],
    "cli": ["cli_drill", "cli_import", "cli_setup", "netconsole"],
    "cli_arguments": ["config", "notify", "vm_options"],
    "cli_client": ["api_client", "cli_arguments", "cli_text", "health_host", "service"],
    "cli_commands": [
        "cli_remote", "cli_vm_file", "evidence", "machine", "netmon", "proxmox_config", "rdma",
        "watchdog",
    ],
    "cli_drill": ["cli_commands"],
    "cli_import": ["cli_commands", "cli_import_pacemaker"],
    "cli_import_pacemaker": ["cli_import_plan", "config"],
    "cli_import_plan": ["api", "proxmox_config", "vm_options"],
    "cli_remote": ["cli_client"],
    "cli_setup": ["cli_setup_plan"],
    "cli_setup_plan": ["cli_setup_steps", "forecast"],
    "cli_setup_steps": ["cli_commands", "netconsole", "netmon"],
    "cli_text": ["api", "ceph", "config", "health", "incidents", "wire", "vm_options"],
    "cli_vm_file": ["api", "cli_arguments", "cli_text"],
    "config": ["core_cluster"],
    "core_cluster": ["core_settings"],
    "core_detector": ["core_settings"],
    "core_node": ["core_detector"],
    "core_settings": ["base"],
    "daemon": ["daemon_node", "machine"],
    "daemon_clients": ["daemon_host", "fencing", "guests"],
    "daemon_control": ["api", "health_host", "vm_options",
                       "daemon_events", "daemon_membership", "daemon_network", "daemon_supervisor",
                       "forecast"],
    "daemon_events": ["daemon_host", "incidents", "store"],
    "daemon_host": ["config", "reboot_reason", "service", "threads", "wire"],
    "daemon_membership": ["bus", "daemon_clients", "store"],
    "daemon_network": ["daemon_host", "netmon", "rdma"],
    "daemon_node": ["daemon_control", "netconsole"],
    "daemon_supervisor": ["daemon_host", "paths", "watchdog"],
    "fencing": ["agreement"],
    "files": ["base"],
    "forecast": ["agreement", "config"],
    "guests": ["agreement", "api", "config", "domain", "vm_options"],
    "health": ["api", "reboot_reason"],
    "health_host": ["api_client", "health"],
    "incidents": ["core_node", "reboot_reason"],
    "ledger": ["base"],
    "machine": ["core_cluster", "files"],
    "netconsole": ["config", "files", "service"],
    "notify": ["health", "incidents", "wire"],
    "notifyd": ["config", "health_host", "notify", "service"],
    "options": [],
    "paths": ["service", "threads", "wire"],
    "placement": ["core_cluster"],
    "reboot_reason": ["core_settings", "files", "wall"],
    "service": ["base"],
    "store": ["ledger", "threads"],
    "threads": ["base"],
    "vm_options": ["config", "wire_local"],
    "wall": ["base"],
    "watchdog": ["config", "files", "service", "threads", "wire"],
    "web": ["config", "files", "health", "incidents", "service", "wire"],
    "wire": ["wire_beats", "wire_local"],  # a group without files of its own
    "wire_beats": ["core_node", "wire_bytes"],
    "wire_bus": ["core_cluster", "ledger", "wire_bytes"],
    "wire_bytes": ["base"],
    "wire_local": ["core_node", "wire_bus"],
    "netmon": ["core_node"],
    "rdma": ["paths"],
    "redundancy": ["daemon_control", "sim_judges"],
    "sim": ["sim_cells", "sim_picture", "sim_whatif"],
    "sim_cells": ["sim_swarm"],
    "sim_judges": ["sim_story"],
    "sim_picture": ["sim_story"],
    "sim_story": ["sim_world"],
    "sim_swarm": ["sim_judges"],
    "sim_whatif": ["sim_world"],
    "sim_world": ["ceph_rules", "fencing", "guests", "libvirt_xml", "machine", "proxmox_rules"],
    "vmguard": ["ceph", "migration", "proxmox", "vmguard_writes"],
    "migration": ["config", "vmguard_libvirt"],
    "ceph": ["ceph_rules", "service"],
    "ceph_rules": ["domain", "wire"],
    "domain": ["core_cluster"],
    "qemu": ["files"],
    "vmguard_lanes": ["files", "service"],
    "vmguard_writes": ["files", "storage"],
    "vmguard_libvirt": ["evidence", "files", "libvirt_xml", "qemu", "vmguard_lanes"],
    "libvirt_xml": ["vmguard_rules"],
    "proxmox": [
        "api_client", "config", "evidence", "incidents", "proxmox_rules", "qemu", "vmguard_lanes",
    ],
    "proxmox_rules": ["proxmox_config", "vmguard_rules"],
    "proxmox_config": ["domain", "files"],
    "vmguard_rules": ["domain", "wire"],
    "evidence": ["service", "storage"],
    "storage": ["domain"],
}


@dataclass(frozen=True)
class Module:
    """A module as the build describes it: its folder and the include path of those who use it."""

    name: str
    header: str
    includes: tuple[str, ...]


def modules(description: Path, root: Path) -> list[Module]:
    """The modules of the build; one whose folder has no header yet has nothing to include."""
    found = []
    for target, entry in json.loads(description.read_text()).items():
        headers = sorted((root / entry["folder"]).glob("*.hpp"))
        if headers:
            header = str(headers[0].relative_to(root))
            includes = tuple(part for part in entry["includes"].split(";") if part)
            found.append(Module(target.removeprefix("inquest_"), header, includes))
    return found


def reach(name: str) -> set[str]:
    """All modules that `name` may include, its own and those of its uses among them."""
    return {name}.union(*(reach(used) for used in MAY_INCLUDE[name]))


def judge(compiler: str, user: Module, present: list[Module]) -> list[str]:
    """The faults in the walls around one module."""
    probe = "".join(f'#if __has_include(<{one.header}>)\n{one.name}\n#endif\n' for one in present)
    command = [compiler, "-E", "-P", "-x", "c++", *(f"-I{view}" for view in user.includes), "-"]
    seen = set(subprocess.check_output(command, input=probe, text=True).split())
    allowed = reach(user.name) - {"wire"}
    return [
        f"{user.name} {'cannot' if name in allowed else 'must not'} include {name}: see its USES"
        for name in sorted(seen ^ allowed)
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--compiler", default="g++")
    parser.add_argument("--root", type=Path, required=True, help="the source tree")
    parser.add_argument("description", type=Path, help="modules.json of the build")
    arguments = parser.parse_args()

    present = modules(arguments.description, arguments.root)
    strangers = [module.name for module in present if module.name not in MAY_INCLUDE]
    if strangers:
        print(f"walls: {', '.join(strangers)}: not in MAY_INCLUDE: say there whom it may include")
        return 1
    pairs = [(user, used) for user in present for used in present]
    wrong = [fault for user in present for fault in judge(arguments.compiler, user, present)]
    if "core_node" in reach("core_cluster") or "core_cluster" in reach("core_node"):
        wrong.append("core/node and core/cluster must not know each other")
    for answer in wrong:
        print(f"walls: {answer}")
    forbidden = sum(used.name not in reach(user.name) for user, used in pairs)
    allowed = len(pairs) - forbidden
    print(f"walls: {len(present)} modules, {forbidden} forbidden and {allowed} allowed includes")
    return 1 if wrong or not forbidden else 0


if __name__ == "__main__":
    sys.exit(main())
