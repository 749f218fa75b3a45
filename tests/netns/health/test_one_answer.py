"""Clusters that the wizard has made lose their protection, and all surfaces say the same."""

from __future__ import annotations

import re
from typing import Any

from bmc import Bmc
from check import eventually, expect, needs, status
from lab_steps.health import await_items, await_no_item, expect_sound, follow, printed
from lab_steps.setup import Answers, bmcs_on_a_switch, inviting, login, wizard
from lab_steps.surfaces import await_subject, expect_one_answer, messages, open_surfaces
from laboratory import Lab

FOUR = ("n1", "n2", "n3", "n4")
THREE, TWO = FOUR[:3], FOUR[:2]
HOSTS: dict[str, Any] = {"vms": 1, "members": "nobody", "watchdog": "mux", "live_moves": True}


def set_up(lab: Lab, bmcs: dict[str, Bmc]) -> None:
    first, *others = bmcs
    answers: Answers = {"Create": "create", **login(bmcs[first]), **inviting(lab, *others)}
    tokens = wizard(lab, first, answers)
    for node, token in zip(others, tokens, strict=True):
        wizard(lab, node, {"Create": "join", "Token": token, **login(bmcs[node])})
    eventually(lambda: status(lab, first)["armed"], "the wizard has armed the cluster")


@needs(nodes=4, **HOSTS, slow=True, bound=900)
def test_four_nodes_have_no_item_until_a_switch_takes_all_bmcs(lab: Lab) -> None:
    with bmcs_on_a_switch(lab) as bmcs:
        set_up(lab, bmcs)
        open_surfaces(lab)
        expect_sound(lab, FOUR)
        expect(not messages(lab), f"no message has come: {messages(lab)}")

        lab.cut_switch("sw-a")
        await_items(lab, FOUR, "path-down lan-a", saying="fence-device-failed")
        expect_one_answer(lab, "path-down lan-a", check=1, status=3)
        told = await_subject(lab, "the path lan-a is down")
        expect("the fence device bmc-" in told.text, f"it names the effects: {told}")
        expect(messages(lab) == [told], f"they have no message of their own: {messages(lab)}")
        lab.heal_all()
        eventually(lambda: lab.run("n1", "inquest", "fence", "status").code == 0, "answers", 180)
        await_no_item(lab, FOUR)


def take_fencing_and_watchdog_of_n2(lab: Lab) -> None:
    agreed = lab.must("n2", "inquest", "config", "show").out.replace('"bmc-n2", ', "")
    tables = [table for table in agreed.split("\n[[") if 'name = "bmc-n2"' not in table]
    lab.must("n2", "inquest", "config", "push", "/dev/stdin", text="\n[[".join(tables))
    own = lab.must("n2", "cat", "/etc/inquest/node.toml").out
    lab.write("n2", "node.toml", re.sub(r"(?ms)^\[watchdog].*?(?=^\[|\Z)", "", own))
    lab.stop_daemon("n2")
    lab.kill("n2")
    lab.start("n2")


@needs(nodes=3, **HOSTS, slow=True, bound=900)
def test_no_fencing_a_wrong_bmc_and_two_votes(lab: Lab) -> None:
    """The three faults add up, so that their messages share one wait."""
    unfenced, votes = "node-unfenceable n2", "quorum-no-reserve"
    wrong = "fence-device-wrong n1/bmc-n1"
    with bmcs_on_a_switch(lab) as bmcs:
        set_up(lab, bmcs)
        take_fencing_and_watchdog_of_n2(lab)
        open_surfaces(lab)
        items = {unfenced: await_items(lab, THREE, unfenced)}
        bmcs["n1"].power = False
        lab.run("n2", "inquest", "fence", "test", "n1")
        items[wrong] = await_items(lab, THREE, wrong, unfenced)
        lab.must("n1", "inquest", "remove", "n3")
        follow(lab, await_items(lab, ["n3"], "node-removed n3"), "inquest reset-node", "n3\n")
        items[votes] = await_items(lab, TWO, votes, wrong, unfenced)

        for name in items:
            expect_one_answer(lab, name, check=1, status=0)
        expect("unfenceable=1" in lab.run("n1", "inquest", "check").out, "the graph has it too")
        for item in items.values():
            told = await_subject(lab, item["what"])
            expect(item["remedy"] in told.text and "- Nothing." not in told.text, f"{told}")

        bmcs["n1"].power = True
        follow(lab, items[wrong], "inquest fence confirm")
        await_items(lab, TWO, votes, unfenced)
        wizard(lab, printed(items[unfenced], "inquest setup")[0], {
            "Apply": "4", "whose watchdog": "n2", "Watchdog of n2": "watchdog-mux",
        })
        await_items(lab, TWO, votes)
        (token,) = wizard(lab, printed(items[votes], "inquest setup")[0], inviting(lab, "n3"))
        wizard(lab, "n3", {"Create": "join", "Token": token, **login(bmcs["n3"])})
        await_no_item(lab, THREE)
