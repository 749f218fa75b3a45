"""What surrounds the ledger fails: its disk is full, its network is full of garbage, a
member speaks another version. The others agree as before, and everybody says what is wrong."""

from __future__ import annotations

import shutil

import power
from agreed import await_agreement, coordinator, key_waits, ledger, refused
from check import (
    accusations,
    ask,
    await_all,
    events,
    eventually,
    expect,
    needs,
    nobody_lost,
    status,
    verdict_changes,
)
from fault_points import Point, admit
from lab_steps.ledger_faults import MEMBERS, arms, cluster, others_of
from laboratory import Lab

BUS_FLOOD = f"{power.TOOLS_INSIDE}/bus_flood.py"
FLOOD = 3000  # datagrams of each kind

# The reserve of the ledger is 32 MiB, and taken where there is twice as much.
SMALL_DISK = "mount -t tmpfs -o size=120m tmpfs /var/lib/inquest"
FILL = "head -c 70m /dev/zero > /var/lib/inquest/filler"


def coordinators_told(lab: Lab, node: str) -> int:
    return sum(event["event"] == "coordinator" for event in events(lab, node))


@needs(nodes=3, members="nobody")
def test_full_disk_costs_a_vote_and_no_beat(lab: Lab) -> None:
    for node in MEMBERS:
        lab.must(node, "sh", "-c", SMALL_DISK)
    cluster(lab)
    victim = coordinator(lab, MEMBERS)
    others = others_of(victim)
    since = {node: len(events(lab, node)) for node in MEMBERS}

    lab.must(victim, "sh", "-c", FILL)
    eventually(lambda: ledger(lab, victim)["space"] == "low", f"{victim} sees that room is short")
    expect("nearly full" in status(lab, victim)["trouble"], f"{victim}'s status says so")
    expect("space=enough->low" in lab.log(victim) + state_log(lab, victim), "and so does its log")
    expect(
        any(e["event"] == "space" and e["to"] == "low" for e in events(lab, victim)),
        "and its events",
    )
    refused(
        lab.run(victim, "inquest", "disarm", "--timeout", "1s"), "free space on this node's disk"
    )

    eventually(
        lambda: coordinator(lab, others) in others, f"{victim} leads no more; another one does"
    )
    arms(lab, others[0], "arm", others)
    for node in others:
        said = accusations(lab, node, since[node])
        expect(not said, f"{victim} beats as before, and {node} said: {said}")

    lab.stop_daemon(others[1])
    answer = lab.run(others[0], "inquest", "disarm", "--timeout", "2s")
    expect(answer.code == 4, f"{victim} gives no vote, so there is no majority: {answer.err}")
    lab.must(victim, "rm", "/var/lib/inquest/filler")
    eventually(lambda: ledger(lab, victim)["space"] == "enough", f"{victim} sees the room")
    arms(lab, others[0], "disarm", [victim, others[0]])
    expect(status(lab, victim)["trouble"] == "", f"{victim} is in no trouble any more")
    lab.start(others[1])
    arms(lab, victim, "arm", MEMBERS)


def state_log(lab: Lab, node: str) -> str:
    """What a daemon wrote that `inquest init` or `join` has started."""
    log = power.home(lab.record(), node) / "state/inquestd.log"
    inside = lab.run(node, "cat", "/var/lib/inquest/inquestd.log")
    return inside.out if inside.code == 0 else log.read_text() if log.exists() else ""


@needs(nodes=4, members="nobody")
def test_garbage_on_the_bus_changes_nothing(lab: Lab) -> None:
    """n4 is no member; it sends to the bus's port of all others, as itself and as one of them."""
    cluster(lab)
    plan = lab.record().plan
    path = plan.path_list()[0]
    capture(lab, "n2")
    since = {node: coordinators_told(lab, node) for node in MEMBERS}
    before = {node: ask(lab, node, "doctor")["bus"] for node in MEMBERS}
    verb = "arm"
    for kind in ("random", "truncated", "replayed"):
        for source in ("n4", "n2"):
            for target in ("n1", "n3"):
                lab.must(
                    "n4",
                    *(BUS_FLOOD, "send", path.interface),
                    *(plan.address(source, path), plan.address(target, path)),
                    *(kind, "/var/log/bus", str(FLOOD)),
                )
            arms(lab, "n2", verb, MEMBERS)
            verb = "disarm" if verb == "arm" else "arm"
    for node in MEMBERS:
        expect(coordinators_told(lab, node) == since[node], f"{node}: the same one coordinates")
    for node in ("n1", "n3"):
        bus = ask(lab, node, "doctor")["bus"]
        grown = bus["unauthentic"] - before[node]["unauthentic"]
        expect(grown >= FLOOD, f"{node} counts what it does not understand: {grown} of {bus}")
        text = lab.run(node, "inquest", "doctor").out
        expect("without this cluster's key" in text, f"{node}'s doctor says so: {text}")
    nobody_lost(lab, MEMBERS)


def capture(lab: Lab, node: str) -> None:
    """The bus's datagrams that `node` sends are brought to n4."""
    lab.must(node, BUS_FLOOD, "capture", "eth0", "/var/log/bus", "32")
    homes = [power.home(lab.record(), one) for one in (node, "n4")]
    shutil.copy(homes[0] / "log/bus", homes[1] / "log/bus")


@needs(nodes=3, members="nobody")
def test_a_new_key_waits_for_a_bus_that_cannot_load_it(lab: Lab) -> None:
    admit(lab, MEMBERS)
    cluster(lab)
    leader = coordinator(lab, MEMBERS)
    follower = others_of(leader)[0]

    def active_keys() -> set[int]:
        return {ledger(lab, node)["keys"][0]["number"] for node in MEMBERS}

    for victim, fault, verb in ((follower, "hold", "arm"), (leader, "EIO", "disarm")):
        old = active_keys()
        Point(lab, victim, "inquestd", f"{fault} before key knet").set()
        lab.run(leader, "inquest", "rekey", "--timeout", "3s")
        eventually(lambda: key_waits(lab, leader), "the new key is agreed")
        arms(lab, victim, verb, MEMBERS)
        eventually(
            lambda victim=victim: "has not loaded the new key" in ledger(lab, victim)["trouble"],
            f"{victim} names its bus",
        )
        expect(active_keys() == old, f"the new key waits for the bus of {victim}")
        Point(lab, victim, "inquestd", "hold before sync no-such-file").set()  # ends the fault
        eventually(lambda old=old: not active_keys() & old, "the new key is active")
    said = lab.log(leader) + state_log(lab, leader)
    expect(said.count("knet's openssl module") == 1, f"{leader} logs the failure once: {said}")
    nobody_lost(lab, MEMBERS)


@needs(nodes=3, members="nobody", bound=300.0)
def test_other_versions_are_refused_and_named(lab: Lab) -> None:
    """n3's messages, and then its beats, bear a version one up, and one down."""
    admit(lab, MEMBERS)
    cluster(lab)
    # Of a coordinator nobody would get an answer; the others elect one that they understand.
    if coordinator(lab, MEMBERS) == "n3":
        lab.stop_daemon("n3")
        lab.start("n3")
        coordinator(lab, MEMBERS)
        await_all(lab, "alive", MEMBERS)
    for way in ("up", "down"):
        counted = bus_refused(lab, "n1")
        with_version(lab, way, "INB")
        arms(lab, "n1", "arm" if way == "up" else "disarm", ["n1", "n2"])
        eventually(
            lambda c=counted: bus_refused(lab, "n1") > c, f"n1 counts n3's messages, one {way}"
        )
        doctor_says(lab, "bus: refused: version")
        with_version(lab, "", "INB")
        await_agreement(lab, MEMBERS, lambda said: True, "n3 is understood again")
    for way in ("up", "down"):
        counted = beats_refused(lab, "n1")
        with_version(lab, way, "INQ")
        eventually(lambda c=counted: beats_refused(lab, "n1") > c, f"n1 counts n3's beats, {way}")
        doctor_says(lab, "refused: version")
        with_version(lab, "", "INQ")
        await_all(lab, "alive", MEMBERS)
    said = [e for n in ("n1", "n2") for e in verdict_changes(lab, n) if e["to"] == "left"]
    expect(not said, f"nobody has left: {said}")


def with_version(lab: Lab, way: str, letters: str) -> None:
    point = Point(lab, "n3", "inquestd", f"{way} before message {letters}")
    if way:
        point.set()
    else:
        point.take_away()


def bus_refused(lab: Lab, node: str) -> int:
    return ask(lab, node, "doctor")["bus"]["refused"].get("version", 0)


def beats_refused(lab: Lab, node: str) -> int:
    return ask(lab, node, "doctor")["refused"].get("version", 0)


def doctor_says(lab: Lab, words: str) -> None:
    text = lab.run("n1", "inquest", "doctor").out
    expect(words in text, f"n1's doctor says {words!r}: {text}")
    expect("install one version on all nodes" in " ".join(text.split()), f"and what to do: {text}")
