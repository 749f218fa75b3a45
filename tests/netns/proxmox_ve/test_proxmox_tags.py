"""Guarding by tag, and several guests at once, on the stand-in for Proxmox VE."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import proxmox
from check import ask, eventually, expect, needs
from lab_steps.output import await_words, said
from lab_steps.proxmox import FILE, allow, expect_no_failure, settled
from lab_steps.setup import scripted
from laboratory import Lab

TASKS = "cat /var/log/pve-tasks"


def create(lab: Lab, node: str, vm: int, more: str = "") -> None:
    text = f"memory: 16\nvirtio0: san:vm-{vm}-disk-0\n{more}"
    (proxmox.store(lab.name) / f"nodes/{node}/qemu-server/{vm}.conf").write_text(text)


def await_guarded(lab: Lab, *wanted: int) -> None:
    def guarded() -> set[int]:
        return {int(vm["name"]) for vm in ask(lab, "n1", "vm", "list")["vms"]}

    eventually(lambda: guarded() == {*wanted}, f"exactly {wanted} are guarded", seen=guarded)


def await_name(lab: Lab, vm: int, name: str) -> None:
    def names() -> list[str]:
        listed = ask(lab, "n1", "vm", "list")["vms"] + ask(lab, "n1", "status")["vms"]
        return [one["guest_name"] for one in listed if one["name"] == str(vm)]

    eventually(lambda: names() == [name, name], f"n1 calls {vm} {name}", seen=names)


def await_unmarked(lab: Lab, node: str, *vms: int) -> None:
    def files() -> str:
        return said(lab, node, ";".join(f"{FILE.format(vm)} | sed '/^\\[/,$d'" for vm in vms))

    eventually(lambda: "inquest" not in files(), f"{vms} lose tag and hook script", seen=files)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_the_tag_guards_and_is_not_inherited(lab: Lab) -> None:
    (proxmox.store(lab.name) / "storage.cfg").write_text(f"{proxmox.STORAGES}\nzfspool: tank\n")
    create(lab, "n2", 201, "name: mail\ntags: inquest\n")
    create(lab, "n2", 202, "tags: inquest\nscsi0: tank:vm-202-disk-1\n")
    create(lab, "n2", 203, "tags: inquest\ntemplate: 1\n")
    allow(lab, "n1", "lower_expected_votes")
    done = scripted(lab, "n1", 'bmc.address = "none"\nguard_by_tag = true\n')
    expect(done.code == 0, f"the wizard adds its key to the table: {done}")

    lab.must("n1", "sh", "-ec", "qm set 101 --tags 'inquest;web'; sleep 1; qm start 101")
    await_words(lab, "n1", TASKS, "inquest-guard:101: OK")
    settled(lab, 1)
    await_guarded(lab, 101)

    allow(lab, "n2", "guard_by_tag")
    lab.must("n1", "sh", "-ec", "qm snapshot 101 guarded; qm clone 101 102")
    await_words(lab, "n2", TASKS, "ZFS replication is not supported", "it is a template")
    await_unmarked(lab, "n2", 202, 203)
    await_unmarked(lab, "n1", 102)
    await_guarded(lab, 101, 201)
    await_name(lab, 201, "mail")
    lab.must("n2", "qm", "set", "201", "--name", "post")
    await_name(lab, 201, "post")

    lab.must("n2", "inquest", "vm", "unguard", "201")
    lab.must("n1", "qm", "set", "101", "--tags", "web")
    await_words(lab, "n1", TASKS, "inquest-unguard:101: OK")
    lab.must("n1", "qm", "rollback", "101", "guarded", "--start", "1")
    await_unmarked(lab, "n1", 101)
    await_unmarked(lab, "n2", 201)
    await_guarded(lab)
    expect_no_failure(lab)


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_commands_at_once_and_right_after_them(lab: Lab) -> None:
    places = {200 + n: f"n{1 + n % 3}" for n in range(6)}
    for vm, node in places.items():
        create(lab, node, vm, "onboot: 1\n")

    def guard(vm: int) -> None:
        lab.must(places[vm], "inquest", "vm", "guard", str(vm), "--on-shutdown", "stay-off")

    with ThreadPoolExecutor(len(places)) as pool:
        list(pool.map(guard, places))
    advice = said(lab, "n1", "inquest doctor")
    expect("hook script" not in advice and "onboot" not in advice, f"no stale warning: {advice}")
    events = said(lab, "n1", "inquest events")
    expect("200" in events and "XML" not in events, f"Proxmox VE has no XML: {events}")

    allow(lab, "n1", "guard_by_tag")
    lab.must("n1", "qm", "set", "200", "--tags", "web")
    lab.must("n2", "qm", "set", "201", "--template", "1")
    # The guard cannot chain this script, so the start does not ask it.
    lab.must("n1", "qm", "set", "101", "--hookscript", "/bin/true")
    lab.must("n1", "sh", "-ec", "inquest vm guard 101; inquest vm start 101")
    lab.must("n1", "qm", "set", "101", "--delete", "hookscript")
    eventually(lambda: "hook" not in said(lab, "n1", "inquest vm show 101"), "no remark stays")
    await_words(lab, "n1", "cat /var/log/inquest-guardd.log", "vm=101 action=start")
    await_words(lab, "n1", FILE.format(200), "tags: web;inquest")
    await_guarded(lab, 101, *places.keys() - {201})
