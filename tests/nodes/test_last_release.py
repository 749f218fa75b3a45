"""A rolling upgrade from the last release, as it was installed from source, to the packages."""

from __future__ import annotations

import argparse
import shutil
import tempfile
from pathlib import Path

import earlier_release
import manual
from check import eventually, expect
from cluster import founded
from following import remove
from installing import doctor, type_in
from logbook import Logbook
from server_room import on_all
from shell import run

PLACES = {"inquest": "usr/bin/inquest", "inquest-hook": "etc/libvirt/hooks/qemu.d/inquest"}
INSTALL = (
    "cp -r /media/last/* / && cp /media/now/* . && systemctl daemon-reload && "
    "systemctl restart libvirtd && systemctl enable --now inquest-fenced inquest-guardd"
)


def provide(medium: Path, options: argparse.Namespace) -> None:
    programs = options.old or earlier_release.programs()
    for name in earlier_release.PROGRAMS:
        place = medium / "last" / PLACES.get(name, f"usr/sbin/{name}")
        run(["install", "-D", "--strip", str(programs / name), str(place)])
    with tempfile.TemporaryDirectory() as source:
        earlier_release.export(earlier_release.LAST, Path(source))
        systemd = medium / "last/usr/lib/systemd"
        shutil.copytree(f"{source}/packaging/systemd", systemd / "system")
        (systemd / "system/system.conf.d").rename(systemd / "system.conf.d")
        Path(source, "dashboards/web/README.md").unlink()  # that release does not install it
        shutil.copytree(f"{source}/dashboards/web", medium / "last/usr/share/inquest/web")
        rules = f"{source}/packaging/nftables/spare-guests.nft"
        shutil.copy(rules, medium / "last/usr/share/inquest")


def test_a_rolling_upgrade_and_a_purge(nodes):
    with founded(nodes, INSTALL) as cluster:
        log = Logbook(cluster)
        before = nodes[0].ask("status")
        expect(before["version"] == earlier_release.LAST_VERSION, "the last release runs")
        commands = manual.commands("docs/reference/upgrade.md#packages-first")
        install, upgrade = (one.text for one in commands if one.node == "n1")
        with log.chore(install):
            on_all(nodes, lambda node: type_in(node, install))
        for node in nodes:
            with log.chore(f"{upgrade} on {node.name}", node, true="left"):
                type_in(node, upgrade)
        for node in nodes:
            eventually(lambda: node.ask("status")["level"] > before["level"], "the level rises")
            expect(doctor(node, "hook")["state"] == "ok", "libvirt asks the new hook")
            programs = node.must("for id in $(pgrep inquest); do readlink /proc/$id/exe; done")
            expect("deleted" not in programs, f"no old program runs: {programs}")
        remove(cluster)
