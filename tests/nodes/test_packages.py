"""The manual on three fresh machines: install, set up, lose a node, upgrade, remove."""

from __future__ import annotations

import contextlib

import pytest

import manual
from check import eventually, expect
from cluster import Cluster, prepare
from console import tokens_on
from debian_node import PATIENCE, Node
from following import TRACES, follow
from installing import await_tick, doctor, guard, run_guest, type_in, wizard
from logbook import Logbook, expect_no_harm
from server_room import NodeBmc, on_all


def set_up(cluster: Cluster) -> None:
    """By tokens; test_one_run.py has the way by ssh."""
    n1, n2, n3 = cluster.nodes
    typed = [one.text for one in manual.commands("docs/libvirt.md#set-up")]
    expect(typed == [one.text for one in manual.commands("README.md")], "the README agrees")
    expect(typed[1:] == ["inquest setup"], "the wizard is all that follows the installation")
    on_all(cluster.nodes, lambda node: type_in(node, typed[0]))
    n1.must("systemctl start inquestd; sleep 2; ! pgrep -x inquestd")

    def login(node: Node) -> dict[str, str | list[str]]:
        bmc = cluster.bmcs[node.number - 1]
        return {"BMC address": f"{bmc.address}:{bmc.port}", "user": bmc.user, "Pass": bmc.password}

    began = n1.clock.elapsed()
    screens = wizard(n1, {
        "Create": "create", **login(n1), "nodes to invite": "n2 n3",
        "on lan-a": [node.cards["lan-a"].address for node in (n2, n3)],
    })
    second, third = tokens_on(screens)
    screens += wizard(n2, {"Create": "join", "Token": second, **login(n2)})
    screens += wizard(n3, {"Create": "join", "Token": third, **login(n3)})
    screens += n3.must("inquest vm guard vm1 </dev/null")
    print(f"{screens}\n  the three wizards took {n1.clock.elapsed() - began:.0f} s", flush=True)
    expect("vm1 is guarded" in screens and n1.ask("status")["armed"], "the wizard has armed it")
    expect(not any(bmc.switched for bmc in cluster.bmcs), "it has switched nothing")
    cluster.settle()
    print(follow(cluster, "docs/libvirt.md#check"), n3.must("journalctl -u 'inq*' -o cat"))
    expect(doctor(n3, "hook")["state"] == "ok", "the libvirtd that ran before asks the hook")
    expect("n2, n3 by TLS" in doctor(n1, "live migration")["what"], "the wizard has set it up")


def lose_a_node(cluster: Cluster) -> None:
    n1, _, n3 = cluster.nodes
    boot = await_tick("vm1").boot
    n3.power_off()
    expect(await_tick("vm1").boot == boot + 1, "the guest starts elsewhere")
    eventually(lambda: n1.run("inquest vm list")[0] == 0, "n1 knows it", PATIENCE)
    print(follow(cluster, "docs/libvirt.md#lose-a-node"), flush=True)
    n3.power_on()
    cluster.settle()
    code, said = n3.run("virsh start vm1")
    expect(code != 0 and "owns it" in said, f"the hook refuses a second start: {said}")
    for bmc in cluster.bmcs:
        bmc.switched.clear()


def refuse(node: Node, command: str, words: str) -> None:
    daemons = node.must("pgrep -x 'inquestd|inquest-guardd'")
    code, said = node.run(f"{command} </dev/null")
    expect(code != 0 and words in said, f"`{command}` is refused: {said}")
    expect(node.must("pgrep -x 'inquestd|inquest-guardd'") == daemons, "the daemons run on")
    expect(not node.must("dpkg --audit"), "no package is half installed")


def upgrade(cluster: Cluster) -> None:
    n3 = cluster.nodes[2]
    guard(n3, "vm2")
    log = Logbook(cluster)
    with log.chore("a removal and a downgrade are refused"):
        refuse(n3, "apt-get remove -y inquest", "guarded VMs run on n3")
        refuse(n3, "dpkg -i /media/older.deb", "refusing the downgrade")
    with log.chore("inquest upgrade, node by node", *cluster.nodes, true="left"):
        on_all(cluster.nodes, lambda node: node.must("rm *.deb; cp /media/next/* ."))
        print(follow(cluster, "docs/reference/upgrade.md#one-node-after-the-other")[-2500:])
        expect(n3.must("dpkg-query -W inquest-guardd").endswith(".1\n"), "n3 is upgraded")
    follow(cluster, "docs/trouble.md#ask-for-help")
    cluster.nodes[0].must("grep -q 'inquestd.*runs on n1' inquest-n1-*.txt")


@pytest.mark.slowdown(2)
@pytest.mark.timeout(2 * 3600)
def test_from_the_installation_to_an_upgrade(nodes):
    on_all(nodes, prepare)
    on_all(nodes, lambda node: node.must("cp /media/now/* ."))
    run_guest(nodes[2], "vm1")
    with contextlib.ExitStack() as stack:
        cluster = Cluster(nodes, [NodeBmc(node) for node in nodes])
        for bmc in cluster.bmcs:
            stack.enter_context(bmc)
        for step in (set_up, lose_a_node, upgrade):
            step(cluster)
            expect_no_harm(cluster)


def test_a_member_keeps_its_keys(node):
    prepare(node)
    node.must("dpkg -i /media/now/*.deb")
    wizard(node, {"Create": "create", "BMC address": "none", "Apply": "9", "Arm": "yes"})
    eventually(lambda: node.ask("status")["terms"], "the watchdog opens by its identity")
    said = node.must("dpkg --purge inquest-guardd inquest")
    expect("keeping the keys" in said, f"purge says so: {said}")
    node.must("test ! -e /etc/pki/libvirt && ! ss -ltn | grep :16514 && virsh version")
    expect(not node.is_reset_within(25), "the watchdog is off")
    node.must("! pgrep inquest && dpkg -i /media/now/*.deb")
    expect("The cluster is armed" in wizard(node, {}), "it is the same member")

    node.run("echo wrong >>/etc/inquest/node.toml; systemctl restart inquestd")
    expect("node.toml:" in node.must("journalctl -p err -u inquestd"), "the refusal is an error")
    node.must("inquest reset-node --yes && dpkg --purge inquest-guardd inquest")
    expect(not node.run(TRACES)[1], f"nothing is left: {node.run(TRACES)[1]}")
