"""`inquest report` and `inquest incident` tell the same on every node."""

from __future__ import annotations

import json
import time
from typing import Any

from check import ask, await_all, eventually, events, expect, needs, stays
from chores import must, shown
from guests import await_boot, start_guarded
from laboratory import Lab

NODES = ("n1", "n2", "n3")
NAME = "Windows 10"


def same_row(lab: Lab) -> dict[str, Any]:
    """Only a stopped VM has figures that do not depend on the moment of the question."""

    def rows() -> list[Any]:
        return [ask(lab, node, "report")["vms"] for node in NODES]

    def agree() -> bool:
        first, *others = rows()
        return others == [first, first]

    eventually(agree, "all nodes report the same", 30, rows, 0.5)
    (row,) = rows()[0]
    return dict(row)


def incidents(lab: Lab, node: str) -> list[dict[str, Any]]:
    """Without the count of the node's own events."""
    lines = lab.must(node, "inquest", "incident", "list", "--json").out.splitlines()
    return [json.loads(line) | {"events": 0} for line in lines]


def await_incident(lab: Lab, words: str) -> dict[str, Any]:
    """The one incident with these words, when it is over and all nodes list the same."""

    def lists() -> list[list[dict[str, Any]]]:
        return [incidents(lab, node) for node in NODES]

    def agree() -> bool:
        first, *others = lists()
        is_over = any(words in one["headline"] and one["end"] for one in first)
        return is_over and others == [first, first]

    eventually(agree, f"all nodes tell '{words}'", 60, lists, 0.5)
    (found,) = [one for one in incidents(lab, "n1") if words in one["headline"]]
    print(found["headline"])
    return found


def await_degraded(lab: Lab) -> None:
    def is_degraded() -> bool:
        return any(peer["verdict"] != "alive" for peer in ask(lab, "n1", "status")["peers"])

    eventually(is_degraded, "n1 notices the dead path")
    stays(lab, 8, lambda: not is_degraded(), "the fault lasts long enough for an incident")


@needs(nodes=3, vms=1, members="ledger", slow=True, bound=600)
def test_a_node_that_was_off_reports_the_same(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    lab.unplug("n1", "lan-b")
    await_degraded(lab)
    lab.plug("n1", "lan-b")
    await_all(lab, "alive")
    expect(await_incident(lab, "lan-b at ")["nodes"] == ["n1"], "only the cable's node is named")

    lab.kill("n3")
    await_boot(lab, "vm1", 2)
    owner = shown(lab, "n1", "vm1")["owner"]
    lab.must(owner, "inquest", "vm", "stop", "vm1")
    must(lab, owner, "domrename", "vm1", NAME)
    lab.must(owner, "inquest", "vm", "start", "vm1")
    eventually(lambda: NAME in lab.run("n1", "inquest", "vm", "list").out, "the new name", 60)
    await_boot(lab, "vm1", 3)
    lab.must("n1", "inquest", "vm", "move", NAME, "n2" if owner == "n1" else "n1", "--restart")
    lab.must("n1", "inquest", "vm", "stop", NAME)
    lab.start("n3")
    await_all(lab, "alive")

    await_incident(lab, "n3 was lost for")
    row = same_row(lab)
    failures = [one["times"] for one in row["causes"] if one["cause"] == "node"]
    expect(row["name"] == NAME and row["availability"] < 1 and failures == [1], f"{row}")
    expect("was away" not in lab.must("n3", "inquest", "report").out, "n3 needs no footnote")
    entries = {event.get("entry") for event in events(lab, "n1")}
    expect({"condemned", "vm-assigned", "vm-renamed"} <= entries, f"the facts: {entries}")

    # A node that joins later has neither file.
    lab.stop_daemon("n3")
    lab.must("n3", "sh", "-c", "cd /var/lib/inquest && rm vm-history events.db*")
    lab.start("n3")
    await_all(lab, "alive")
    expect(same_row(lab) == row, "n3 has fetched the whole history")
    await_incident(lab, "n3 was lost for")


@needs(nodes=3, vms=1, members="ledger", slow=True, bound=400)
def test_a_power_cut_is_one_incident_with_its_downtime(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    for node in NODES:
        lab.stop_daemon(node)
    for node in NODES:
        lab.start(node)
    await_all(lab, "alive")

    def has_run_on() -> bool:
        reports = [ask(lab, node, "report") for node in NODES]
        return all(one["vms"] and not one["vms"][0]["causes"] for one in reports)

    # The history reaches the disk within ten seconds.
    time.sleep(12)
    eventually(has_run_on, "a restart of all daemons is no downtime")

    cut = min(lab.kill(node) for node in NODES)
    time.sleep(5)
    off = time.time() - cut
    for node in NODES:
        lab.start(node)
    await_boot(lab, "vm1", 2, bound=120)
    (down,) = await_incident(lab, "all nodes lost power")["downtime"]
    longest = time.time() - cut + 15
    expect(down["cause"] == "node" and off < down["down_ms"] / 1000 < longest, f"{down}")
    expect(ask(lab, "n2", "report")["vms"][0]["down_ms"] == down["down_ms"], "the report agrees")
