"""A kernel's panic message ends the wait of condemn_after, and does nothing else. The messages
are a recording; tests/rack/test_netconsole.py has real ones."""

from __future__ import annotations

import json
import time

from check import accusations, await_all, events, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded
from lab_steps.condemnations import agreed, cut_off
from lab_steps.keeper import agree_on
from lab_steps.setup import scripted
from laboratory import Lab
from netconsole import (
    NODE_TOML,
    PORT,
    READY,
    RECORDING,
    broadcaster,
    is_early_for_a_panic,
    socket_in,
)

CONDEMN_AFTER = 25


def panics(lab: Lab, observer: str) -> list[tuple[str, str]]:
    return [(e["peer"], e["reason"]) for e in events(lab, observer) if e["event"] == "panic"]


def doctor(lab: Lab, node: str, name: str) -> dict:
    checks = json.loads(lab.run(node, "inquest", "doctor", "--json").out)["checks"]
    return next(check for check in checks if check["name"] == name)


def condemnations(lab: Lab) -> list[str]:
    return [entry for entry in agreed(lab, "n1") if entry.startswith("condemned")]


@needs(nodes=3, vms=1, members="ledger", bound=400)
def test_only_a_real_panic_moves_the_guest(lab: Lab) -> None:
    lab.listen_for_panics()
    await_all(lab, "alive")
    # Longer than the wizard's, since a busy machine stretches the outage of 8 s.
    agree_on(lab, {"condemn_after": f"{CONDEMN_AFTER}s"})
    start_guarded(lab, "n3", "vm1")
    await_boot(lab, "vm1", 1)

    with broadcaster(lab.record(), "n3") as send:
        send(RECORDING)
    eventually(lambda: panics(lab, "n1") and panics(lab, "n2"), "the false message has arrived")
    time.sleep(3)  # more than path_limit: the heartbeats after that void the message
    cut_off(lab, "n3")
    stays(lab, 8, lambda: condemnations(lab), "a false message and an outage condemn nobody")
    lab.heal_all()
    await_all(lab, "alive")
    expect(hosts(lab, "vm1") == ["n3"], "the guest has stayed")

    lab.panic("n3")
    await_boot(lab, "vm1", 2, bound=120)
    (entry,) = condemnations(lab)
    expect(is_early_for_a_panic(entry, CONDEMN_AFTER), f"the panic has ended the wait: {entry}")
    incident = lab.run("n1", "inquest", "incident", "show").out
    expect("announced a panic" in " ".join(incident.split()), f"so does the incident: {incident}")
    expect_no_twins(lab)


def expect_only_members_kernels_count(lab: Lab) -> None:
    lab.listen_for_panics()
    await_all(lab, "alive")
    with broadcaster(lab.record(), "n2", posing_as="n9") as send:
        send([*RECORDING, READY])
    with broadcaster(lab.record(), "n2", port=40000) as send:
        send(RECORDING)
    with broadcaster(lab.record(), "n2") as send:
        send([b"8" + RECORDING[0][1:]])  # as a program writes it to /dev/kmsg
    with broadcaster(lab.record(), "n3") as send:
        send([READY, *RECORDING])
    eventually(lambda: panics(lab, "n1"), "n3's message has arrived, after all the others")
    heard = panics(lab, "n1")
    expect(heard == [("n3", "kernel panic: sysrq triggered crash")], f"one event: {heard}")
    said = doctor(lab, "n1", "panics of peers")["what"]
    expect("a panic of n3; nothing arrives from n2" in said, f"doctor tells them apart: {said}")


@needs(nodes=3, ipv6=True)
def test_strangers_count_for_nothing_over_ipv6(lab: Lab) -> None:
    expect_only_members_kernels_count(lab)


@needs(nodes=3)
def test_strangers_count_for_nothing_and_a_flood_costs_nothing(lab: Lab) -> None:
    expect_only_members_kernels_count(lab)
    before = len(events(lab, "n1"))
    with broadcaster(lab.record(), "n3") as send:
        end = time.monotonic() + 2
        while time.monotonic() < end:
            send(RECORDING[:1] * 100)
    expect(not accusations(lab, "n1", before), "n1 has kept reading its heartbeats")
    expect(not accusations(lab, "n2", before), "and sending its own")
    expect(lab.log("n1").count("panic=") == 1, "the log has one line")


@needs(nodes=1, members="nobody")
def test_the_wizard_turns_it_on_and_a_taken_port_only_warns(lab: Lab) -> None:
    answers = 'cluster = "prod"\nwatchdog = "none"\nbmc.address = "none"\n'
    expect(scripted(lab, "n1", answers).code == 0, "an answer file without the key works")
    off = doctor(lab, "n1", "kernel panics")
    expect(off["state"] == "ok" and "inquest setup" in off["what"], f"and turns nothing on: {off}")

    with socket_in(lab.record(), "n1") as other:
        other.bind(("0.0.0.0", PORT))
        done = scripted(lab, "n1", f'{answers}announce_panics = true\npanic_delay = "5m"\n')
        expect(done.code == 0 and "crash dump" in " ".join(done.out.split()), f"the cost: {done}")
        expect(doctor(lab, "n1", "panics of peers")["state"] == "warning", "the port is taken")
    eventually(lambda: doctor(lab, "n1", "panics of peers")["state"] == "ok", "then it listens")
    written = lab.must("n1", "cat", "/etc/inquest/node.toml").out
    expect(written.endswith(NODE_TOML), f"labs use what the wizard writes: {written}")
    shown = lab.must("n1", "inquest", "config", "show").out
    expect('panic_delay = "5m"' in shown, f"the cluster has the delay: {shown}")


@needs(nodes=1, members="nobody")
def test_a_host_that_cannot_announce_is_promised_nothing(lab: Lab) -> None:
    lab.must("n1", "install", "-D", "/dev/null", "/run/systemd/container")
    answers = 'cluster = "prod"\nwatchdog = "none"\nbmc.address = "none"\n'
    expect(scripted(lab, "n1", answers).code == 0, "the node is set up")
    off = doctor(lab, "n1", "kernel panics")["what"]
    expect("a container" in off and "faster" not in off, f"nor does doctor: {off}")
    done = scripted(lab, "n1", f'{answers}announce_panics = true\npanic_delay = "5m"\n')
    said = " ".join(done.out.split())
    expect("cannot announce a kernel panic: a container" in said, f"the wizard says why: {said}")
    expect("broadcasts its own" not in said, f"and promises nothing: {said}")
    expect("`panic_delay` has no effect" in said, f"no dump is promised: {said}")
    own = doctor(lab, "n1", "own panic")["what"]
    expect(own.startswith("not announced; a container"), f"doctor says why: {own}")
