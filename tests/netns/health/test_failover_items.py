"""What the list says while the VMs of a dead node are down."""

from __future__ import annotations

import re
import statistics
import time
from datetime import datetime

import guarding
from check import eventually, expect, needs
from guests import await_boot, expect_no_twins, start_guarded
from lab_steps.commands import SERVE
from lab_steps.health import await_items, await_no_item, follow, health, items_of, printed
from lab_steps.keeper import agree_on
from lab_steps.surfaces import await_subject, expect_one_answer, start_pager
from laboratory import Lab

ALL = ("n1", "n2", "n3")
OTHERS = ("n1", "n2")
BMC = f'\n[[fence.device]]\nname = "bmc-n3"\nagent = "{guarding.BMC_AGENT}"\ntimeout = "8s"\n'
#: Seconds by which a countdown may miss the start of the VM.
TOLERANCE = 10


def fence_n3_by(lab: Lab, levels: str, device: str = "") -> None:
    head, _, tail = lab.must("n1", "inquest", "config", "show").out.rpartition("levels = ")
    wanted = f"{head}levels = {levels}\n" + tail.partition("\n")[2] + device
    lab.must("n1", "inquest", "config", "push", "/dev/stdin", text=wanted)


def cut_power_and_bmc(lab: Lab) -> None:
    guarding.bmc_is_gone(lab.name, "n3").touch()
    lab.kill("n3")


def move_back(lab: Lab) -> None:
    await_no_item(lab, ALL)
    lab.must("n1", "inquest", "vm", "move", "vm1", "n3", "--live")


def the_bmc_is_silent(lab: Lab) -> None:
    guarding.bmc_is_gone(lab.name, "n3").touch()
    fence_n3_by(lab, '["bmc-n3", "self"]', BMC)
    item = await_items(lab, ALL, "fence-device-failed bmc-n3", saying="from n1 and n2")
    guarding.bmc_is_gone(lab.name, "n3").unlink()
    follow(lab, item, "inquest fence test")
    lab.run("n1", *printed(item, "inquest fence status")[1].split())
    await_no_item(lab, ALL)


def the_bmc_answers(lab: Lab) -> None:
    lab.kill("n3")
    await_boot(lab, "vm1", 2)
    node, command = printed(await_items(lab, OTHERS, "node-fenced n3"), "inquest fence on")
    # The lab's device answers only after the whole boot, which may outlast its timeout.
    lab.run(node, *command.split(), timeout=180)
    eventually(lambda: guarding.powered_on(lab.name), "n3 has booted", 180)
    move_back(lab)


def no_proof_will_come(lab: Lab) -> None:
    fence_n3_by(lab, '["bmc-n3"]')
    await_items(lab, ALL, "power-cut-no-failover n3")
    cut_power_and_bmc(lab)
    item = await_items(lab, OTHERS, "node-failed n3", saying="`inquest confirm-off")
    expect(item["wait_ms"] is None and "by itself" not in item["impact"], f"no promise: {item}")
    expect_one_answer(lab, "node-failed n3", check=2, status=3)
    follow(lab, item, "inquest confirm-off", typed="n3\n")
    await_boot(lab, "vm1", 3)
    await_items(lab, OTHERS, "node-fenced n3", saying="confirmed that it is off")
    guarding.bmc_is_gone(lab.name, "n3").unlink()
    fence_n3_by(lab, '["bmc-n3", "self"]')
    lab.start("n3")
    move_back(lab)


def watch_countdown(lab: Lab) -> list[tuple[float, float]]:
    """Until n3 is fenced. Returns the time of each list, and the start that it has promised."""
    promises = []

    def is_fenced() -> bool:
        listed = health(lab, "n1")
        expect("confirm-off" not in str(listed), f"nobody is asked to act: {listed}")
        items = items_of(listed)
        if item := items.get("node-failed n3"):
            impact = r"vm1 is presumed down\. It starts by itself (in \d+ s|once n3 is fenced)\."
            impact += r"( If the BMC of n3 does not answer, the start comes in \d+ s\.)?"
            expect(re.fullmatch(impact, item["impact"]), f"it counts down: {item}")
            now = datetime.fromisoformat(listed["time"]).timestamp()
            promises.append((now, now + item["wait_ms"] / 1000))
        return "node-fenced n3" in items

    eventually(is_fenced, "the watchdog's time runs out", 300, pause=1)
    return promises


def the_watchdog_must_run_out(lab: Lab) -> None:
    start_pager(lab)
    cut_power_and_bmc(lab)
    promises = watch_countdown(lab)
    last_wait = promises[-1][0]
    await_boot(lab, "vm1", 4)
    unwatched = time.time() - last_wait
    misses = [round(start - last_wait) for _, start in promises]
    print("The promised starts, in seconds after the last countdown:", misses)
    # Until the BMC has failed to answer, the list counts on it.
    miss = statistics.median(misses)
    expect(-TOLERANCE <= miss <= unwatched + TOLERANCE, f"the countdown is true: {misses}")
    first = await_subject(lab, "n3 failed")
    promise = "vm1 is presumed down. It starts by itself in"
    expect(promise in first.text, f"it comes in the wait: {first}")
    expect("confirm-off" not in first.text, f"and asks for nothing: {first}")
    await_items(lab, OTHERS, "node-fenced n3", saying="watchdog")


@needs(nodes=3, vms=1, members="ledger", live_moves=True, slow=True, bound=900)
def test_three_failovers_and_what_they_ask_of_a_person(lab: Lab) -> None:
    lab.must("n1", "sh", "-c", SERVE)
    # The wait for the watchdog is well over a minute, and no failover holds the next one back.
    agree_on(lab, {"lease": "45s", "window": "10s"})
    start_guarded(lab, "n3", "vm1")
    the_bmc_is_silent(lab)
    the_bmc_answers(lab)
    no_proof_will_come(lab)
    the_watchdog_must_run_out(lab)
    expect_no_twins(lab)
