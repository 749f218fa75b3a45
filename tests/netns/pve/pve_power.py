"""The starts and stops of the stand-in's VMs, with their hooks, as in QemuServer.pm."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import socket
import subprocess
import sys
import time
import uuid
from pathlib import Path

import pve_rbd
from pve_drives import (
    drive_arguments, drives, path_of, storage_of, storage_section, write_cloud_init,
)
from pve_node import (
    NODE, RUN, Refused, change, conf_file, is_quorate, load, locked, pid_of, qmp, save, sections,
)

Options = dict[str, str]


def list_failed_task(refusal: Exception) -> None:
    """If this process is a task."""
    if sys.argv[1].startswith("task:"):
        with open("/var/log/pve-tasks", "a") as tasks:
            name = f"{sys.argv[1].removeprefix('task:')}:{sys.argv[2]}:"
            print(name, *str(refusal).split(), file=tasks)


def is_hot_pluggable(key: str, value: str, old: str) -> bool:
    """Not the size, a disk on IDE or SATA, or another cache mode."""
    if re.fullmatch(r"(ide|sata|efidisk)\d+", key):
        return "media=cdrom" in value
    caches = [re.findall(r"cache=\w+", text) for text in (value, old or value)]
    return key not in ("memory", "cores", "sockets") and caches[0] == caches[1]


def defer_changes(vm: str, options: Options) -> Options:
    """Returns the keys that change at once. The others wait for the VM's stop or start."""
    pending = {
        key: value for key, value in options.items()
        if pid_of(vm) and not is_hot_pluggable(key, value, load(vm).get(key, ""))
    }
    if pending:
        save(vm, sections(vm) | {"PENDING": sections(vm).get("PENDING", {}) | pending})
    return {key: value for key, value in options.items() if key not in pending}


def apply_pending(vm: str) -> None:
    parts = sections(vm)
    if pending := parts.pop("PENDING", None) or parts.pop("pve:pending", None):
        deleted = dict.fromkeys(re.findall(r"[\w-]+", pending.pop("delete", "")), "")
        save(vm, parts | {"": parts[""] | deleted | pending})


def need_processors(conf: Options) -> None:
    allowed = os.sysconf("SC_NPROCESSORS_ONLN")
    if int(conf.get("cores", 1)) * int(conf.get("sockets", 1)) > allowed:
        raise Refused(f"MAX {allowed} vcpus allowed per VM on this node")


def need_quorum() -> None:
    if not is_quorate():
        raise Refused("cluster not ready - no quorum?")


def unlocked(vm: str, options: Options) -> Options:
    conf = load(vm, options.get("migratedfrom", NODE))
    if "lock" in conf and "skiplock" not in options:
        raise Refused(f"VM is locked ({conf['lock']})")
    return conf


def need_storage(conf: Options, node: str) -> None:
    for name in filter(None, map(storage_of, drives(conf).values())):
        section = storage_section(name)
        nodes = re.search(r"\tnodes (\S+)", section)
        if "\tdisable" in section:
            raise Refused(f"storage '{name}' is disabled")
        if nodes and node not in nodes[1].split(","):
            raise Refused(f"storage '{name}' is not available on node '{node}'")


def run_hook(vm: str, conf: Options, phase: str) -> None:
    """Only `pre-start` can refuse."""
    if not (volume := conf.get("hookscript")):
        return
    script = path_of({"file": volume})
    if not os.access(script, os.X_OK):
        why = f"script '{volume}' "
        why += "is not executable" if Path(script).exists() else "does not exist"
    elif code := subprocess.call([script, vm, phase], stderr=sys.stdout):
        why = f"command '{script} {vm} {phase}' failed: exit code {code}"
    else:
        return
    if phase == "pre-start":
        raise Refused(f"hookscript error for {vm} on {phase}: {why}")
    print(f"hookscript error for {vm} on {phase}: {why}", file=sys.stderr)


def pass_assertion(vm: str) -> None:
    time.sleep(0.3)  # it builds QEMU's command line, and activates the volumes
    for drop_in in Path(f"/etc/systemd/system/{vm}.scope.d").glob("*.conf"):
        asserted = drop_in.read_text().partition("AssertPathExists=")[2].strip()
        if not Path(asserted.replace("%N", vm)).exists():
            raise Refused("start failed: systemd job failed")


def devices(vm: str, conf: Options) -> str:
    """As config_to_command in QemuServer.pm, except that a display is there only on request."""
    words = " -device VGA" if conf.get("vga") == "std" else ""
    if conf.get("agent") == "1":
        words += f""" -chardev socket,path={RUN}/{vm}.qga,server=on,wait=off,id=qga0
            -device virtio-serial -device virtserialport,chardev=qga0,name=org.qemu.guest_agent.0"""
    if "watchdog" in conf:
        watchdog = dict(part.split("=") for part in conf["watchdog"].split(","))
        words += f" -device {watchdog.get('model', 'i6300esb')}"
        words += f" -watchdog-action {watchdog['action']}" if "action" in watchdog else ""
    return f"{words} {conf.get('args', '')}"


def launch(vm: str, conf: Options, options: Options, tpm: list[str]) -> None:
    words = f"""qemu-system-x86_64 -name guest={conf["name"]},debug-threads=on -nodefaults
        -display none -m {options.get("memory", conf["memory"])} -no-shutdown -daemonize
        -pidfile /var{RUN}/{vm}.pid {drive_arguments(conf)}
        -qmp unix:{RUN}/{vm}.qmp,server=on,wait=off
        -chardev socket,id=events,path=/run/qmeventd.sock,reconnect=1
        -mon events,mode=control"""
    words += f" -S -incoming {options['stateuri']}" if "stateuri" in options else ""
    words += " -S" if "paused" in options else ""
    words += devices(vm, conf)
    call = shlex.split(words) + tpm
    try:
        code = subprocess.call(call, timeout=float(options.get("timeout", 30)))
    except subprocess.TimeoutExpired:
        # As run_command in Tools.pm, it kills only its child, which has forked QEMU by now.
        raise Refused(f"start failed: command '{shlex.join(call)}' failed: got timeout") from None
    if code != 0:
        raise Refused("start failed: QEMU exited with code 1")


def start_under_lock(vm: str, options: Options) -> None:
    lock = load(vm, options.get("migratedfrom", NODE)).get("lock")
    if lock == "backup" and pid_of(vm):  # the guest begins in the backup's QEMU, without a hook
        if qmp(vm, "query-status")["status"] == "shutdown":
            qmp(vm, "system_reset")
        qmp(vm, "cont")
        return
    is_hibernated = lock == "suspended"
    conf = unlocked(vm, options | ({"skiplock": "1"} if is_hibernated else {}))
    if pid_of(vm):
        raise Refused(f"VM {vm} already running")
    (RUN / f"{vm}.reboot").unlink(missing_ok=True)
    has_pending = "PENDING" in sections(vm, options.get("migratedfrom", NODE))
    if has_pending and not is_hibernated and not options.keys() & {"stateuri", "skippending"}:
        apply_pending(vm)
        conf = load(vm)
    if "migratedfrom" not in options:
        write_cloud_init(conf)
    for key in drives(conf).keys() & options.keys():  # offline_volumes
        conf[key] = conf[key].replace(drives(conf)[key]["file"], options[key])
    os.environ["PVE_MIGRATED_FROM"] = options.get("migratedfrom", "")
    run_hook(vm, conf, "pre-start")
    need_storage(conf, NODE)
    need_processors(conf)
    pass_assertion(vm)
    with pve_rbd.swtpm(vm, conf, is_migration="migratedfrom" in options) as tpm:
        launch(vm, conf, options, tpm)
    if is_hibernated:
        change(vm, lock="", vmstate="")
    run_hook(vm, conf, "post-start")


def vm_start(vm: str, options: Options) -> None:
    with locked(vm):
        start_under_lock(vm, options)


def startup_of(conf: Options) -> dict[str, int]:
    parts = (part.rpartition("=") for part in conf.get("startup", "").split(",") if part)
    return {key or "order": int(number) for key, _, number in parts}


def shut_down_by_agent(vm: str) -> bool:
    """False if no agent answers a ping within three seconds."""
    with socket.socket(socket.AF_UNIX) as line, contextlib.suppress(OSError):
        line.settimeout(3)
        line.connect(str(RUN / f"{vm}.qga"))
        line.sendall(b'{"execute":"guest-ping"}\n')
        if b"return" in line.makefile("rb").readline():
            line.sendall(b'{"execute":"guest-shutdown"}\n')
            return True
    return False


def end(vm: str, command: str, seconds: float) -> None:
    with contextlib.suppress(Refused):
        if command != "system_powerdown" or not shut_down_by_agent(vm):
            qmp(vm, command)
    deadline = time.monotonic() + seconds
    while pid_of(vm):
        if time.monotonic() > deadline:
            raise Refused("VM quit/powerdown failed - got timeout")
        time.sleep(0.02)


def stop_under_lock(vm: str, options: Options, command: str) -> None:
    conf = unlocked(vm, options)
    if not pid_of(vm):
        return
    if "migratedfrom" not in options:
        run_hook(vm, conf, "pre-stop")
    try:
        end(vm, command, float(options.get("timeout", startup_of(conf).get("down") or 60)))
    except Refused:
        if options.get("forceStop") != "1":
            raise
        print("VM still running - terminating now with SIGTERM", file=sys.stderr)
        end(vm, "quit", 10)
    time.sleep(0.5)  # it looks once a second, and then cleans up
    pve_rbd.deactivate_volumes(conf)
    if "migratedfrom" not in options:
        apply_pending(vm)


def stop(vm: str, options: Options, command: str = "quit") -> None:
    with locked(vm):
        stop_under_lock(vm, options, command)


def shutdown(vm: str, options: Options) -> None:
    stop(vm, options, "system_powerdown")


def reboot(vm: str, options: Options) -> None:
    """`qm cleanup` starts it again."""
    with locked(vm):
        if not pid_of(vm):
            raise Refused(f"VM {vm} not running")
        (RUN / f"{vm}.reboot").touch()
        try:
            stop_under_lock(vm, options, "system_powerdown")
        except Refused:
            (RUN / f"{vm}.reboot").unlink()
            raise


def cleanup(vm: str) -> bool:
    """As in Proxmox VE 8, which calls `post-stop` here. Returns whether a reboot is requested."""
    if not conf_file(vm).exists():
        return False
    with locked(vm, 60):
        if pid_of(vm):
            raise Refused("vm still running")
        pve_rbd.deactivate_volumes(load(vm))
        (RUN / f"{vm}.pid").unlink(missing_ok=True)
        run_hook(vm, load(vm), "post-stop")
        is_reboot = (RUN / f"{vm}.reboot").exists()
        (RUN / f"{vm}.reboot").unlink(missing_ok=True)
    return is_reboot


def suspend(vm: str, options: Options) -> None:
    """Hibernation calls no hook. Debian's QEMU saves no memory, so the guest boots afterwards."""
    with locked(vm):
        unlocked(vm, options)
        qmp(vm, "stop")
        if "todisk" not in options:
            return
        change(vm, lock="suspending", vmstate=f"san:vm-{vm}-state-suspend")
    time.sleep(1)
    with locked(vm):
        with contextlib.suppress(Refused):
            qmp(vm, "quit")
        change(vm, lock="suspended")


def snapshot(vm: str, options: Options) -> None:
    """Of the settings only. It has every key, also `hookscript`."""
    with locked(vm):
        save(vm, sections(vm) | {options["target"]: unlocked(vm, options)})


def rollback(vm: str, options: Options) -> None:
    with locked(vm):
        stop_under_lock(vm, {"timeout": "5"}, "quit")
        change(vm, lock="rollback")
    time.sleep(1)  # it rolls the volumes back
    with locked(vm):
        save(vm, sections(vm) | {"": sections(vm)[options["target"]]})
    if "start" in options:
        vm_start(vm, {})


def clone(vm: str, options: Options) -> None:
    """The new ID must have a disk in the lab. The clone gets a uuid, and inherits the rest."""
    new = options["target"]
    own = {"virtio0": load(vm)["virtio0"].replace(vm, new), "smbios1": f"uuid={uuid.uuid4()}"}
    save(new, {"": load(vm) | own | {"name": options.get("name", "clone")}})
