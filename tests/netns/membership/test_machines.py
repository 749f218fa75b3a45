"""A state folder belongs to one machine: copies of a member take no part, and a member that got
other hardware is accepted when the old one is proven off."""

from __future__ import annotations

import contextlib
import shutil
from pathlib import Path as FilePath
from typing import Any

import power
from check import await_all, eventually, events, expect, needs, stays, status
from guests import await_boot, expect_no_twins, hosts, start_guarded
from laboratory import Lab
from shell import LabError

CLUSTER: dict[str, Any] = {"nodes": 4, "vms": 1, "members": "ledger"}


def folder(lab: Lab, node: str, part: str) -> FilePath:
    return power.home(lab.record(), node) / part


def take_over(lab: Lab, original: str, spare: str) -> None:
    """The system disk of `original` is copied to `spare`, which gets its files."""
    for name in ("cluster.toml", "node.toml"):
        shutil.copy2(folder(lab, original, "etc") / name, folder(lab, spare, "etc") / name)
    keys = folder(lab, original, "etc/keys")
    shutil.copytree(keys, folder(lab, spare, "etc/keys"), dirs_exist_ok=True)
    state = folder(lab, spare, "state")
    for old in state.iterdir():
        old.unlink()
    for file in folder(lab, original, "state").iterdir():
        if file.is_file():
            shutil.copy2(file, state / file.name)


def make_bare(lab: Lab, node: str) -> None:
    lab.must(node, "inquest", "leave")
    lab.must(node, "inquest", "reset-node", "--yes")


@needs(**CLUSTER, bound=420.0)
def test_a_copy_of_a_member_takes_no_part(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    make_bare(lab, "n4")
    take_over(lab, "n3", "n4")
    started = lab.run("n4", "inquestd", timeout=20)
    expect(started.code == 1, f"the copy ends at once: {started}")
    expect("belongs to another machine" in started.err, f"and says why: {started.err}")
    expect("inquest reset-node" in started.err, f"and what to do: {started.err}")
    stays(lab, 5.0, lambda: hosts(lab, "vm1") != ["n3"], "the original keeps its VM")
    booted = [e for e in events(lab, "n1") if "began incarnation 2" in str(e)]
    expect(not booted, f"nobody takes the copy for its next boot: {booted}")
    expect_no_twins(lab)


@needs(nodes=3, bound=300.0, members="ledger")
def test_a_member_on_other_hardware_starts_on_a_persons_word(lab: Lab) -> None:
    lab.stop_daemon("n3")
    (folder(lab, "n3", "etc") / "machine-marks").write_text("another-mainboard\n")
    (folder(lab, "n3", "etc") / "boot-id").write_text("another-boot\n")
    refused = lab.run("n3", "inquestd", timeout=20)
    expect(refused.code == 1, f"it does not start by itself: {refused}")
    expect("inquest confirm-machine" in refused.err, f"and says what to do: {refused.err}")
    lab.must("n3", "inquest", "confirm-machine", "--yes")
    again = lab.must("n3", "inquest", "confirm-machine", "--yes")
    expect("nothing to confirm" in again.err, f"once is enough: {again}")
    lab.start("n3")
    eventually(
        lambda: status(lab, "n3")["quorate"] and not status(lab, "n3")["trouble"],
        "n3 is a member as before",
    )


@needs(nodes=3, vms=1, members="ledger", bound=420.0)
def test_a_disarmed_cluster_admits_other_hardware_as_its_advice_says(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    lab.must("n1", "inquest", "disarm")
    lab.kill("n3")
    (folder(lab, "n3", "etc") / "machine-marks").write_text("another-mainboard\n")
    with contextlib.suppress(LabError):  # the machine boots, and inquestd refuses to start
        lab.start("n3")
    lab.must("n3", "inquest", "confirm-machine", "--yes")
    lab.start("n3")
    confirm = ("inquest", "confirm-off", "n3", "--confirm", "n3")
    advice = "inquest maintenance on n3 --keep-vms"
    refused = lab.run("n1", *confirm)
    expect(refused.code == 1 and advice in refused.err, f"it names the way: {refused}")
    lab.must("n1", *advice.split())
    lab.must("n1", *confirm)
    await_all(lab, "alive")
    lab.must("n1", "inquest", "maintenance", "off", "n3")
    lab.must("n1", "inquest", "arm")
    await_boot(lab, "vm1", 2)
    expect_no_twins(lab)


@needs(nodes=3, members="ledger")
def test_a_restored_voter_does_not_vote_with_its_old_ledger(lab: Lab) -> None:
    lab.kill("n2")
    lab.stop_daemon("n3")
    shutil.copytree(folder(lab, "n3", "state"), folder(lab, "n3", "backup"))
    lab.start("n3")
    lab.must("n1", "inquest", "maintenance", "on", "n2")
    lab.stop_daemon("n3")
    lab.cut("n1", "lan-*")
    for file in folder(lab, "n3", "state").glob("ledger.db*"):
        file.unlink()
    shutil.copytree(folder(lab, "n3", "backup"), folder(lab, "n3", "state"), dirs_exist_ok=True)
    (folder(lab, "n3", "etc") / "machine-marks").write_text("another-mainboard\n")
    (folder(lab, "n3", "etc") / "boot-id").write_text("another-boot\n")
    lab.must("n3", "inquest", "confirm-machine", "--yes")
    lab.start("n3")
    lab.start("n2")
    eventually(lambda: status(lab, "n3")["trouble"].endswith("it waits for n1"), "n3 says why")
    stays(lab, 8.0, lambda: status(lab, "n2")["coordinator"], "n2 and n3 elect nobody")
    lab.heal_all()
    eventually(lambda: status(lab, "n2")["maintenance"], "the newest ledger wins")
    eventually(lambda: status(lab, "n3")["lease_remaining_ms"], "n3 is a member again")
