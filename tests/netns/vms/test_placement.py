"""One answer to where a VM can run, and moves that cost no more than was agreed."""

from __future__ import annotations

import subprocess
from typing import Any

import hypervisor
from check import ask, eventually, expect, needs, stays
from chores import await_findings, must, shown
from console import Line
from fault_points import Running
from guests import await_boot, expect_no_twins, hosts, ticks
from lab_steps.moving import TRICKLE, come_in
from lab_steps.output import await_words
from lab_steps.setup import scripted
from laboratory import Lab
from sshd import Sshd
from ticker import last_tick

CLUSTER: dict[str, Any] = {"nodes": 3, "vms": 2, "members": "ledger"}
ON_BRIDGE = """<interface type="bridge"><source bridge="br0"/><model type="virtio"/>
<rom enabled="no"/></interface></devices>"""
UPGRADE = "inquest upgrade --no-install"
SECRET = "0a81f5b2-8403-7b23-c8d6-21ccc2f80d6f"
DEMANDING = f"""<disk type="file" device="disk"><source file="/srv/keys.luks">
<encryption format="luks"><secret type="passphrase" uuid="{SECRET}"/></encryption></source>
<target dev="vdb" bus="virtio"/></disk>
<interface type="bridge"><source bridge="br0"/><model type="virtio"/>
<filterref filter="only-web"/></interface></devices>
<memoryBacking><hugepages/></memoryBacking>"""
# All nodes of a lab share one kernel. This /proc/meminfo has $1 MiB, less $2 for each guest.
OWN_MEMORY = r"""
write() {
    guests=$(cat /proc/[0-9]*/comm 2>/dev/null | grep -c ^qemu-system)
    printf 'MemTotal: %12d kB\nMemAvailable: %12d kB\n' 1048576 $((($1 - $2 * guests) * 1024)) \
        1<>/run/meminfo
}
write "$@"
mount --bind /run/meminfo /proc/meminfo
exec >/dev/null 2>&1 </dev/null
[ "$2" = 0 ] || while sleep 0.3; do write "$@"; done &
"""


def own_memory(lab: Lab, node: str, free_mib: int, each_mib: int) -> None:
    lab.must(node, "setsid", "sh", "-c", OWN_MEMORY, "sh", str(free_mib), str(each_mib))


def guard(lab: Lab, node: str, guest: str, mib: int, *terms: str, devices: str = "") -> None:
    xml = hypervisor.domain_xml(guest).replace("'MiB'>16", f"'MiB'>{mib}")
    lab.write(node, "vm.xml", xml.replace("</devices>", devices or "</devices>"))
    must(lab, node, "define", "/etc/inquest/vm.xml")
    must(lab, node, "start", guest)
    await_boot(lab, guest, 1)
    lab.must(node, "inquest", "vm", "guard", guest, *terms)


def await_fits(lab: Lab, guest: str, *nodes: str) -> None:
    eventually(
        lambda: shown(lab, "n1", guest)["fits"] == list(nodes),
        f"{guest} fits on {nodes}",
        seen=lambda: lab.run("n1", "inquest", "explain", guest).out,
    )


def expect_at(lab: Lab, guest: str, node: str, boot: int = 1) -> None:
    eventually(lambda: hosts(lab, guest) == [node], f"{guest} is on {node} alone")
    expect(ticks(lab, guest, 10), f"{guest} runs")
    tick = last_tick(lab.name, guest)
    expect(tick is not None and tick.boot == boot, f"{guest} has booted {boot} times")


def at_terminal(lab: Lab, typed: str, *answers: str) -> str:
    """Types the command on n1, and answers its questions. Returns the screen with the exit code."""
    line = Line()
    argv, env = lab.command("n1", ["script", "-qc", f"{typed}; echo END=$?", "/dev/null"])
    with line.ours, line.theirs:
        ends = line.theirs.fileno()
        terminal = subprocess.Popen(argv, env=env | {"TERM": "dumb"}, stdin=ends, stdout=ends)
        try:
            screen = ""
            for answer in answers:
                screen += line.wait_for(r"(?s).*\[y/N\] ", 60)[0]
                line.send(answer)
            return screen + line.wait_for(r"(?s).*END=\d+", 90)[0]
        finally:
            terminal.kill()
            terminal.wait()


@needs(**CLUSTER, live_moves=True, bound=420.0)
def test_moves_go_where_placement_agrees(lab: Lab) -> None:
    for node in ("n1", "n2"):
        lab.must(node, "sh", "-c", "ip link add br0 type bridge; ip link set br0 up")
    own_memory(lab, "n2", 400, 256)
    guard(lab, "n1", "vm1", 256, devices=ON_BRIDGE)
    guard(lab, "n1", "vm2", 16)

    await_fits(lab, "vm1", "n1", "n2")
    refused = lab.run("n2", "inquest", "vm", "move", "vm1", "n3")
    expect(refused.code == 1 and "br0" in refused.err, f"n3's finding is the reason: {refused}")
    expect("br0" in lab.must("n2", "inquest", "explain", "vm1").out, "explain has it too")

    # A move to any other node ends the one that is under way.
    lab.must("n2", "nft", TRICKLE)
    slow = Running(lab, "n1", ("inquest", "vm", "move", "vm1", "n2"))
    eventually(lambda: come_in(lab, "n1") > 0, "vm1 is on its way")
    eventually(lambda: "migrating to" in shown(lab, "n1", "vm1")["why"], "progress shows")
    stays(lab, 1, lambda: not ticks(lab, "vm1"), "it runs meanwhile")
    lab.must("n3", "inquest", "vm", "move", "vm1", "n1")
    answer = slow.ended()
    expect(answer.code == 1 and "vm1: migrating to" in answer.err, f"{answer}")
    expect(shown(lab, "n3", "vm1")["owner"] == "n1", "it has stayed")
    lab.must("n2", "nft", "delete table inet trickle")
    expect_at(lab, "vm1", "n1")

    # The options change from a node that has never had the VM.
    for guest in ("vm1", "vm2"):
        lab.must("n3", "inquest", "vm", "guard", guest, "--group", "pair")
    lab.must("n3", "inquest", "vm", "guard", "vm1", "--migration-timeout", "7m")
    options = shown(lab, "n3", "vm1")
    expect((options["group"], options["migration_timeout_ms"]) == ("pair", 420_000), f"{options}")
    await_findings(lab, "n2", "vm2", "group")

    # vm1 takes more than half of n2's memory, and the group sends vm2 to n3.
    await_fits(lab, "vm1", "n1", "n2")
    lab.must("n2", "inquest", "maintenance", "on", "n1", "--live")
    expect_at(lab, "vm1", "n2")
    expect_at(lab, "vm2", "n3")
    back = lab.run("n2", "inquest", "maintenance", "off", "n1", "--timeout", "14s")
    expect(back.code == 3 and "vm2 could not move" in back.err, f"the group holds: {back}")
    expect_at(lab, "vm1", "n1")
    expect_no_twins(lab)


@needs(**CLUSTER, bound=420.0)
def test_a_restart_and_an_overcommit_need_consent(lab: Lab) -> None:
    """The hypervisors cannot connect, and each guest may take 600 of a node's 900 MiB."""
    for node in ("n1", "n2"):
        own_memory(lab, node, 900, 0)
    guard(lab, "n1", "vm1", 600, "--nodes", "n1,n2")
    await_fits(lab, "vm1", "n1", "n2")
    eventually(lambda: "not available to" in lab.run("n1", "inquest", "doctor", "--json").out,
               "doctor knows that no VM migrates")

    live = lab.run("n1", "inquest", "vm", "move", "vm1", "n2", "--live")
    expect(live.code == 1 and "it stays on n1" in live.err, f"{live}")
    for typed in ("inquest vm move vm1 n2", "inquest maintenance on", UPGRADE):
        screen = at_terminal(lab, typed, "n")
        expect("only a restart can move vm1" in screen and "END=1" in screen, screen)
    expect(not ask(lab, "n1", "status")["maintenance"], "nothing has changed")
    for typed in ("inquest vm move vm1 n2", "inquest maintenance on", UPGRADE):
        script = lab.run("n1", *typed.split())
        expect(script.code != 0 and "--restart moves it" in script.err, f"{typed}: {script}")
        lab.must("n1", "inquest", "maintenance", "off")
    expect_at(lab, "vm1", "n1")
    screen = at_terminal(lab, "inquest vm move vm1 n2", "y")
    expect("END=0" in screen, screen)
    expect("migrating" not in screen, f"a restart is no migration: {screen}")
    expect_at(lab, "vm1", "n2", boot=2)

    guard(lab, "n1", "vm2", 600, "--nodes", "n1,n2")
    await_fits(lab, "vm2", "n1")
    expect(lab.run("n2", "inquest", "capacity").code == 3, "neither has a second place")
    lab.kill("n1")
    eventually(lambda: "n2 has" in shown(lab, "n2", "vm2")["why"], "vm2 waits for memory", 120)
    expect(shown(lab, "n2", "vm2")["state"] == "waiting", "its memory is promised to vm1")
    started = lab.must("n2", "inquest", "vm", "start", "vm2")
    expect("overcommits" in started.err, f"a person may exceed the limit: {started}")

    last = lab.run("n2", "inquest", "maintenance", "on", "n3")
    expect(last.code == 0 and "needs the vote of n3" in last.err, f"{last}")
    expect_no_twins(lab)


@needs(**CLUSTER, bound=300.0)
def test_a_node_reports_all_that_it_lacks(lab: Lab) -> None:
    def obstacles() -> str:
        return " ".join(lab.run("n1", "inquest", "explain", "vm1").out.split())

    lab.must("n1", "truncate", "-s", "1M", "/srv/keys.luks")
    lab.write("n1", "vm.xml", hypervisor.domain_xml("vm1").replace("</devices>", DEMANDING))
    must(lab, "n1", "define", "/etc/inquest/vm.xml")
    lab.must("n1", "inquest", "vm", "guard", "vm1", "--nodes", "n1,n2")
    for lack in (SECRET, "br0", "huge pages"):
        eventually(lambda: lack in obstacles(), f"explain names {lack}", seen=obstacles)

    lab.must("n2", "sh", "-c", "ip link add br0 type bridge; ip link set br0 up")
    lab.write("n2", "secret.xml", f"<secret><uuid>{SECRET}</uuid></secret>")
    must(lab, "n2", "secret-define", "/etc/inquest/secret.xml")
    must(lab, "n2", "secret-set-value", SECRET, "--file", "/etc/inquest/secret.xml", "--plain")
    # A node sends two missing things for each VM at a time.
    eventually(lambda: "only-web" in obstacles(), "explain names the filter", seen=obstacles)
    lab.write("n2", "filter.xml", "<filter name='only-web'/>")
    must(lab, "n2", "nwfilter-define", "/etc/inquest/filter.xml")
    refused = lab.run("n1", "inquest", "vm", "move", "vm1", "n2")
    expect(refused.code == 1, f"n2 still lacks huge pages: {refused}")
    pages = "MemTotal: 1048576 kB\nMemAvailable: 900000 kB\nHugePages_Free: 64\n"
    lab.write("n2", "meminfo", pages + "Hugepagesize: 2048 kB\n")
    lab.must("n2", "mount", "--bind", "/etc/inquest/meminfo", "/proc/meminfo")
    await_fits(lab, "vm1", "n2")


@needs(**CLUSTER, bound=300.0)
def test_the_wizard_proposes_todays_overcommit(lab: Lab) -> None:
    """The guest may take about 200 MiB more than n1 has free, which is 20 % of its 1,024 MiB."""
    own_memory(lab, "n1", 450, 0)
    guard(lab, "n1", "vm1", 660)
    eventually(lambda: ask(lab, "n1", "capacity")["rooms"][0]["memory_promised_mib"] > 450,
               "n1 reports what it has promised")
    lab.must("n1", "inquest", "disarm")
    done = scripted(lab, "n1", "watchdog = 'none'")
    expect("20 % more memory" in " ".join((done.out + done.err).split()), f"{done}")
    agreed = lab.must("n2", "inquest", "config", "show").out
    expect("overcommit_percent = 20" in agreed, agreed)


@needs(**CLUSTER, live_moves=True)
def test_rebalance_moves_a_guest_live_and_all_are_unguarded(lab: Lab) -> None:
    def planned() -> list[dict[str, str]]:
        return list(ask(lab, "n3", "vm", "rebalance")["moves"])

    for node in ("n1", "n2", "n3"):
        own_memory(lab, node, 900, 0)
    guard(lab, "n1", "vm1", 256, "--nodes", "n1,n2")
    guard(lab, "n1", "vm2", 256, "--prefer", "n1")
    move = {"vm": "vm1", "from": "n1", "to": "n2"}
    eventually(lambda: planned() == [move], "one move evens the memory out", seen=planned)
    said = lab.must("n2", "inquest", "vm", "rebalance")
    expect("vm1" in said.out and "--for-real" in said.err, f"it shows the move: {said}")
    expect(shown(lab, "n1", "vm1")["moving_to"] is None, "and does not make it")

    expect(ask(lab, "n3", "vm", "rebalance", "--for-real")["moves"] == [move], "it is made")
    expect_at(lab, "vm1", "n2")
    stays(lab, 2, lambda: planned() != [], "nothing is left to move")

    ssh = Sshd(lab)
    ssh.stop("n2")
    said = lab.run("n1", "inquest", "vm", "unguard", "--all")
    expect(said.code == 1 and "it failed for vm1 on n2:" in said.err, f"n2 is not reached: {said}")
    ssh.start("n2")
    expect(ask(lab, "n1", "vm", "unguard", "--all") == {"vms": ["vm1"]}, "now it is")
    expect(ask(lab, "n2", "vm", "list")["vms"] == [], "no VM is guarded")
    expect_at(lab, "vm1", "n2")
    expect_at(lab, "vm2", "n1")
    expect_no_twins(lab)


@needs(**CLUSTER)
def test_unguarding_all_names_a_lost_owner(lab: Lab) -> None:
    guard(lab, "n2", "vm1", 16)
    lab.must("n1", "inquest", "disarm")
    lab.kill("n2")
    await_words(lab, "n1", "inquest status", "lost")
    said = lab.run("n1", "inquest", "vm", "unguard", "--all")
    expect(said.code == 1 and "n2 is silent" in said.err, f"it names the node: {said}")
