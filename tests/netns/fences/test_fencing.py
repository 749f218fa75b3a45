"""A node that is lost is switched off by its BMC, through the real agent: proof, and no guess; and
what merely looks like a loss switches nobody off."""

from __future__ import annotations

import json
import time
from pathlib import Path

from agreed import coordinator
from bmc import Bmc
from check import (
    await_all,
    await_verdict,
    eventually,
    events,
    expect,
    expect_one_error,
    needs,
    status,
    stays,
)
from fencing import bmcs, is_on, make_fenced_cluster, make_owner, members
from lab_steps.condemnations import agreed, condemned, cut_off
from laboratory import Lab
from watchdog import inside

RACK = {"nodes": 4, "members": "nobody", "profile": "fast"}
LEVELS = '["{}", "operator"]'


def status_words(lab: Lab, node: str) -> str:
    """`inquest status` without its line breaks."""
    return " ".join(lab.run(node, "inquest", "status").out.split())


def ready(lab: Lab, machines: dict[str, Bmc], levels: str = LEVELS) -> None:
    make_fenced_cluster(lab, machines, levels)
    await_all(lab, "alive", members(lab))
    eventually(
        lambda: sum("began incarnation" in said for said in agreed(lab, "n1")) >= 3,
        "all have told of their boot",
    )


def free(lab: Lab, node: str, why: str) -> None:
    """The ledger ends a condemnation a moment after the first beats are heard."""
    eventually(lambda: condemned(lab, "n1", node) is None, why)


def switched_off(machines: dict[str, Bmc]) -> list[str]:
    return [node for node, bmc in machines.items() if bmc.switched]


@needs(**RACK, bound=420.0)
def test_fence_a_cut_off_node_is_switched_off_by_its_bmc(lab: Lab) -> None:
    with bmcs(lab) as machines:
        ready(lab, machines)
        make_owner(lab, "n3")
        began = time.time()
        cut_off(lab, "n3")
        await_verdict(lab, ["n1", "n2"], "n3", "fenced")
        took = time.time() - began
        expect(not machines["n3"].power, "its power is gone")
        expect(not lab.record().nodes["n3"].running(), "and the machine with it")
        expect(switched_off(machines) == ["n3"], f"of nobody else: {switched_off(machines)}")
        expect(
            [what for _, what in machines["n3"].switched] == ["off"],
            f"it was switched once: {machines['n3'].switched}",
        )
        off_after = machines["n3"].switched[0][0] - began
        print(f"  cut -> BMC told {off_after:.2f} s -> fenced, known to all {took:.2f} s (fast)")
        said = agreed(lab, "n1")
        order = [
            next(i for i, text in enumerate(said) if text.startswith(begins))
            for begins in ("condemned n3", "attempt 1 to switch n3 off begins: bmc-n3 by")
        ]
        done = next(i for i, text in enumerate(said) if text.startswith("bmc-n3 has switched n3"))
        expect(order == sorted(order) and order[-1] < done, f"each after the one before: {said}")
        text = lab.run("n2", "inquest", "explain", "n3").out
        expect("a fence device has switched it off and confirmed" in text, f"why: {text}")
        expect("switched off by bmc-n3 (run by" in status_words(lab, "n1"), "who")
        machines["n3"].power = True
        lab.heal_all()
        lab.start("n3")
        await_all(lab, "alive", members(lab))


@needs(**RACK, bound=600.0)
def test_fence_off_is_a_persons_wish_and_a_device_fulfils_it(lab: Lab) -> None:
    with bmcs(lab) as machines:
        ready(lab, machines)
        lab.must("n1", "inquest", "disarm")
        for node, typed, why in (
            ("n1", "n2\n", "another name was typed"),
            ("n3", "n3\n", "no node switches itself off"),
        ):
            kept = lab.run(node, "inquest", "fence", "off", "n3", text=typed)
            expect(kept.code == 1, f"{why}: {kept.out}")
            expect_one_error(kept.err.splitlines()[-1], why)
        expect(not switched_off(machines), "nobody was switched off by mistake")
        done = lab.run("n1", "inquest", "fence", "off", "n3", text="n3\n")
        expect(done.code == 0 and "n3 is off, after" in done.out, f"it is: {done}")
        expect("bmc-n3 has switched n3 off" in done.out, f"by what is told: {done.out}")
        expect(not is_on(lab, "n3"), "its power is gone, though it was well and nothing is armed")
        await_verdict(lab, ["n1", "n2"], "n3", "fenced")
        await_all(lab, "alive", ["n1", "n2"])

        machines["n3"].power = True
        lab.start("n3")
        await_all(lab, "alive", members(lab))
        free(lab, "n3", "its next boot is a member as before")
        real = lab.run("n2", "inquest", "fence", "test", "n3", "--for-real", "--yes", "--json")
        expect(real.code == 0, f"the rehearsal goes on to the end: {real}")
        result = json.loads(real.out)["for_real"]
        expect(result["off"] and result["took_ms"] > 0 and len(result["steps"]) >= 3, f"{result}")

        machines["n3"].power = True
        lab.start("n3")
        await_all(lab, "alive", members(lab))
        free(lab, "n3", "and so is the one after that")
        machines["n3"].pull_out()
        failed = lab.run("n1", "inquest", "fence", "off", "n3", "--yes")
        expect(failed.code == 1 and "n3 is NOT off" in failed.out, f"no device could: {failed}")
        expect("bmc-n3 failed to fence n3" in failed.out, f"and why: {failed.out}")
        await_all(lab, "alive", members(lab))
        free(lab, "n3", "it goes on as a member")


@needs(**RACK, bound=420.0)
def test_fence_secrets_stay_where_they_are(lab: Lab) -> None:
    with bmcs(lab) as machines:
        ready(lab, machines)
        make_owner(lab, "n3")
        lab.kill("n3")
        await_verdict(lab, ["n1", "n2"], "n3", "fenced")
        for node in ("n1", "n2"):
            told = json.dumps(events(lab, node))
            told += lab.run(node, "inquest", "config", "show").out
            told += lab.run(node, "inquest", "explain", "n3", "--json").out
            told += lab.run(node, "inquest", "status", "--json").out
            told += lab.log(node)
            told += Path(inside(lab, node, "/var/log/inquest-fenced.log")).read_text()
            expect("let-me-in" not in told, f"{node} tells nobody the password")


@needs(**RACK, bound=420.0)
def test_fence_nobody_for_a_switch_a_cable_or_the_bmcs_network(lab: Lab) -> None:
    with bmcs(lab) as machines:
        ready(lab, machines)
        make_owner(lab, "n3")
        await_all(lab, "alive", members(lab))

        def nobody() -> list[str]:
            return switched_off(machines) + [
                f"{node} is condemned"
                for node in members(lab)
                for observer in members(lab)
                if node != observer and condemned(lab, observer, node)
            ]

        for what, fault, mend in (
            ("a switch", lambda: lab.cut_switch("sw-a"), lambda: lab.heal_switch("sw-a")),
            ("one cable", lambda: lab.unplug("n3", "lan-a"), lambda: lab.plug("n3", "lan-a")),
            ("the BMCs' network", lambda: lab.cut("n4", "lan-*"), lambda: lab.heal("n4", "lan-*")),
            ("the BMCs' switch", lambda: lab.cut_switch("sw-b"), lambda: lab.heal_switch("sw-b")),
        ):
            fault()
            stays(lab, 3.0, nobody, f"{what} is no reason to switch anybody off")
            mend()
            await_all(lab, "alive", members(lab))


@needs(**RACK, bound=420.0)
def test_fence_a_dead_bmc_is_told_of_and_a_person_ends_the_wait(lab: Lab) -> None:
    with bmcs(lab) as machines:
        ready(lab, machines)
        make_owner(lab, "n3")
        machines["n3"].pull_out()
        lab.kill("n3")
        eventually(
            lambda: any("bmc-n3 failed to fence n3" in said for said in agreed(lab, "n1")),
            "the device's failure is agreed on",
            bound=120.0,
        )
        text = lab.run("n1", "inquest", "explain", "n3").out
        expect("bmc-n3 failed (run by" in text, f"explain says what failed: {text}")
        expect("inquest confirm-off n3" in text, f"and what ends it: {text}")
        expect("bmc-n3 failed" in status_words(lab, "n2"), "status says so too")
        stays(
            lab,
            2.0,
            lambda: (condemned(lab, "n2", "n3") or {}).get("receipt"),
            "nothing is proven by waiting",
        )
        lab.must("n1", "inquest", "confirm-off", "n3", text="n3\n")
        await_verdict(lab, ["n1", "n2"], "n3", "fenced")
        lab.must("n2", "inquest", "confirm-off", "n3", "--revoke")
        await_verdict(lab, ["n1", "n2"], "n3", "lost")
        again = lab.run("n1", "inquest", "confirm-off", "n3", "--revoke")
        expect(again.code == 1, f"there is nothing to take back: {again.out}")
        expect_one_error(again.err, "no manual confirmation")
        expect(any("revoked the confirmation" in said for said in agreed(lab, "n1")), "an event")


@needs(**RACK, bound=420.0)
def test_fence_spares_a_node_without_vms_until_a_person_asks(lab: Lab) -> None:
    with bmcs(lab) as machines:
        ready(lab, machines)
        cut_off(lab, "n3")
        stands = eventually(lambda: condemned(lab, "n1", "n3"), "n3 is condemned")
        expect("owns no guarded VM" in stands["fencing"], f"the status says why it waits: {stands}")
        stays(lab, 2.0, lambda: switched_off(machines), "no device is asked")
        lab.must("n1", "inquest", "fence", "off", "n3", "--yes")
        expect(not is_on(lab, "n3"), "`fence off` always asks")


def fencing_of(lab: Lab, observer: str) -> tuple[set[tuple[str, str, str]], dict[str, str]]:
    """The devices that are ready, as node, device, from; and of each node whether it would do."""
    seen = status(lab, observer)
    rows = {(one["node"], one["device"], one["from"]) for one in seen["fence"] if one["ready"]}
    return rows, {one["node"]: one["state"] for one in seen["fenceable"]}


PAGE = """#!/bin/sh
echo "$INQUEST_EVENT $INQUEST_PEER $INQUEST_TO" >>/var/log/page
[ "$INQUEST_EVENT" != lease ] || sleep 1000
"""


def give_page(lab: Lab, node: str) -> None:
    """A program that is told of alerts, from the node's next daemon on."""
    program = Path(inside(lab, node, "/etc/inquest/page"))
    program.write_text(PAGE)
    program.chmod(0o755)
    with Path(inside(lab, node, "/etc/inquest/node.toml")).open("a") as config:
        config.write('\n[alerts]\nnotify = "/etc/inquest/page"\n')
    lab.stop_daemon(node)
    lab.start(node)


@needs(**RACK, bound=600.0, slow=True)
def test_fence_that_would_not_work_is_told_before_it_is_needed(lab: Lab) -> None:
    with bmcs(lab) as machines:
        ready(lab, machines)
        give_page(lab, "n1")
        program = Path(inside(lab, "n1", "/etc/inquest/page"))
        program.chmod(0o757)
        checked = lab.run("n1", "inquest", "config", "check")
        expect(checked.code == 1 and "others may change it" in checked.out, f"found: {checked}")
        program.chmod(0o755)
        agreed = lab.must("n1", "inquest", "config", "show").out
        Path(inside(lab, "n1", "/tmp/typo.toml")).write_text(agreed.replace("ipmilan", "ipmilam"))
        pushed = lab.run("n1", "inquest", "config", "push", "/tmp/typo.toml")
        expect(pushed.code == 1 and "fence_ipmilam" in pushed.err, f"no such agent: {pushed}")
        expect(lab.must("n1", "inquest", "config", "show").out == agreed, "nothing has changed")
        await_all(lab, "alive", members(lab))
        seen = {("n3", "bmc-n3", "n1"), ("n3", "bmc-n3", "n2"), ("n1", "bmc-n1", "n2")}
        eventually(
            lambda: seen <= fencing_of(lab, "n1")[0], "n1 has what n2 sees too", bound=180.0
        )
        eventually(
            lambda: set(fencing_of(lab, "n2")[1].values()) == {"ready"}, "all would be switched off"
        )
        rehearsed = lab.run("n1", "inquest", "fence", "test", "n3", "--json")
        expect(rehearsed.code == 0, f"it would work: {rehearsed.out} {rehearsed.err}")
        part = json.loads(rehearsed.out)["levels"][0]["parts"][0]
        expect(part["ready"] and part["took_ms"] > 0, f"and is timed: {part}")
        expect(not switched_off(machines), "nothing was switched by it")
        machines["n3"].pull_out()
        broken = lab.run("n2", "inquest", "fence", "test", "n3")
        expect(broken.code == 1, f"it would not work: {broken.out}")
        expect("bmc-n3 NOT READY" in " ".join(broken.out.split()), f"and why: {broken.out}")
        for node in ("n1", "n2"):
            eventually(
                lambda n=node: fencing_of(lab, n)[1]["n3"] == "unfenceable",
                f"{node} knows that nothing could switch n3 off",
                bound=240.0,
            )
            told = [e for e in events(lab, node) if (e["event"], e["peer"]) == ("fencing", "n3")]
            expect(told and told[-1]["to"] == "unfenceable", f"as an event: {told}")
            expect("bmc-n3 from" in told[-1]["reason"], f"with what was seen: {told[-1]}")
        table = lab.run("n2", "inquest", "fence", "status")
        expect(table.code == 3, f"no good health: {table.code}")
        expect("n3 cannot be fenced" in table.out, f"in plain words: {table.out}")
        armed = lab.run("n1", "inquest", "arm")
        expect(armed.code == 1, "nobody arms this by mistake")
        expect_one_error(armed.err, "bmc-n3 could not switch n3 off")
        page = Path(inside(lab, "n1", "/var/log/page"))
        eventually(
            lambda: page.exists() and "fencing n3 unfenceable" in page.read_text(),
            "somebody is told of it",
        )
        expect(not switched_off(machines), "and nobody was switched off")


@needs(**RACK, bound=420.0)
def test_fence_is_taken_over_when_its_coordinator_dies(lab: Lab) -> None:
    with bmcs(lab, off_takes=4.0) as machines:
        ready(lab, machines)
        leader = coordinator(lab, members(lab))
        others = [node for node in members(lab) if node != leader]
        lost, heir = others
        make_owner(lab, lost)
        lab.kill(lost)
        eventually(lambda: machines[lost].switched, "the BMC is told")
        lab.stop_daemon(leader)
        lab.start(leader)
        await_verdict(lab, [heir], lost, "fenced", bound=120.0)
        expect(switched_off(machines) == [lost], f"nobody else: {switched_off(machines)}")
        expect(len(machines[lost].switched) <= 2, f"not again and again: {machines[lost].switched}")


@needs(**RACK, bound=420.0)
def test_fence_without_inquest_fenced_fails_at_once_and_says_so(lab: Lab) -> None:
    with bmcs(lab) as machines:
        ready(lab, machines)
        make_owner(lab, "n3")
        for node in ("n1", "n2"):
            lab.must(node, "sh", "-c", "kill $(pidof inquest-fenced)")
            eventually(
                lambda n=node: lab.run(n, "pidof", "inquest-fenced").code == 1, "it has ended"
            )
        lab.kill("n3")
        eventually(
            lambda: any("inquest-fenced is not listening" in said for said in agreed(lab, "n1")),
            "that it does not run is why it failed",
        )
        expect(switched_off(machines) == [], "nobody was asked")
