"""Backups, restores and the removal of VMs, as in VZDump.pm, VZDump/QemuServer.pm and API2/Qemu.pm.
An archive has only the VM's settings."""

from __future__ import annotations

import fcntl
import json
import subprocess
import sys
import time
import uuid
from pathlib import Path

from pve_node import BACKUP_HANDLE, Refused, change, conf_file, load, locked, pid_of, qmp, save
from pve_power import Options, stop, unlocked, vm_start


def call_qm(verb: str, vm: str) -> None:
    if subprocess.call(["qm", verb, vm, "--skiplock", "1"]) != 0:
        raise Refused(f"command 'qm {verb} {vm} --skiplock' failed")


def archive(vm: str, was_running: bool, was_paused: bool) -> None:
    """A VM that is off gets a paused QEMU, which goes on as the guest if one ran before."""
    Path(f"/var/lib/vz/vzdump-qemu-{vm}").write_text(json.dumps(load(vm) | {"lock": ""}))
    if not pid_of(vm):
        vm_start(vm, {"skiplock": "1", "paused": "1"})
    qemu = pid_of(vm)
    with open(BACKUP_HANDLE.format(vm), "a") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        if was_running and not was_paused:
            qmp(vm, "cont")
        time.sleep(3)
        while Path("/run/hold-backup").exists():  # for tests
            time.sleep(0.05)
        if pid_of(vm) != qemu:
            raise Refused(f"VM {vm} not running")
        if qmp(vm, "query-status")["status"] == "prelaunch" and not was_running:
            stop(vm, {"skiplock": "1"})


def backup(vm: str, options: Options) -> None:
    was_running = bool(pid_of(vm))
    was_paused = was_running and qmp(vm, "query-status")["status"] == "paused"
    mode = options.get("mode", "snapshot") if was_running else ""
    with locked(vm):
        unlocked(vm, {})
        change(vm, lock="backup")
    last_verb = ""
    try:
        if mode == "stop":
            call_qm("shutdown", vm)
            last_verb = "start"
        elif mode == "suspend" and not was_paused:
            call_qm("suspend", vm)
            last_verb = "resume"
        archive(vm, was_running, was_paused)
    finally:
        with locked(vm):
            change(vm, lock="")
        try:
            if last_verb == "resume" or (last_verb and not pid_of(vm)):
                call_qm(last_verb, vm)
        except Refused as warning:
            print(warning, file=sys.stderr)


def restore(vm: str, options: Options) -> None:
    """qm restore ID --archive FILE, for qmrestore. To run, the ID must have a disk in the lab."""
    if conf_file(vm).exists() and "force" not in options:
        raise Refused(f"VM {vm} already exists")
    if pid_of(vm):
        raise Refused(f"unable to restore VM {vm} - vm is running")
    conf = json.loads(Path(options["archive"]).read_text())
    with locked(vm, 5):
        save(vm, {"": (unlocked(vm, {}) if conf_file(vm).exists() else {}) | {"lock": "create"}})
    with locked(vm, 1):
        time.sleep(1)  # it writes the volumes
        disk = conf["virtio0"].replace(options["archive"].rpartition("-")[2], vm)
        save(vm, {"": conf | {"virtio0": disk, "name": options.get("name", conf["name"])}})


def create(vm: str, options: Options) -> None:
    """Each new VM gets a uuid and the time of its creation."""
    with locked(vm, 5):
        if conf_file(vm).exists():
            raise Refused(f"unable to create VM {vm} - VM {vm} already exists")
        save(vm, {"": {"lock": "create"}})
    identity = {"smbios1": f"uuid={uuid.uuid4()}", "meta": f"ctime={int(time.time())}"}
    with locked(vm, 1):
        save(vm, {"": identity | options})


def destroy(vm: str, _: Options) -> None:
    with locked(vm):
        unlocked(vm, {})
        if pid_of(vm):
            raise Refused(f"VM {vm} is running - destroy failed")
        conf_file(vm).unlink()
