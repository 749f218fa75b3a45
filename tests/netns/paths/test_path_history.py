"""What the changes of paths add up to: paths that are lost together, one that flaps, and at which
switches they end."""

from __future__ import annotations

import contextlib
import os
import subprocess
import tempfile
from collections.abc import Iterator

from check import ask, await_all, events, eventually, expect, needs, path_states
from lab_steps.output import await_words
from laboratory import Lab
from shell import need
from wires import inside

TIMES = 3
CHANGES = 7
# The counts are exact, so a slow machine must not change them. A peer that stalls for path_limit
# adds a loss. A node that stalls for half a beat_interval is blind, and counts none.
PATIENT = {"beat_interval": "1s", "path_limit": "3s", "condemn_after": "10s"}


def doctor(lab: Lab, node: str) -> str:
    """Its rows on one line, without the list that follows them."""
    return " ".join(lab.run(node, "inquest", "doctor").out.partition("\nHealth: ")[0].split())


def is_silent(lab: Lab, peer: str) -> bool:
    return set(path_states(lab, "n1", peer).values()) == {"silent"}


def await_state(lab: Lab, path: str, state: str) -> None:
    """As n1 hears the others."""
    eventually(
        lambda: all(path_states(lab, "n1", peer)[path] == state for peer in ("n2", "n3")),
        f"n1 finds {path} {state}",
        seen=lambda: path_states(lab, "n1", "n2"),
    )


@needs(nodes=3, paths=3, timing=PATIENT, bound=600)
def test_what_is_lost_together_shares_something(lab: Lab) -> None:
    await_all(lab, "alive")
    for _ in range(TIMES):
        lab.kill("n3")
        eventually(lambda: is_silent(lab, "n3"), "n3 is missed")
        lab.start("n3")
        await_all(lab, "alive")
        lab.stop_daemon("n3")
        eventually(lambda: is_silent(lab, "n3"), "n3 has left")
        lab.start("n3")
        await_all(lab, "alive")
    told = ask(lab, "n1", "paths")["lost_together"]
    expect(not told, f"a node that dies or restarts says nothing of its paths: {told}")

    for _ in range(TIMES):
        lab.cut("n1", "lan-[ab]")  # at one instant
        await_state(lab, "lan-a", "silent")
        await_state(lab, "lan-b", "silent")
        lab.heal_all()
        await_all(lab, "alive")
    eventually(
        lambda: [pair["paths"] for pair in ask(lab, "n1", "paths")["lost_together"]]
        == [["lan-a", "lan-b"]],
        "n1 names the two that go together, and not the third",
        seen=lambda: ask(lab, "n1", "paths")["lost_together"],
    )
    sentence = f"were lost together {TIMES} times out of {TIMES}: they share something"
    expect(sentence in lab.run("n1", "inquest", "paths").out, "`paths` says so")
    expect(sentence in doctor(lab, "n1"), "`doctor` says so")


@needs(nodes=3, timing=PATIENT, bound=600)
def test_one_that_flaps_is_told_of_once(lab: Lab) -> None:
    await_all(lab, "alive")
    for change in range(CHANGES + 2):
        if change % 2 == 0:
            lab.cut("n2", "lan-b")
        else:
            lab.heal("n2", "lan-b")
        state = "silent" if change % 2 == 0 else "fresh"
        eventually(
            lambda: path_states(lab, "n1", "n2")["lan-b"] == state,  # noqa: B023
            f"the state is what it is, after {change + 1} changes: {state}",
            seen=lambda: path_states(lab, "n1", "n2"),
        )
    told = [e for e in events(lab, "n1") if e["event"] == "flapping"]
    expect(len(told) == 1, f"once: {told}")
    expect((told[0]["peer"], told[0]["path"]) == ("n2", "lan-b"), f"which one: {told}")
    expect("lan-b to n2 flaps: 7 changes in " in told[0]["reason"], f"in words: {told}")
    flapping = ask(lab, "n1", "status")["flapping"]
    expect([flap["held"] for flap in flapping] == [2], f"two were held back since: {flapping}")
    # n1 can blame n2 only when the next beats have brought what n2 and n3 hear.
    await_words(lab, "n1", "inquest status", "lan-b is flapping", "lan-b is down for n2")
    await_words(lab, "n1", "inquest paths", "Flapping: lan-b to n2", "at least")


@contextlib.contextmanager
def speaking_switches(lab: Lab, *switches: list[str]) -> Iterator[None]:
    """One lldpd for each switch, which has these cables of n1 in its ports."""
    record = lab.record()
    board = record.switchboard
    assert board
    speakers = []
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)  # lldpd reaches its own socket as a user of its own
        try:
            for number, paths in enumerate(switches):
                ports = [record.plan.port("n1", record.plan.match_paths(p)[0]) for p in paths]
                socket = f"{folder}/{number}"
                words = ["lldpd", "-d", "-u", socket, "-I", ",".join(ports), "-C", ports[0]]
                speakers.append(
                    subprocess.Popen(
                        [*inside(board), *words],
                        stdout=subprocess.DEVNULL,
                        stderr=subprocess.DEVNULL,
                    )
                )
                often = ["lldpcli", "-u", socket, "configure", "lldp", "tx-interval", "1"]
                eventually(
                    lambda words=often: subprocess.run(words, capture_output=True).returncode == 0,
                    "the switch's lldpd runs, and speaks often",
                )
            yield
        finally:
            for speaker in speakers:
                speaker.terminate()
                speaker.wait()


@needs(nodes=2, bound=600)
def test_switches_say_who_they_are(lab: Lab) -> None:
    need("lldpd", "lldpcli")
    await_all(lab, "alive")
    expect("LLDP" not in doctor(lab, "n1"), "without lldpd nothing is said")
    lab.must("n1", "lldpd")
    with speaking_switches(lab, ["lan-a", "lan-b"]):
        eventually(
            lambda: "lan-a and lan-b" in doctor(lab, "n1"),
            "doctor finds the switch that both paths share",
            seen=lambda: doctor(lab, "n1"),
        )
        text = doctor(lab, "n1")
        expect("both end at the switch" in text, f"in words: {text}")
        expect("cluster.toml says sw-a and sw-b: they fail together" in text, f"and why: {text}")
    with speaking_switches(lab, ["lan-a"], ["lan-b"]):
        eventually(
            lambda: doctor(lab, "n1").count("by LLDP") == 2
            and "lan-a and lan-b" not in doctor(lab, "n1"),
            "two switches are as it should be",
            seen=lambda: doctor(lab, "n1"),
        )
    lab.must("n1", "sh", "-c", "kill -STOP $(pidof lldpd)")
    text = doctor(lab, "n1")
    expect("lldpd" in text and "does not answer" in text, f"a hung one is named: {text}")
    expect("path lan-a" in text, f"and costs nothing else: {text}")
    lab.must("n1", "sh", "-c", "kill -KILL $(pidof lldpd)")
    eventually(lambda: "lldpcli has failed" in doctor(lab, "n1"), "so is one that has died")
