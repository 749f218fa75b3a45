"""The advice of `config check` and `config push` is true, and following it ends the complaint."""

from __future__ import annotations

import re

from check import eventually, expect, needs
from laboratory import Lab

DEVICE = """
[[fence.device]]
name = "bmc-old"
agent = "fence_ipmilan"
secrets = "old"
options = {ip = "192.0.2.99", username = "inquest"}
"""


@needs(nodes=4, paths=2, members="ledger")
def test_four_votes_a_missing_password_and_an_unused_device(lab: Lab) -> None:
    check = ("inquest", "config", "check")
    push = ("inquest", "config", "push", "/dev/stdin")

    def show() -> str:
        return lab.must("n1", "inquest", "config", "show").out

    eventually(lambda: show().count("vote = true") == 4, "all four vote")
    lab.must("n1", *check)
    agreed = show()
    said = lab.must("n1", *push, text=agreed.replace("vote = true", "vote = false", 1))
    expect("vote: is ignored" in said.err, f"a push says what it ignores: {said}")
    expect("nothing differs" not in said.out and "0.1" not in said.err, f"and no more: {said}")

    said = lab.run("n1", *push, text=agreed + DEVICE)
    (remedy,) = re.findall(r"`(install [^`]+)`", said.err)
    lab.must("n1", "sh", "-c", remedy, text="password=let-me-in\n")
    lab.must("n1", *push, text=agreed + DEVICE)
    eventually(lambda: "if its machine is gone, delete" in lab.run("n1", *check).out, "unused")

    lab.must("n1", "rm", "/etc/inquest/fence/old")
    said = lab.run("n1", *check)
    expect(remedy in said.out and "damaged" not in said.err, f"only the password lacks: {said}")
    lab.must("n1", *push, text=agreed)
    eventually(lambda: lab.run("n1", *check).code == 0, "the complaints end with the device")
