#!/usr/bin/python3
"""Records a release: record_release.py FOLDER-OF-ITS-PROGRAMS NEW-FOLDER, in its own tree."""

from __future__ import annotations

import lzma
import os
import re
import shutil
import sys
import tarfile
import time
from collections.abc import Iterator
from pathlib import Path

import interfaces
import monitoring
import old_cluster
import power
from check import ask, await_all, eventually
from guests import hosts, start_guarded
from laboratory import Lab
from plan import Plan

MEMBERS = ("n1", "n2", "n3")
REPLIES = (
    "incident_list incident_show capacity check config_check config_show disk_status doctor "
    "events_since_1h explain_n2 explain_vm1 fence_status health health_codes history_n3 "
    "notify_list notify_test paths report status status_matrix vm_apply_check vm_export vm_list "
    "vm_show_vm1 vm_show_vm2 whyrebooted"
).split()
ROUTES = (
    "/ /metrics /api/health /api/status /api/paths /api/path-history /api/vms /api/events "
    "/api/incidents /api/explain/n2 /api/live"
).split()
PROGRAMS = (
    "inquest inquestd inquest-fenced inquest-guardd inquest-webd inquest-notifyd "
    "inquest-migration inquest-netconsole inquest-sim"
).split()
SETTINGS = """set -e
inquest config show | sed -e 's/levels = \\["strip"\\]/levels = ["strip", "self"]/' \\
    -e 's/^overcommit_percent = .*/overcommit_percent = 50/' >/tmp/wanted.toml
cat >>/tmp/wanted.toml <<END
[recovery]
on_storage_loss = "recover"
on_network_loss = "recover"
mend_bonds = true
END
inquest config push /tmp/wanted.toml
inquest vm guard vm1 --priority 10 --on-shutdown stay-off --migration-timeout 7m --spread front \\
    --on-storage-loss recover --health /usr/bin/true --health-timeout 2m --prefer n1,n2
inquest vm guard vm2 --nodes n1,n2,n3 --max-restarts 5/2h --shutdown-timeout 90s --together back \\
    --on-network-loss recover --after vm1 --after-delay 2s --after-timeout 3m
inquest notify add pager --program /usr/bin/true
"""
DISK_BYTES = 256 * 1024


def live(lab: Lab) -> None:
    """Two VMs with options, a failover, a removed member and an invited one."""
    start_guarded(lab, "n1", "vm1")
    start_guarded(lab, "n3", "vm2")
    for node in MEMBERS:
        power.launch(lab.record(), node, "inquest-notifyd", "/var/log/inquest-notifyd.log")
    eventually(lambda: lab.run("n1", "inquest", "notify", "list").code != 1, "inquest-notifyd runs")
    lab.must("n1", "sh", "-c", SETTINGS)
    lab.serve_pages("n1")
    lab.kill("n3")
    eventually(lambda: hosts(lab, "vm2"), "vm2 fails over")
    lab.start("n3")
    await_all(lab, "alive")
    old_cluster.cause_rare_series(lab)
    eventually(
        lambda: {vm["state"] for vm in ask(lab, "n1", "vm", "list")["vms"]} == {"running"},
        "both VMs run",
    )
    for words in ("invite n4 --address lan-a=192.0.2.4", "remove n4"):
        lab.must("n1", "inquest", *words.split())
    time.sleep(60)  # some fields and series appear only when a daemon has run for a while


def record_replies(lab: Lab, folder: Path) -> None:
    def keep(name: str, *words: str) -> None:
        (folder / name).write_text(lab.must("n1", "inquest", *words).out)

    keep("token.txt", "invite", "n5", "--address", "lan-a=192.0.2.5")
    keep("check.txt", "check")
    keep("vms.toml", "vm", "export", "--with-state")
    lab.write("n1", "vms.toml", (folder / "vms.toml").read_text())
    (folder / "json").mkdir()
    for name in REPLIES:
        (folder / f"json/{name}.json").write_text(old_cluster.reply(folder, lab, name))
    keep("incident.json", "incident", "export", old_cluster.first_incident(folder))
    (folder / "metrics.txt").write_bytes(monitoring.get(monitoring.address("n1"), "/metrics")[1])
    (folder / "routes.txt").write_text("".join(f"{old_cluster.served(one)}\n" for one in ROUTES))


def record_files(lab: Lab, folder: Path) -> None:
    homes = {node: power.home(lab.record(), node) for node in MEMBERS}
    lab.must("n1", "inquest", "ledger", "backup", "/var/log/cluster.backup")
    shutil.copy(homes["n1"] / "log/cluster.backup", folder)
    for node in MEMBERS:
        lab.pause(node)
    for node, home in homes.items():
        with tarfile.open(folder / f"{node}.tar.gz", "w:gz") as tar:
            tar.add(home / "state", "var/lib/inquest")
            tar.add(home / "etc", "etc/inquest")
    for name in ("ledger.db", "ledger.db-wal"):
        shutil.copy(homes["n1"] / "state" / name, folder)
    with power.disk(lab.name).open("rb") as disk:
        (folder / "disk.img.xz").write_bytes(lzma.compress(disk.read(DISK_BYTES)))


def help_texts(binaries: Path, *command: str) -> Iterator[str]:
    _, text = interfaces.run(binaries, *command, "--help")
    yield f"== {' '.join(command)}\n{text}"
    for section in re.findall(r"^[\w ]+commands:\n((?:  .*\n)+)", text, re.MULTILINE):
        for name in re.findall(r"^  ([a-z][\w-]*)", section, re.MULTILINE):
            yield from help_texts(binaries, *command, name)


def record_interfaces(binaries: Path, folder: Path) -> None:
    def keep(name: str, source: str, pattern: str) -> None:
        found = re.findall(pattern, (interfaces.ROOT / source).read_text())
        (folder / name).write_text("".join(f"{one}\n" for one in dict.fromkeys(found)))

    texts = (text for program in PROGRAMS for text in help_texts(binaries, program))
    (folder / "commands.txt").write_text("".join(texts))
    keep("documented_metrics.txt", "docs/reference/metrics.md", r"`(inquest_\w+)`")
    keep("runbook_links.txt", "dashboards/prometheus/inquest.alerts.yml", r"runbook_url: (\S+)")
    keep("timeline_verbs.txt", "tests/sim/story/verbs.cpp", r'\("([a-z-]+)",\s+Verb::')


def record(binaries: Path, folder: Path) -> None:
    folder.mkdir()
    record_interfaces(binaries, folder)
    lab = Lab(f"t{os.getpid()}")
    try:
        lab.up(Plan(vms=2, disk=True, members="ledger", binaries=str(binaries)))
        await_all(lab, "alive")
        live(lab)
        record_replies(lab, folder)
        record_files(lab, folder)
    finally:
        lab.down()


if __name__ == "__main__":
    record(Path(sys.argv[1]).resolve(), Path(sys.argv[2]))
