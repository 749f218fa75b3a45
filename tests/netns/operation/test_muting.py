"""What `inquest health mute` and `unmute` answer, also to a mistake."""

from __future__ import annotations

from check import await_all, eventually, expect, needs
from laboratory import Lab


@needs(nodes=3, members="ledger")
def test_mute_and_unmute_say_what_they_did(lab: Lab) -> None:
    def says(command: str, code: int, *phrases: str) -> None:
        said = lab.run("n1", "inquest", *command.split())
        is_right = said.code == code and all(one in said.out + said.err for one in phrases)
        expect(is_right, f"{command} exits with {code} and says {phrases}: {said}")

    await_all(lab, "alive")
    says("health mute path-dwon --for 1h", 2, "did you mean `path-down`?")
    for code in ("no-quorum", "daemon-silent"):
        says(f"health mute {code} --for 1h", 2, "cannot be muted")
    says(f"health mute path-down {'x' * 256} --for 1h", 2, "too long")
    says("health unmute path-down", 0, "path-down was not muted")

    lab.cut_switch("sw-a")
    eventually(lambda: "path-down lan-a" in lab.run("n1", "inquest", "health").out, "it is listed")
    says("health mute path-down lan-x --for 365d", 0, "no such item now, only path-down lan-a")
    says("health", 3, "Mutes without an item:\n  path-down lan-x, by ")
    says("health unmute path-down lan-a", 0, "was not muted", "unmute path-down lan-x")
    says("health mute path-down --for 1h", 0, "path-down is muted until")
    eventually(lambda: lab.run("n1", "inquest", "check").code == 0, "the mute covers the effects")
    says("check", 0, "OK - 1 muted")
    says("health unmute path-down lan-a", 1, "is muted for every subject")
    says("health unmute path-down", 0, "path-down is no longer", "lan-x is no longer")
    says("health", 3, "warning   path-down lan-a")

    lab.stop_daemon("n1")
    says("health", 1, "critical  daemon-silent n1")
    says("health codes", 0, "vm-no-failover")
