"""Lost protection sends a message after two minutes. Planned work and a muted item send none."""

from __future__ import annotations

import signal
import time
from datetime import datetime

import hypervisor
import power
from check import eventually, expect, needs
from guests import start_guarded
from lab_steps.health import Item, await_items, await_no_item, follow, systemctl
from lab_steps.surfaces import await_subject, expect_one_answer, messages, open_surfaces
from laboratory import Lab

ALL = ("n1", "n2", "n3")
OTHERS = ("n1", "n2")
STRANDED = "vm-no-failover vm1"
DELAY = 120
#: A message that is due waits ten seconds for more news, and its sender looks every fifteen.
GATHERING = 30
#: What began this long before a cause is not its effect.
HEAD_START = 25


def since(item: Item) -> float:
    return datetime.fromisoformat(item["since"]).timestamp()


def sleep_until(instant: float) -> None:
    time.sleep(max(0, instant - time.time()))


def shut_down(lab: Lab, node: str) -> None:
    """In the order of systemd."""
    for program in ("inquest-notifyd", "inquest-guardd"):
        hypervisor.send(lab.record(), node, program, signal.SIGTERM)
        eventually(lambda: not power.program_ids(lab.record(), node, program), f"{program} ends")
    lab.stop_daemon(node)
    lab.kill(node)


def strand_vm1(lab: Lab) -> Item:
    lab.must("n1", "inquest", "vm", "guard", "vm1", "--nodes", "n1")
    item = await_items(lab, ALL, STRANDED, saying="no other node can take vm1")
    expect_one_answer(lab, STRANDED, check=1, status=0)
    lab.must("n1", "inquest", "vm", "list")
    return item


@needs(nodes=3, vms=2, members="ledger", slow=True, bound=900)
def test_only_lost_protection_sends_a_message(lab: Lab) -> None:
    for guest in ("vm1", "vm2"):
        start_guarded(lab, "n1", guest)
    await_no_item(lab, ALL)
    open_surfaces(lab)
    stranded = strand_vm1(lab)

    lab.must("n3", *"inquest health mute path-down lan-b --for 1h".split())
    lab.cut_switch("sw-b")
    muted = "muted path-down lan-b"
    await_items(lab, ALL, muted, STRANDED)
    expect_one_answer(lab, muted, check=1, status=0)

    # Now vm2 has no other node either, and the quorum has no reserve.
    sleep_until(since(stranded) + HEAD_START)
    lab.must("n1", "inquest", "maintenance", "on", "n2", "--restart")
    shut_down(lab, "n3")
    stopped = await_items(lab, OTHERS, "node-stopped n3", "maintenance n2", STRANDED, muted)
    told = await_subject(lab, "no other node can take vm1")
    expect(told.time >= since(stranded) + DELAY - 5, f"it has waited: {told} {stranded}")
    expect(stranded["remedy"] in told.text, f"it has the remedy: {told}")
    sleep_until(since(stopped) + DELAY + GATHERING)
    lab.start("n3")
    systemctl(lab, "n3", "start", "inquest-notifyd")
    follow(lab, await_items(lab, ALL, "maintenance n2", STRANDED, muted), "inquest maintenance")
    follow(lab, stranded, "inquest vm guard")
    await_items(lab, ALL, muted)
    expect_one_answer(lab, muted, check=0, status=0)
    subjects = [one.subject for one in messages(lab)]
    expect(subjects == ["[lab] no other node can take vm1"], f"no more is told: {messages(lab)}")

    lab.must("n2", *"inquest health mute path-down lan-b --for 3s".split())
    await_items(lab, ALL, "path-down lan-b")
    lab.heal_all()
    await_no_item(lab, ALL)
