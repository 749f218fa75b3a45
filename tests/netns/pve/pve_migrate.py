"""The task of `qm migrate`, in the order of QemuMigrate.pm."""

from __future__ import annotations

import contextlib
import re
import signal
import time
from collections.abc import Callable
from pathlib import Path

from pve_node import NODE, Refused, change, conf_file, locked, members, pid_of, qmp, remote_qm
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


def roll_back(vm: str, target: str, was_paused: bool, why: str) -> None:
    """It resumes the source before it ends the target's copy."""
    log(f"ERROR: online migrate failure - {why}")
    with contextlib.suppress(Refused):
        qmp(vm, "migrate_cancel")
        if qmp(vm, "query-status")["status"] == "postmigrate" and not was_paused:
            qmp(vm, "cont")
    succeeds(lambda: change(vm, lock=""))
    succeeds(lambda: remote_qm(target, "stop", vm, "--skiplock", "1", "--migratedfrom", NODE))
    raise Refused("migration problems")


def copy_memory(vm: str, target: str, was_paused: bool) -> None:
    uri = f"tcp:{members()[target]['ip']}:{60000 + int(vm)}"
    memory = str(qmp(vm, "query-memory-size-summary")["base-memory"] >> 20)
    there = ("--skiplock", "1", "--migratedfrom", NODE)
    try:
        try:
            remote_qm(target, "start", vm, *there, "--stateuri", uri, "--memory", memory)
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
        roll_back(vm, target, was_paused, "interrupted by signal")
    except (Refused, OSError) as failure:
        roll_back(vm, target, was_paused, str(failure))


def migration_task(vm: str, options: Options) -> None:
    target = options["target"]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the task's Stop button
    with locked(vm):
        try:
            conf = unlocked(vm, {})
            need_no_local_devices(conf)
            need_storage(conf, target)
        except Refused as refusal:
            log(f"ERROR: migration aborted (duration 00:00:00): {refusal}")
            raise Refused("migration aborted") from None
        was_paused = not pid_of(vm) or qmp(vm, "query-status")["status"] == "paused"
        time.sleep(0.4)  # it tests ssh
        log(f"starting migration of VM {vm} to node '{target}'")
        change(vm, lock="migrate")
        if pid_of(vm):
            copy_memory(vm, target, was_paused)
        hold("before-rename")
        conf_file(vm).rename(conf_file(vm, target))
        is_resumed = was_paused or succeeds(lambda: remote_qm(target, "mtunnel-resume", vm))
        time.sleep(0.3)
        end(vm, "quit", 60)
        if not succeeds(lambda: remote_qm(target, "unlock", vm)) or not is_resumed:
            raise Refused("migration problems")
        log("migration finished successfully")
