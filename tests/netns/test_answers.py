"""What a command says of a change is true, also on a node whose state is old."""

from __future__ import annotations

from agreed import coordinator, member_of
from check import ask, await_all, eventually, expect, needs
from laboratory import Lab

NODES = ["n1", "n2", "n3"]


@needs(nodes=3, members="ledger")
def test_a_node_that_is_cut_off_claims_nothing_from_its_old_state(lab: Lab) -> None:
    deposed = coordinator(lab, NODES)
    other, third = (node for node in NODES if node != deposed)
    lab.write(deposed, "old.toml", lab.must(deposed, "inquest", "config", "show").out)
    lab.cut(deposed, "lan-*")
    lab.must(other, "inquest", "maintenance", "on", third, "--keep-vms")

    push = lab.run(deposed, "inquest", "config", "push", "/etc/inquest/old.toml", "--timeout", "1s")
    expect(push.code == 4 and "nothing differs" not in push.out, f"a push waits: {push}")
    off = lab.run(deposed, "inquest", "maintenance", "off", third, "--timeout", "1s")
    expect(off.code == 4 and "nothing is changed, now or later" in off.err, f"{off}")
    unknown = lab.run(deposed, "inquest", "vm", "start", "web", "--timeout", "1s")
    expect(unknown.code == 1 and "may be out of date" in unknown.err, f"{unknown}")

    lab.heal_all()
    await_all(lab, "alive")
    expect(member_of(lab, other, third)["maintenance"], "the withdrawn command has done nothing")
    expect(not ask(lab, deposed, "maintenance", "on", third, "--keep-vms")["changed"], "already")

    def refuses_plainly() -> bool:
        current = lab.run(deposed, "inquest", "vm", "start", "web")
        return current.code == 1 and "out of date" not in current.err

    eventually(refuses_plainly, "a node that is current refuses without a caveat")
