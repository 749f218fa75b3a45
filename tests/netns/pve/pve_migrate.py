"""The task of `qm migrate`, in the order of QemuMigrate.pm."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import time
from collections.abc import Callable
from pathlib import Path

from pve_drives import need_no_local_medium
from pve_node import NODE, PVE, Refused, change, conf_file, locked, members, pid_of, qmp, remote_qm
from pve_power import Options, end, need_storage, unlocked


def need_no_local_devices(conf: Options) -> None:
    keys = [key for key in conf if re.fullmatch(r"(usb|hostpci|serial|parallel)\d+|ivshmem", key)]
    if local := [key for key in keys if conf[key] not in ("socket", "spice")]:
        raise Refused(f"can't migrate VM which uses local devices: {', '.join(local)}")


def log(text: str) -> None:
    print(time.strftime("%F %T"), text, flush=True)


def hold(point: str) -> None:
    """A test stops the task there with a file."""
    while Path(f"/run/hold-{point}").exists():
        time.sleep(0.05)


def succeeds(step: Callable[[], object]) -> bool:
    """The clean-ups log an error, and go on."""
    try:
        step()
    except (Refused, OSError) as failure:
        log(f"ERROR: {failure}")
        return False
    return True


def setting(options: Options, name: str) -> str:
    """An option of the command comes before `migration` in datacenter.cfg."""
    file = PVE / "datacenter.cfg"
    text = file.read_text() if file.exists() else ""
    found = re.search(rf"(?m)^migration: .*{name}=([^,\s]+)", text)
    return options.get(f"migration_{name}", found[1] if found else "")


def ssh_address(target: str, network: str) -> str:
    """As SSHInfo.pm, it asks the node's own address for the one in the migration network."""
    if replaced := os.environ.get("SSH_INFO_IP"):
        return replaced
    if not network:
        return str(members()[target]["ip"])
    words = ("pvecm", "mtunnel", "-migration_network", network, "-get_migration_ip")
    try:
        found = re.match(r"ip: '(.*)'", remote_qm(target, *words))
    except OSError:
        raise Refused(f"command '/usr/bin/ssh {' '.join(words)}' failed: exit code 255") from None
    if not found:
        raise Refused(f"failed to get ip for node '{target}' in network '{network}'")
    return found[1]


def need_ssh(target: str, address: str) -> None:
    try:
        remote_qm(target, "true", address=address)
    except OSError:
        raise Refused("Can't connect to destination address using public key") from None


def roll_back(vm: str, target: str, address: str, was_paused: bool, why: str) -> None:
    """It resumes the source before it ends the target's copy."""
    log(f"ERROR: online migrate failure - {why}")
    with contextlib.suppress(Refused):
        qmp(vm, "migrate_cancel")
        if qmp(vm, "query-status")["status"] == "postmigrate" and not was_paused:
            qmp(vm, "cont")
    succeeds(lambda: change(vm, lock=""))
    stop = ("stop", vm, "--skiplock", "1", "--migratedfrom", NODE)
    succeeds(lambda: remote_qm(target, *stop, address=address))
    raise Refused("migration problems")


def copy_memory(vm: str, target: str, address: str, was_paused: bool) -> None:
    uri = f"tcp:{address}:{60000 + int(vm)}"
    memory = str(qmp(vm, "query-memory-size-summary")["base-memory"] >> 20)
    there = ("--skiplock", "1", "--migratedfrom", NODE, "--stateuri", uri, "--memory", memory)
    try:
        try:
            remote_qm(target, "start", vm, *there, address=address)
        except (Refused, OSError) as refusal:
            for line in str(refusal).splitlines():
                log(f"[{target}] {line}")
            raise Refused("remote command failed with exit code 255") from None
        qmp(vm, "migrate", uri=uri)
        while (status := (job := qmp(vm, "query-migrate")).get("status")) != "completed":
            if status in ("failed", "cancelled"):
                cause = f" - {job['error-desc']}" if "error-desc" in job else ""
                log(f"migration status error: {status}{cause}")
                raise Refused("aborting")
            time.sleep(0.1)
        hold("after-copy")
    except KeyboardInterrupt:
        roll_back(vm, target, address, was_paused, "interrupted by signal")
    except (Refused, OSError) as failure:
        roll_back(vm, target, address, was_paused, str(failure))


def migration_task(vm: str, options: Options) -> None:
    target = options["target"]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the task's Stop button
    address = ssh_address(target, setting(options, "network"))

    def runs_there(verb: str) -> bool:
        return succeeds(lambda: remote_qm(target, verb, vm, address=address))

    with locked(vm):
        try:
            conf = unlocked(vm, {})
            need_no_local_devices(conf)
            need_storage(conf, target)
            need_no_local_medium(conf)
            need_ssh(target, address)
        except Refused as refusal:
            log(f"ERROR: migration aborted (duration 00:00:00): {refusal}")
            raise Refused("migration aborted") from None
        was_paused = not pid_of(vm) or qmp(vm, "query-status")["status"] == "paused"
        time.sleep(0.4)  # the real ssh takes that long
        log(f"starting migration of VM {vm} to node '{target}' ({address})")
        Path("/run/last-migration").write_text(f"{address} {setting(options, 'type') or 'secure'}")
        change(vm, lock="migrate")
        if pid_of(vm):
            copy_memory(vm, target, address, was_paused)
        hold("before-rename")
        conf_file(vm).rename(conf_file(vm, target))
        is_resumed = was_paused or runs_there("mtunnel-resume")
        time.sleep(0.3)
        end(vm, "quit", 60)
        hold("before-unlock")
        if not runs_there("unlock") or not is_resumed:
            raise Refused("migration problems")
        log("migration finished successfully")
