"""Outlets of one node in separate levels are accepted, and every command that looks warns."""

from __future__ import annotations

from check import expect, needs
from laboratory import Lab

SECOND_STRIP = """
[[fence.device]]
name = "feed-b"
agent = "fence_strip"
plugs = {n3 = "n3-b"}
"""
WARNING = '"feed-b+strip"'


def push(lab: Lab, head: str, nodes: list[str], plan: str) -> str:
    of_n3 = [n.replace('levels = ["strip"]', plan) if 'name = "n3"' in n else n for n in nodes]
    lab.write("n1", "wanted.toml", "\n[[node]]\n".join([head + SECOND_STRIP, *of_n3]))
    return lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml").err


def warning_commands(lab: Lab) -> list[str]:
    said = {
        command: " ".join(lab.run("n1", "inquest", *command.split()).out.split())
        for command in ("config check", "doctor", "fence status")
    }
    return [command for command, text in said.items() if WARNING in text]


@needs(nodes=3, vms=1, members="ledger")
def test_outlets_in_separate_levels_are_warned_of_until_that_is_meant(lab: Lab) -> None:
    head, *nodes = lab.must("n1", "inquest", "config", "show").out.split("\n[[node]]\n")
    split = 'levels = ["strip", "feed-b"]'
    expect(WARNING in push(lab, head, nodes, split), "the push warns")
    expect(len(warning_commands(lab)) == 3, f"so do all three: {warning_commands(lab)}")
    for plan in (split + "\nany_outlet_suffices = true", 'levels = ["strip+feed-b"]'):
        expect(WARNING not in push(lab, head, nodes, plan), f"no warning for {plan}")
        expect(not warning_commands(lab), f"from any: {warning_commands(lab)}")
