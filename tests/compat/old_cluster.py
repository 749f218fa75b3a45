"""Today's programs on the files that a release's cluster left. Each check yields what is lost."""

from __future__ import annotations

import http.client
import json
import lzma
import re
import shutil
import tarfile
import tempfile
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import earlier_release
import monitoring
import power
from check import ask, await_all, eventually
from guests import await_boot, expect_no_twins
from laboratory import Lab
from plan import BEAT_PORT, DISK_INSIDE, Plan

EVER = "--since 2020-01-01T00:00:00Z"
# The command behind each file of json/; an underscore stands for a blank in the others.
COMMANDS = {
    "disk_status": f"disk status {DISK_INSIDE}",
    "events_since_1h": f"events {EVER}",
    "history_n3": f"history n3 {EVER}",
    "history_n4": f"history n4 {EVER}",
    "incident_list": f"incident list {EVER}",
    "report": f"report {EVER}",
    "status_matrix": "status --matrix",
    "vm_apply_check": "vm apply /etc/inquest/vms.toml --check",
    "whyrebooted": "why-rebooted",
}
# These exist only after a heartbeat was refused for a reason that this cluster does not cause.
AFTER_A_REFUSAL = (".refused.replayed", ".refused.unknown-member", ".beat.refused")
# This cluster gets no advice. tests/unit/api/replies.cpp has the fields of one.
EMPTY_TODAY = "[].advice"
VM_SETTINGS = (
    "name uuid wanted priority group nodes on_isolation restarts window_ms probes memory_mib vcpus "
    "shutdown_timeout_ms on_shutdown migration_timeout_ms overrides"
).split()
# The other fields of a VM's `service` are settings.
SERVICE_STATE = ("placed_by_hand", "automatic_moves")
# At level 5, a stored setting that equals its default of 0.5 takes the new default.
RENEWED: dict[str, tuple[object, object]] = {
    "on_storage_loss": ("report", "recover"),
    "on_network_loss": ("report", "recover"),
    "storage_timeout": ("20s", "1m"),
    "power_on": (False, True),
}


def cause_rare_series(lab: Lab) -> None:
    """Some metrics have a series only after a datagram was refused, or a node was switched off."""
    lab.must("n2", "bash", "-c", f"echo no heartbeat >/dev/udp/192.0.2.1/{BEAT_PORT}")
    lab.must("n1", "inquest", "fence", "test", "n3", "--for-real", "--yes")
    lab.start("n3")
    await_all(lab, "alive")


def confirm_disk(lab: Lab, guest: str) -> None:
    """The changelog's step. The recorded loop devices were those of another kernel, and a ledger
    before level 4 may not know where a VM ran last."""

    def has_place() -> bool:
        vm = ask(lab, "n1", "vm", "show", guest)
        if f"/run/lab/disks/{guest}" in vm.get("obstacles", "") and not vm["owner"]:
            lab.must("n1", "virsh", "define", f"/etc/libvirt/{guest}.xml")
            return lab.run("n1", "inquest", "vm", "guard", guest).code == 0
        return bool(vm["state"] == "running")

    eventually(has_place, f"{guest} runs, or its disk is confirmed", 180)


def unpack(lab: Lab, release: Path, binaries: Path) -> Plan:
    """Three nodes with that release's files. No inquestd runs yet."""
    plan = Plan(nodes=3, disk=True, vms=2, members="nobody", binaries=str(binaries))
    lab.up(plan)
    with power.disk(lab.name).open("r+b") as disk:
        disk.write(lzma.decompress((release / "disk.img.xz").read_bytes()))
    for node in plan.node_names():
        home = power.home(lab.record(), node)
        with tempfile.TemporaryDirectory() as old, tarfile.open(release / f"{node}.tar.gz") as tar:
            tar.extractall(old)
            Path(old, "etc/inquest/boot-id").unlink()
            shutil.copytree(f"{old}/etc/inquest", home / "etc", dirs_exist_ok=True)
            shutil.copytree(f"{old}/var/lib/inquest", home / "state", dirs_exist_ok=True)
    return plan


def backup_alone(lab: Lab, node: str) -> str:
    """The state that a node replays from its own ledger. Without a majority it adds no entry."""
    lab.start(node)
    lab.must(node, "inquest", "ledger", "backup", "/tmp/alone.backup")
    backup = lab.must(node, "cat", "/tmp/alone.backup").out
    lab.kill(node)
    return backup


def boot(lab: Lab, release: Path, binaries: Path) -> None:
    """Returns when the VMs of the old ledger run again."""
    plan = unpack(lab, release, binaries)
    for node in plan.node_names():
        lab.start(node)
    await_all(lab, "alive")
    # The recording of 0995000 stopped vm1 last of all; vm2 needs no request.

    def is_requested() -> bool:
        lab.run("n1", "inquest", "vm", "start", "vm1", "--timeout", "2s")
        return bool(ask(lab, "n1", "vm", "show", "vm1")["wanted"] == "running")

    eventually(is_requested, "vm1 is requested to run")
    for guest in plan.guest_names():
        if release.name != earlier_release.LAST:
            confirm_disk(lab, guest)
        await_boot(lab, guest, 1, bound=180)
    lab.serve_pages("n1")
    if (release / "vms.toml").exists():
        lab.write("n1", "vms.toml", (release / "vms.toml").read_text())
    if (release / "json/notify_list.json").exists():
        power.launch(lab.record(), "n1", "inquest-notifyd", "/var/log/inquest-notifyd.log")
        eventually(
            lambda: lab.run("n1", "inquest", "notify", "list").code != 1, "inquest-notifyd answers"
        )
    if (release / "metrics.txt").exists():
        cause_rare_series(lab)
    eventually(
        lambda: {vm["state"] for vm in ask(lab, "n1", "vm", "list")["vms"]} == {"running"},
        "n1 shows both VMs as running",
    )
    expect_no_twins(lab)


def recorded(release: Path, name: str) -> list[Any]:
    return list(map(json.loads, (release / f"json/{name}.json").read_text().splitlines()))


def first_incident(release: Path) -> str:
    return recorded(release, "incident_list")[0]["id"]


def reply(release: Path, lab: Lab, name: str) -> str:
    """What the command behind a file of json/ prints in this lab."""
    words = COMMANDS.get(name, name.replace("_", " ")).split()
    if name == "incident_show":
        words.append(first_incident(release))
    if name == "config_check":
        # Only a complaint has fields, so the paths of a copy share one switch.
        lab.must("n1", "cp", "-aT", "/etc/inquest", "/tmp/one-switch")
        lab.must("n1", "sed", "-i", "s/sw-b/sw-a/", "/tmp/one-switch/cluster.toml")
        words.append("/tmp/one-switch")
    return lab.run("n1", "inquest", *words, "--json").out


def both(release: Path, lab: Lab, name: str) -> tuple[list[Any], list[Any]]:
    """The JSON lines of one command, then and today."""
    return recorded(release, name), list(map(json.loads, reply(release, lab, name).splitlines()))


def fields(value: Any, path: str = "") -> Iterator[str]:
    """Each field by its path, and again with its type unless it is null."""
    yield path
    if isinstance(value, dict):
        for name, inner in value.items():
            if not f"{path}.{name}".endswith(AFTER_A_REFUSAL):
                yield from fields(inner, f"{path}.{name}")
    elif isinstance(value, list):
        for inner in value if path != EMPTY_TODAY else ():
            yield from fields(inner, f"{path}[]")
    elif value is not None:
        yield f"{path} as {type(value).__name__}"


def json_fields(release: Path, lab: Lab) -> Iterator[str]:
    for file in sorted((release / "json").iterdir()):
        then, today = both(release, lab, file.stem)
        yield from (f"{file.stem}: {one}" for one in sorted({*fields(then)} - {*fields(today)}))


def renewed(settings: dict[str, Any]) -> dict[str, Any]:
    changed = {key: new for key, (old, new) in RENEWED.items() if settings.get(key) == old}
    return settings | changed


def agreed_state(release: Path, lab: Lab) -> Iterator[str]:
    (then,), (today,) = both(release, lab, "vm_list")
    for before, now in zip(then["vms"], today["vms"], strict=True):
        known = [key for key in VM_SETTINGS if key in before]
        yield from (f"{before['name']}: {key}" for key in known if before[key] != now[key])
        for key, value in renewed(before.get("service", {})).items():
            if key not in SERVICE_STATE and value != now["service"][key]:
                yield f"{before['name']}: service.{key}"
    if then["armed"] != today["armed"]:
        yield "armed"
    with tarfile.open(release / "n1.tar.gz") as tar:
        file = tar.extractfile("etc/inquest/cluster.toml")
        assert file
        written = tomllib.load(file)
    if "recovery" in written:
        written["recovery"] = renewed(written["recovery"])
    shown = tomllib.loads(ask(lab, "n1", "config", "show")["cluster_toml"])
    yield from (f"cluster.toml: {key}" for key in written if written[key] != shown.get(key))


def past_events(release: Path, lab: Lab) -> Iterator[str]:
    patterns = ("json/events_*", "json/history_*", "json/incident_show.json")
    for name in (file.stem for pattern in patterns for file in release.glob(pattern)):
        then, today = both(release, lab, name)
        for event in then:
            if not any(event.items() <= kept.items() for kept in today):
                yield f"{name}: {event}"


def vm_file(release: Path, lab: Lab) -> Iterator[str]:
    """The exported file still matches the VMs, and today's export has the same values."""
    if not (release / "vms.toml").exists():
        return
    applied = lab.run("n1", "inquest", *COMMANDS["vm_apply_check"].split())
    if applied.code != 0:
        yield f"vm apply --check: {applied}"
    exports = {
        "vm export --with-state": (release / "vms.toml").read_text(),
        "vm export": recorded(release, "vm_export")[0]["text"],
    }
    for command, then in exports.items():
        today = lab.run("n1", "inquest", *command.split())
        if tomllib.loads(today.out) != tomllib.loads(then):
            yield f"{command}: {today}"


def notification_targets(release: Path, lab: Lab) -> Iterator[str]:
    """Each target has its settings, and gets a test message."""
    if not (release / "json/notify_list.json").exists():
        return
    (then,), (today,) = both(release, lab, "notify_list")
    settings = {target["name"]: json.loads(target["settings"]) for target in today["targets"]}
    for target in then["targets"]:
        if json.loads(target["settings"]) != settings.get(target["name"]):
            yield f"{target['name']}: settings"
        if (sent := lab.run("n1", "inquest", "notify", "test", target["name"])).code != 0:
            yield f"{target['name']}: {sent}"


def plugin_fields(line: str) -> set[str]:
    """The state, and each label of the performance data with its unit and limits."""
    summary, _, performance = line.partition(" | ")
    return {summary.partition(" - ")[0], *re.sub(r"=[\d.]+", "=N", performance).split()}


def plugin_line(release: Path, lab: Lab) -> Iterator[str]:
    today = lab.run("n1", "inquest", "check")
    yield from sorted(plugin_fields((release / "check.txt").read_text()) - plugin_fields(today.out))
    if today.code != recorded(release, "check")[0]["code"] or len(today.out.splitlines()) != 1:
        yield f"check: {today}"


def series(text: str) -> set[str]:
    """The type of each metric, and each name with each of its labels."""
    found = set(re.findall(r"^# TYPE (.*)", text, re.MULTILINE))
    for name, labels in re.findall(r"^(\w+)(.*)", text, re.MULTILINE):
        found |= {name, *(f"{name}{{{label}}}" for label in re.findall(r'(\w+)="', labels))}
    return found


def metrics(release: Path, lab: Lab) -> Iterator[str]:
    today = monitoring.get(monitoring.address("n1"), "/metrics")[1].decode()
    yield from sorted(series((release / "metrics.txt").read_text()) - series(today))


def served(route: str) -> str:
    """A line of routes.txt."""
    connection = http.client.HTTPConnection(monitoring.address("n1"), timeout=60)
    connection.request("GET", route)
    answer = connection.getresponse()
    connection.close()
    return f"{route} {answer.status} {answer.getheader('Content-Type')}"


def routes(release: Path, lab: Lab) -> Iterator[str]:
    for line in (release / "routes.txt").read_text().splitlines():
        if (today := served(line.split()[0])) != line:
            yield today


DATA_CHECKS = (agreed_state, past_events, vm_file, notification_targets)
REPLY_CHECKS = (json_fields, plugin_line, metrics, routes)
