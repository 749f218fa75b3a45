"""Detours: a host routes a peer's traffic over another path while its own one has failed."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

import power
import wires
from check import ask, await_all, events, eventually, expect, needs, nobody_lost, stays
from laboratory import Lab
from service_lab import set_recovery

NODES = ["n1", "n2", "n3"]
BOTH = 'detour_over = ["lan-a", "lan-b"]'
PAUSE_MAX = 3.0
CHAIN = "inet filter input"


def address(lab: Lab, node: str, path: str) -> str:
    plan = lab.record().plan
    return plan.address(node, plan.match_paths(path)[0])


def ip(lab: Lab, node: str, words: str) -> str:
    return lab.must(node, "ip", "-6" if lab.record().plan.ipv6 else "-4", *words.split()).out


def set_kernel(lab: Lab, node: str, key: str, value: int) -> None:
    anchor = lab.record().nodes[node].anchor
    assert anchor
    wires.set_sysctls(anchor, {f"net/ipv4/conf/{key}": str(value)})


def switch_port(lab: Lab, node: str, path: str, setting: str) -> None:
    record = lab.record()
    assert record.switchboard
    port = record.plan.port(node, record.plan.match_paths(path)[0])
    wires.ip_batch(record.switchboard, [f"link set {port} {setting}"])


def begin(lab: Lab) -> None:
    """Proxmox VE sets rp_filter to 2."""
    for node in lab.record().plan.node_names():
        set_kernel(lab, node, "all/rp_filter", 2)
    set_recovery(lab, BOTH)
    await_all(lab, "alive")


def arm(lab: Lab) -> None:
    lab.must("n1", "inquest", "arm", "--anyway")
    nodes = lab.record().plan.node_names()
    eventually(lambda: all(ask(lab, one, "status")["armed"] for one in nodes), "all are armed")


def routes(lab: Lab, node: str) -> set[tuple[str, str, str]]:
    listed = json.loads(ip(lab, node, "-j route show proto 177"))
    return {(one["dst"], one["gateway"], one.get("prefsrc", "")) for one in listed}


def await_routes(lab: Lab, node: str, peers: list[str], path: str = "lan-a") -> None:
    over = {"lan-a": "lan-b", "lan-b": "lan-a"}[path]
    own = address(lab, node, path)
    wanted = {(address(lab, peer, path), address(lab, peer, over), own) for peer in peers}
    eventually(lambda: routes(lab, node) == wanted, f"{node} has the routes {wanted}", 90,
               lambda: routes(lab, node))


def end_of(lab: Lab, node: str, peer: str, path: str = "lan-a") -> dict[str, Any]:
    found = next(one for one in ask(lab, node, "paths")["paths"] if one["name"] == path)
    return dict(next(one for one in found["peers"] if one["name"] == peer))


def changes(lab: Lab, node: str, peer: str) -> list[str]:
    own = [one for one in events(lab, node) if one["event"] == "detour" and one["observer"] == node]
    return [one["to"] for one in own if one["peer"] == peer]


def doctor(lab: Lab, node: str) -> str:
    checks = json.loads(lab.run(node, "inquest", "doctor", "--json").out)["checks"]
    return "\n".join(f"{one['name']}: {one['what']}" for one in checks)


def await_doctor(lab: Lab, node: str, text: str) -> None:
    eventually(lambda: text in doctor(lab, node), f"doctor says {text}", 60,
               lambda: doctor(lab, node), pause=1)


@contextmanager
def connection(lab: Lab, client: str, server: str, path: str) -> Iterator[Callable[[str], None]]:
    """Yields a check that the connection has not paused for long since the last check."""
    with ExitStack() as stack:

        def start(node: str, role: str, greeting: str) -> subprocess.Popen[str]:
            program = f"{power.TOOLS_INSIDE}/stream.py"
            line, environment = lab.command(
                node, ["/usr/bin/python3", program, role, address(lab, server, path)]
            )
            process = subprocess.Popen(
                line, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
            )
            stack.enter_context(process)
            stack.callback(process.kill)
            assert process.stdout
            expect(process.stdout.readline().strip() == greeting, f"{node} says {greeting}")
            return process

        start(server, "serve", "listening")
        sender = start(client, "send", "open")

        def expect_short_pause(event: str) -> None:
            assert sender.stdin and sender.stdout
            print(file=sender.stdin, flush=True)
            pause = float(sender.stdout.readline() or "inf")
            print(f"{event}: the longest pause was {pause:.2f} s")
            expect(pause <= PAUSE_MAX, f"{event}: the connection paused for {pause:.1f} s")

        yield expect_short_pause


@needs(nodes=3, members="ledger")
def test_a_connection_outlives_the_switch_of_the_larger_mtu(lab: Lab) -> None:
    for node in NODES:
        ip(lab, node, "link set eth0 mtu 9000")
        switch_port(lab, node, "lan-a", "mtu 9000")
    begin(lab)
    arm(lab)
    with connection(lab, "n1", "n2", "lan-a") as expect_short_pause:
        lab.cut_switch("sw-a", silent=True)
        expect_short_pause("the switch dies")
        await_routes(lab, "n1", ["n2", "n3"])

        lab.stop_daemon("n1")
        await_routes(lab, "n1", ["n2", "n3"])
        lab.start("n1")
        await_all(lab, "degraded")
        end = end_of(lab, "n1", "n2")
        expect(end["state"] != "fresh" and end["detour"] == "lan-b", f"it is adopted: {end}")
        end = end_of(lab, "n2", "n3")
        expect(end["state"] == "silent" and not end["bus"], f"a detour is no evidence: {end}")
        said = doctor(lab, "n1")
        expect("leaves by" not in said and "bus on lan-a: connected" not in said, said)
        eventually(lambda: end_of(lab, "n1", "n2")["way"], "n1 has surveyed its routes")
        expect(end_of(lab, "n1", "n2")["way"]["by"] == "eth0", "the path's own way is shown")
        expect_short_pause("a daemon restarts")

        ip(lab, "n2", "route flush proto 177")
        await_routes(lab, "n2", ["n1", "n3"])
        expect_short_pause("the routes are flushed")

        lab.heal_switch("sw-a")
        await_all(lab, "alive")
        expect(routes(lab, "n1"), "the heartbeats pass before the traffic returns")
        for node in NODES:
            await_routes(lab, node, [])
        expect_short_pause("the traffic returns")
    eventually(lambda: changes(lab, "n1", "n2") == ["lan-b", "none"], "each change is an event",
               seen=lambda: changes(lab, "n1", "n2"))
    nobody_lost(lab)


@needs(nodes=3, members="ledger", ipv6=True)
def test_a_pulled_cable_and_all_that_ends_a_detour(lab: Lab) -> None:
    begin(lab)
    arm(lab)
    with connection(lab, "n1", "n3", "lan-b") as expect_short_pause:
        switch_port(lab, "n3", "lan-b", "down")
        expect_short_pause("the cable is pulled")
    await_routes(lab, "n1", ["n3"], "lan-b")
    await_routes(lab, "n3", ["n1", "n2"], "lan-b")
    expect(end_of(lab, "n1", "n3", "lan-b")["state"] == "silent", "heartbeats take no detour")

    lab.unplug("n1", "lan-b")
    await_routes(lab, "n1", [])
    lab.plug("n1", "lan-b")
    for end, again in (
        (lambda: lab.must("n1", "inquest", "disarm"), lambda: arm(lab)),
        (lambda: set_recovery(lab, ""), lambda: set_recovery(lab, BOTH)),
    ):
        eventually(lambda: address(lab, "n3", "lan-b") in str(routes(lab, "n1")), "a detour")
        end()
        for node in NODES:
            await_routes(lab, node, [])
        again()

    await_routes(lab, "n3", ["n1", "n2"], "lan-b")
    lab.must("n3", "inquest", "leave")
    for node in NODES:
        await_routes(lab, node, [])

    lab.cut_switch("sw-b", silent=True)
    await_routes(lab, "n2", ["n1"], "lan-b")
    lab.must("n2", "inquest", "reset-node", "--yes")
    expect(not routes(lab, "n2"), "a bare node has no detours")


@needs(nodes=2, members="ledger")
def test_what_forbids_or_defeats_a_detour(lab: Lab) -> None:
    begin(lab)
    lab.cut_switch("sw-a", silent=True)
    await_all(lab, "degraded")
    stays(lab, 1.5, lambda: routes(lab, "n1"), "an observing cluster only reports")

    set_kernel(lab, "n1", "all/rp_filter", 0)
    set_kernel(lab, "n1", "eth1/rp_filter", 1)
    await_doctor(lab, "n1", "rp_filter is strict on eth1")
    foreign = f"{address(lab, 'n1', 'lan-a')} dev eth0"
    ip(lab, "n2", f"route add {foreign}")
    arm(lab)
    await_doctor(lab, "n2", "it has a route that is not Inquest's")
    stays(lab, 1.5, lambda: routes(lab, "n1") | routes(lab, "n2"), "neither adds a route")
    end = end_of(lab, "n2", "n1")
    expect(not end["detour"] and end["detour_in_vain"], f"n2 claims no detour: {end}")
    expect(not changes(lab, "n2", "n1") and foreign in ip(lab, "n2", "route"), "nothing changed")

    # ufw has such a chain, from which only some packets return.
    lab.must("n1", "nft", f"""add table inet filter
        add chain {CHAIN} {{ type filter hook input priority filter; policy drop; }}
        add chain inet filter local; add rule inet filter local fib daddr type local return
        add rule inet filter local drop; add rule {CHAIN} jump local
        add rule {CHAIN} iif lo accept; add rule {CHAIN} iifname eth0 accept
        add rule {CHAIN} ip saddr {address(lab, 'n2', 'lan-b')} accept""")
    await_doctor(lab, "n1", "firewall for lan-a: table filter accepts less")
    expect("firewall for lan-b" not in doctor(lab, "n1"), "a rule by address holds on any link")
    ip(lab, "n2", f"route replace {foreign.split()[0]} via {address(lab, 'n1', 'lan-b')}")
    set_kernel(lab, "n1", "all/rp_filter", 2)
    eventually(lambda: changes(lab, "n1", "n2") == ["lan-b", "none"], "n1 tries, and gives up",
               seen=lambda: changes(lab, "n1", "n2"))
    expect(end_of(lab, "n1", "n2")["detour_in_vain"] and not routes(lab, "n1"), "it was in vain")
    lab.must("n1", "nft", f"add rule {CHAIN} ip saddr {address(lab, 'n2', 'lan-a')}/26 accept")
    expect("firewall for" not in doctor(lab, "n1"), "the remedy satisfies doctor")
