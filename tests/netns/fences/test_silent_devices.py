"""A silent BMC does not delay the next fence level, through the real agent and inquest-fenced."""

from __future__ import annotations

from check import await_all, await_verdict, eventually, expect, needs
from fencing import bmcs, fence_toml, make_owner, members, push, start_fenced
from lab_steps.condemnations import agreed, condemned, cut_off
from laboratory import Lab


def with_dead_bmcs_first(text: str) -> str:
    """Adds a device `dead-NODE` for each `bmc-NODE`, at a port where nothing answers."""
    head, *nodes = text.split("\n[[node]]\n")
    for device in head.split("\n[[fence.device]]\n")[1:]:
        dead = device.replace('"bmc-', '"dead-').replace('ipport = "96', 'ipport = "97')
        head += "\n[[fence.device]]\n" + dead
    return "\n[[node]]\n".join([head, *(n.replace('["bmc-', '["dead-') for n in nodes)])


@needs(nodes=4, members="nobody", profile="fast")
def test_the_next_level_begins_beside_a_silent_bmc(lab: Lab) -> None:
    with bmcs(lab) as machines:
        lab.make_cluster(members(lab))
        plain = fence_toml(lab, machines, '["{0}", "{0}"]', timeout="60s")
        for node in members(lab):
            start_fenced(lab, node)
        push(lab, with_dead_bmcs_first(plain))
        lab.must("n1", "inquest", "arm", "--force")
        await_all(lab, "alive", members(lab))
        make_owner(lab, "n3")
        cut_off(lab, "n3")
        await_verdict(lab, ["n1", "n2"], "n3", "fenced")
        expect(not machines["n3"].power, "the second level has switched it off")
        stands = condemned(lab, "n1", "n3") or {}
        expect(stands["switched_by"].startswith("bmc-n3"), f"and is named: {stands}")

        def history() -> str:
            return "\n".join(agreed(lab, "n1"))

        expect("earlier orders go on" in history(), history())
        eventually(lambda: "dead-n3 failed" in history(), "the first order ends too")
        expect("bmc-n3 has switched" in history().split("dead-n3 failed")[0], "after the receipt")
