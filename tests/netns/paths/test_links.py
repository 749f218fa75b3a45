"""What a node knows of the links below its paths, and that their noise costs nothing."""

from __future__ import annotations

import subprocess
from pathlib import Path as FilePath

from check import accusations, ask, await_all, events, eventually, expect, needs
from laboratory import Lab
from wires import address_node

NOTICES = 10_000
MEMORY_MAX_KB = 8 * 1024  # far below what so many notices would take, were they kept


def local_half(lab: Lab, node: str, path: str) -> dict:
    paths = {told["name"]: told for told in ask(lab, node, "paths")["paths"]}
    return paths[path]["local"]


def stand_on_a_cable(lab: Lab, node: str) -> None:
    """lan-b's interface becomes a macvlan on the card, which is called `cable` from then on."""
    lab.must(
        node,
        "sh",
        "-ec",
        "ip link set eth1 down; ip link set eth1 name cable; ip link set cable up;"
        "ip address flush dev cable; ip link add link cable name eth1 type macvlan mode passthru",
    )
    record = lab.record()
    address_node(record, node, [record.plan.path_list()[1]])


@needs(nodes=2)
def test_the_cable_below_is_named(lab: Lab) -> None:
    await_all(lab, "alive")
    stand_on_a_cable(lab, "n1")
    eventually(lambda: local_half(lab, "n1", "lan-b")["good"], "the path works over the macvlan")
    await_all(lab, "alive")
    links = local_half(lab, "n1", "lan-b")["links"]
    expect([link["name"] for link in links] == ["eth1", "cable"], f"from the top down: {links}")
    expect([link["kind"] for link in links] == ["macvlan", "veth"], f"kinds: {links}")
    expect(all("received_dropped" in link for link in links), f"with their counters: {links}")

    lab.cut_switch("sw-b")
    reason = "cable: no carrier; eth1 depends on it"
    eventually(
        lambda: local_half(lab, "n1", "lan-b")["reason"] == reason,
        f"the reason is {reason!r}",
        seen=lambda: local_half(lab, "n1", "lan-b"),
    )
    expect(f'local-half=broken reason="{reason}"' in lab.log("n1"), "and so says the log")
    lab.heal_switch("sw-b")
    await_all(lab, "alive")


@needs(nodes=2)
def test_doctor_knows_two_paths_on_one_card(lab: Lab) -> None:
    """lan-a's interface goes; another one of its name is made on the card of lan-b."""
    await_all(lab, "alive")
    expect("fail together" not in lab.run("n1", "inquest", "doctor").out, "two cards: no warning")
    lab.must(
        "n1",
        "sh",
        "-ec",
        "ip link del eth0; ip link add link eth1 name eth0 type macvlan mode bridge",
    )
    record = lab.record()
    address_node(record, "n1", [record.plan.path_list()[0]])
    eventually(
        lambda: "both go over eth1: they fail together" in lab.run("n1", "inquest", "doctor").out,
        "doctor names the card that both paths share",
        seen=lambda: lab.run("n1", "inquest", "doctor").out,
    )


def memory_kb(lab: Lab, node: str) -> int:
    """Of the larger process: the keeper beside it is small."""
    sizes = lab.must(node, "sh", "-c", "cat /proc/[0-9]*/status 2>/dev/null").out
    found, name = [], ""
    for line in sizes.splitlines():
        if line.startswith("Name:"):
            name = line.split()[1]
        if line.startswith("VmRSS:") and name == "inquestd":
            found.append(int(line.split()[1]))
    expect(found, "inquestd runs")
    return max(found)


@needs(nodes=2)
def test_ten_thousand_notices(lab: Lab) -> None:
    """As when many containers start at once: each change of a link is told to whoever listens."""
    await_all(lab, "alive")
    before = memory_kb(lab, "n1")
    seen = len(events(lab, "n2"))
    lab.must(
        "n1",
        "sh",
        "-c",
        f"for i in $(seq {NOTICES}); do echo link set lo alias is$i; done | ip -batch -",
    )
    grown = memory_kb(lab, "n1") - before
    expect(grown < MEMORY_MAX_KB, f"memory is bounded: {grown} kB more")
    # What is said last is known, whatever was lost on the way.
    lab.cut_switch("sw-b")
    eventually(
        lambda: local_half(lab, "n1", "lan-b")["reason"] == "eth1: no carrier",
        "n1 still sees its links",
        seen=lambda: local_half(lab, "n1", "lan-b"),
    )
    lab.heal_switch("sw-b")
    await_all(lab, "alive")
    said = accusations(lab, "n2", seen)
    expect(not said, f"no beat is missed for it: {said}")


@needs(nodes=1, paths=1, links="bond", bound=600)
def test_real_bonds(lab: Lab) -> None:
    """The probe makes its own namespaces; the lab is only there because every test has one."""
    probe = FilePath(lab.record().plan.binaries) / "inquest-probe-bonds"
    expect(probe.exists(), f"{probe} is missing: it is built with the tests (./dev build)")
    done = subprocess.run([probe], capture_output=True, text=True, timeout=540, check=False)
    expect(done.returncode == 0, f"exit code {done.returncode}:\n{done.stdout}{done.stderr}")
