"""A BMC that confirms a power-off, while its node keeps running."""

from __future__ import annotations

from bmc import Bmc
from check import await_all, eventually, expect, needs, status
from fencing import push
from guests import await_boot, hosts, start_guarded
from lab_steps.notify import add, received, start_inbox, start_notifier
from lab_steps.setup import address
from laboratory import Lab

DEVICE = """
[[fence.device]]
name = "bmc-n3"
agent = "fence_ipmilan"
secrets = "bmc"
options = {ip = "ADDRESS", ipport = "9603", username = "inquest", lanplus = true, cipher = "3"}
"""


def fence_n3_by_its_bmc(lab: Lab) -> None:
    script = "umask 077; mkdir -p /etc/inquest/fence; cat >/etc/inquest/fence/bmc"
    for node in ("n1", "n2", "n3"):
        lab.must(node, "sh", "-c", script, text="password=let-me-in\n")
    head, _, tail = lab.must("n1", "inquest", "config", "show").out.rpartition('["strip"]')
    push(lab, head + '["bmc-n3"]' + tail + DEVICE.replace("ADDRESS", address(lab, "n1")))


@needs(nodes=3, vms=1, members="ledger", bound=420.0)
def test_the_second_copy_ends_and_the_device_waits_for_a_person(lab: Lab) -> None:
    anchor = lab.record().nodes["n1"].anchor
    assert anchor is not None
    enter = ("nsenter", f"--net=/proc/{anchor.pid}/ns/net")
    with Bmc(address(lab, "n1"), 9603, enter=enter) as bmc:
        add(lab, f"mail --mail admin@example.org --smtp smtp://{start_inbox(lab)}")
        start_notifier(lab, "n1")
        fence_n3_by_its_bmc(lab)
        start_guarded(lab, "n3", "vm1")
        lab.cut("n3", "lan-*")
        await_boot(lab, "vm1", 2)
        lab.heal_all()
        eventually(lambda: "n3" not in hosts(lab, "vm1"), "n3 ends its copy")
        (found,) = eventually(lambda: status(lab, "n1")["contradicted"], "the BMC is contradicted")
        expect(found["evidence"] == "false-fence", f"by the fence: {found}")
        await_all(lab, "alive")

        def texts() -> str:
            mails = received(lab, "admin@example.org")
            return " ".join(" ".join(one["text"] for one in mails).split())

        eventually(lambda: "all disks of vm1" in texts(), "a mail names the disks", 150, texts)
        for words in ("fence status", "fence test n3", "fence off n3 --yes", "fence confirm n3"):
            said = lab.run("n1", "inquest", *words.split())
            print(words, said.out, said.err, sep="\n")
            expect(said.code != 0, f"the BMC does not count: {said}")
        expect("fence confirm" not in said.err, f"the command does not advise itself: {said}")
        bmc.power = True
        lab.must("n1", "inquest", "fence", "confirm", "n3")
        eventually(lambda: lab.run("n1", "inquest", "fence", "status").code == 0, "it is ready")
