"""What a command says of a change is true, also on a node whose state is old."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from agreed import coordinator, member_of
from check import ask, await_all, expect, needs, stays
from laboratory import Lab

NODES = ["n1", "n2", "n3"]
# The node's own state would refuse each of these.
JUDGED_BY_STATE = [
    "vm start web", "vm stop web", "vm move web {}", "vm unguard web", "maintenance on n4",
    "remove n4", "confirm-off {0} --confirm {0}", "release {}", "fence off n4 --yes",
    "readdress {} lan-a=192.0.2.99", "invite n4 --address lan-z=192.0.2.99",
]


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
    for words in JUDGED_BY_STATE:
        said = lab.run(deposed, "inquest", *words.format(third).split(), "--timeout", "300ms")
        expect(said.code == 4 and "nothing is changed" in said.err, f"{words} waits: {said}")
    for words, code in (("invite n4 --address x", 2), (f"remove {deposed}", 1)):
        said = lab.run(deposed, "inquest", *words.split(), "--timeout", "1h", timeout=20)
        expect(said.code == code, f"{words} is wrong in every state, and does not wait: {said}")

    lab.heal_all()
    await_all(lab, "alive")
    expect(member_of(lab, other, third)["maintenance"], "the withdrawn command has done nothing")
    expect(not ask(lab, deposed, "maintenance", "on", third, "--keep-vms")["changed"], "already")
    current = lab.run(deposed, "inquest", "vm", "start", "web")
    expect(current.code == 1 and "no VM of the name" in current.err, f"it refuses now: {current}")


@needs(nodes=3, members="ledger")
def test_a_refusal_waits_for_the_change_that_voids_it(lab: Lab) -> None:
    boss = coordinator(lab, NODES)
    behind = next(node for node in NODES if node != boss)
    lab.cut(behind, "lan-*")
    lab.must(boss, "inquest", "invite", "n4", "--address", "lan-a=192.0.2.99")
    with ThreadPoolExecutor() as pool:
        removal = pool.submit(lab.run, behind, "inquest", "remove", "n4", "--timeout", "60s")
        stays(lab, 1, removal.done, "it does not answer that there is no n4")
        lab.heal_all()
        expect(removal.result().code == 0, f"it removes n4: {removal.result()}")
