"""A push refuses the settings that let a running host count as off."""

from __future__ import annotations

from check import expect, needs
from laboratory import Lab, Output

SECOND_STRIP = """
[[fence.device]]
name = "feed-b"
agent = "fence_strip"
plugs = {n3 = "n3-b"}
"""


@needs(nodes=3, vms=1, members="ledger")
def test_separate_outlets_and_missing_as_off_are_refused(lab: Lab) -> None:
    def shown() -> str:
        return lab.must("n1", "inquest", "config", "show").out

    def push(plan: str, device: str = SECOND_STRIP) -> Output:
        of_n3 = [n.replace('levels = ["strip"]', plan) if 'name = "n3"' in n else n for n in nodes]
        wanted = "\n[[node]]\n".join([head + device, *of_n3])
        return lab.run("n1", "inquest", "config", "push", "/dev/stdin", text=wanted)

    before = shown()
    head, *nodes = before.split("\n[[node]]\n")
    split, joined = 'levels = ["strip", "feed-b"]', 'levels = ["strip+feed-b"]'
    lenient = SECOND_STRIP + 'options = {missing_as_off = "1"}\n'
    for said, words in ((push(split), '"feed-b+strip"'), (push(joined, lenient), "misspelt plug")):
        expect(said.code == 1 and words in said.err, f"the push is refused: {said}")
    expect(shown() == before, "nothing has changed")
    for plan in (split + "\nany_outlet_suffices = true", joined):
        said = push(plan)
        expect(said.code == 0 and "separate levels" not in said.err, f"{plan}: {said}")
