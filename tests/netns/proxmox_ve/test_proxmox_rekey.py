"""The cluster key changes while other things happen, on the stand-in with Ceph in the nodes."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import guarding
from agreed import ledger
from ceph_fencing import await_ready, fence_by
from check import await_all, await_verdict, eventually, expect, needs, stays, up_nodes
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from host_shutdown import shut_down
from lab_steps.output import await_words
from lab_steps.proxmox import HOLD, await_fit
from laboratory import Lab


def active_keys(lab: Lab) -> set[int]:
    return {ledger(lab, node)["keys"][0]["number"] for node in up_nodes(lab)}


def await_new_key(lab: Lab, old: set[int]) -> None:
    eventually(lambda: not active_keys(lab) & old, "every node uses a new key", 60)


def rekey(lab: Lab) -> None:
    old = active_keys(lab)
    lab.must("n1", "inquest", "rekey")
    await_new_key(lab, old)


def expect_unharmed(lab: Lab) -> None:
    eventually(lambda: ticks(lab, "vm1"), "the guest writes", 60)
    await_boot(lab, "vm1", 1)
    expect(not guarding.resets(lab.name), "no watchdog has reset a node")
    expect(not guarding.switched_off(lab.name), "no node was fenced")


@contextmanager
def migration_held(lab: Lab, source: str) -> Iterator[None]:
    lab.must(source, "touch", HOLD)
    try:
        yield
    finally:
        lab.must(source, "rm", HOLD)


@needs(nodes=3, vms=1, members="ledger", ceph="nodes", proxmox=True, on_request=True, bound=900)
def test_new_keys_beside_a_migration_a_dead_path_and_a_reboot(lab: Lab) -> None:
    fence_by(lab, "strip+ceph", "strip", "ceph", "self")
    start_guarded(lab, "n2", "vm1")
    await_ready(lab)
    await_fit(lab, "n3")

    with ThreadPoolExecutor() as pool, migration_held(lab, "n2"):
        moving = pool.submit(
            lab.run, "n2", "inquest", "vm", "move", "101", "n3", "--live", timeout=200
        )
        await_words(lab, "n2", "qm status 101", "postmigrate")
        rekey(lab)
    moved = moving.result()
    expect(moved.code == 0, f"the move succeeds: {moved.err}")
    eventually(lambda: hosts(lab, "vm1") == ["n3"], "the migration ends", 60)
    expect_unharmed(lab)

    lab.cut("n2", "lan-a")
    await_verdict(lab, ["n1", "n3"], "n2", "degraded")
    rekey(lab)
    lab.heal("n2", "lan-a")
    await_all(lab, "alive")
    expect_unharmed(lab)

    await_ready(lab)
    with ThreadPoolExecutor() as pool, migration_held(lab, "n3"):
        going = pool.submit(shut_down, lab, "n3")
        await_words(lab, "n1", "inquest events", "n3 shuts down")
        await_words(lab, "n3", "qm status 101", "postmigrate")
        rekey(lab)
    going.result()
    expect_unharmed(lab)

    old = active_keys(lab)
    # The coordinator counts a node as present for 5 s after its last report.
    stays(lab, 6, lambda: active_keys(lab) - old, "the key stays after the shutdown")
    impatient = lab.run("n1", "inquest", "rekey", "--timeout", "5s")
    expect(impatient.code != 0, "the command times out while n3 is off")
    expect("there is no new key" in impatient.err, f"it says so: {impatient.err!r}")
    with ThreadPoolExecutor() as pool:
        asked = pool.submit(lab.run, "n1", "inquest", "rekey", "--timeout", "3m", timeout=200)
        stays(lab, 3, lambda: active_keys(lab) - old, "the key stays while n3 is off")
        expect(not asked.done(), "the command waits for n3")
        lab.start("n3")
        done = asked.result()
    expect(done.code == 0, f"the key changes once n3 is back: {done.err}")
    await_new_key(lab, old)
    expect_unharmed(lab)

    await_ready(lab)
    (host,) = hosts(lab, "vm1")
    lab.kill(host)
    await_boot(lab, "vm1", 2, bound=180)
    expect_no_twins(lab)
