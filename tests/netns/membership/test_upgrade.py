"""`inquest upgrade` within one release. `./dev upgrade` starts from the last one."""

from __future__ import annotations

import json
from pathlib import Path

import power
from check import await_all, await_verdict, eventually, expect, needs, status
from guests import hosts
from upgrading import install, undisturbed_guests


@needs(nodes=3, vms=2, members="ledger")
def test_it_refuses_and_continues(lab):
    with undisturbed_guests(lab):
        install(lab, "n1", Path(lab.record().plan.binaries))
        apt = ("install", "/dev/stdin", f"{power.BIN_INSIDE}/apt-get")
        lab.must("n1", *apt, text="#!/bin/sh\necho 0 upgraded\n")
        said = lab.must("n1", "inquest", "upgrade", "--no-install", "--dry-run")
        expect(not said.out + said.err, f"a dry run has nothing to name, and does nothing: {said}")
        said = lab.must("n1", "inquest", "upgrade")
        expect("no newer version" in said.err and "[2/6]" not in said.err, f"it ends: {said}")
        lab.must("n1", *apt, text='#!/bin/sh\necho Inst inquest; [ "$2" != --yes ]\n')
        lab.cut("n1", "lan-b")
        await_verdict(lab, ["n1"], "n2", "degraded")
        # A late path degrades the peer, and only a silent one is a fault.
        eventually(lambda: status(lab, "n1")["matrix"]["faults"], "lan-b is silent")
        said = lab.run("n1", "inquest", "upgrade", "--restart")
        expect(said.code == 1 and "apt-get failed" in said.err, f"it stops: {said}")
        expect(hosts(lab, "vm1") != ["n1"], "n1 is drained")
        expect("may restart instead" not in said.err, f"one path is enough to migrate: {said}")
        expect("lan-b" in said.err.rpartition("; see `inquest health`")[0], f"a finding: {said}")
        expect("n1 stays in maintenance mode" in said.err, f"it says what it leaves: {said}")
        lab.heal_all()
        await_all(lab, "alive")

        said = lab.run("n3", "inquest", "upgrade", "--no-install")
        expect("not upgraded: n1 is in maintenance" in said.err, f"one node at a time: {said}")
        expect(not status(lab, "n3")["maintenance"], "n3 is as it was")

        said = lab.must("n1", "inquest", "upgrade", "--no-install", "--restart")
        expect("on all nodes" in said.out and not status(lab, "n1")["maintenance"], f"{said}")
        lab.must("n1", "inquest", "upgrade", "--no-install", "--keep-vms")


@needs(nodes=3, vms=1, members="ledger")
def test_it_names_a_peer_of_unknown_version(lab):
    await_all(lab, "alive")
    lab.stop_daemon("n3")
    lab.stop_daemon("n1")
    lab.start("n1")
    eventually(lambda: status(lab, "n1")["peers"][0].get("version"), "n1 knows n2's version")
    install(lab, "n1", Path(lab.record().plan.binaries))
    lab.must("n1", "install", "/bin/echo", f"{power.BIN_INSIDE}/apt-get")
    said = lab.must("n1", "inquest", "upgrade", "--json")
    expect("the version of n3 is unknown" in said.err, f"it warns: {said}")
    expect(json.loads(said.out)["unknown"] == ["n3"], f"a script learns it too: {said}")
