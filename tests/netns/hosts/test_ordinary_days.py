"""Restarts, shutdowns, firewalls, cards and addresses. tests/nodes has the same under systemd."""

from __future__ import annotations

import os
import signal
import time

import guarding
import power
from agreed import coordinator
from check import ask, await_all, eventually, expect, needs, path_states, status, stays
from guardd import Guardd
from guests import await_boot, expect_no_twins, hosts, start_guarded, virsh
from lab_steps.bmc import await_bmc_identities
from lab_steps.condemnations import agreed, condemned
from lab_steps.moving import let_move
from lab_steps.ordinary_days import GUESTS, expect_running_on
from laboratory import Lab

ALL = ["n1", "n2", "n3"]
DROP_BEATS = """add table inet host
add chain inet host in { type filter hook input priority 0; }
add chain inet host out { type filter hook output priority 0; }
add rule inet host in udp dport 7740 drop
add rule inet host out udp dport 7740 drop
"""
# At a shutdown systemd's SIGTERM for the whole unit may hit the guard's child too.
SYSTEMCTL = """#!/bin/sh
mkdir /run/asked-once 2>/dev/null && kill $$
echo stopping
"""
CANCELLING_SYSTEMCTL = """#!/bin/sh
mkdir /run/was-stopping 2>/dev/null && echo stopping || echo running
"""
RECORDING_SYSTEMD_RUN = """#!/bin/sh
echo "$*" >>/run/queued
"""


def shell(lab: Lab, node: str, command: str) -> str:
    return lab.must(node, "sh", "-ec", command).out


def holders(lab: Lab, node: str) -> list[int]:
    return power.program_ids(lab.record(), node, "inquest-holder")


def stop_guard(lab: Lab, node: str) -> None:
    guard = Guardd(lab, node)
    guard.kill(signal.SIGTERM)
    eventually(lambda: not guard.ids(), f"the guard of {node} ends", bound=120)


@needs(**GUESTS, bound=420.0)
def test_restarts_keep_a_vm_and_a_shutdown_moves_it(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    holder = holders(lab, "n3")
    stop_guard(lab, "n3")
    lab.stop_daemon("n3")
    lab.start("n3")
    os.kill(power.keeper_ids(lab.record(), "n3")[0], signal.SIGKILL)
    eventually(lambda: not power.daemon_ids(lab.record(), "n3"), "the daemon dies with its keeper")
    lab.start("n3")
    eventually(lambda: status(lab, "n3")["watchdog"]["fed"], "the new daemon feeds")
    expect(holder and holders(lab, "n3") == holder, "the watchdog has stayed open")
    expect(hosts(lab, "vm1") == ["n3"], "a SIGTERM moves nothing")

    for node in ALL:
        let_move(lab, node)
    eventually(lambda: len(ask(lab, "n1", "vm", "show", "vm1")["fits"]) == 3, "all are ready")
    lab.write("n3", "systemctl", SYSTEMCTL)
    shell(lab, "n3", "install /etc/inquest/systemctl /usr/sbin; mkdir -p /run/systemd/system")
    stop_guard(lab, "n3")
    lab.stop_daemon("n3")
    eventually(lambda: not holders(lab, "n3"), "the watchdog is disarmed")
    expect_running_on(lab, boot=1)
    expect(hosts(lab, "vm1") in (["n1"], ["n2"]), "vm1 has moved live")
    expect(not condemned(lab, "n1", "n3"), "and nothing is held against n3")

    (idle,) = {"n1", "n2"} - set(hosts(lab, "vm1"))
    for name, text in (("systemctl", CANCELLING_SYSTEMCTL), ("systemd-run", RECORDING_SYSTEMD_RUN)):
        lab.write(idle, name, text)
        shell(lab, idle, f"install /etc/inquest/{name} /usr/sbin")
    stop_guard(lab, idle)
    queued = shell(lab, idle, "cat /run/queued")
    expect("systemctl start inquestd" in queued, f"a cancelled shutdown restarts it: {queued}")
    expect_no_twins(lab)


@needs(**GUESTS, ipmi=True, bound=420.0)
def test_the_power_state_decides_how_long_the_cluster_waits(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    expect('condemn_after = "10s"' in shell(lab, "n1", "inquest config show"), "init is patient")
    shell(lab, "n3", "for way in down up; do for card in 0 1; do ip link set eth$card $way; done; "
                     "[ $way = up ] || sleep 6; done")
    await_all(lab, "alive")
    expect_running_on(lab, boot=1)
    await_bmc_identities(lab)
    lab.kill("n3")
    await_boot(lab, "vm1", 2)
    stands = condemned(lab, "n1", "n3")
    expect(stands and stands["cause"] == "power-off", "the BMC has testified")
    text = " ".join(lab.run("n1", "inquest", "explain", "n3").out.split())
    expect("condemn_after was not awaited" in text, f"explain knows the evidence: {text}")


@needs(**GUESTS, bound=420.0)
def test_a_coordinator_behind_a_firewall_loses_its_vm(lab: Lab) -> None:
    leader = coordinator(lab, ALL)
    start_guarded(lab, leader, "vm1")
    lab.must(leader, "nft", DROP_BEATS)
    eventually(lambda: "UDP 7740" in str(lab.run(leader, "inquest", "doctor", "--json")), "a hint")
    await_boot(lab, "vm1", 2)
    expect([node for _, node in guarding.switched_off(lab.name)] == [leader], "it alone is off")
    expect_no_twins(lab)


@needs(**GUESTS, bound=420.0)
def test_commands_say_how_a_guest_has_ended(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1", "--shutdown-timeout", "15s")
    virsh(lab, "n3", "shutdown", "vm1")
    await_boot(lab, "vm1", 2)
    eventually(lambda: "vm1 was shut down from inside on n3" in agreed(lab, "n1"), "no crash")

    said = lab.must("n1", "inquest", "vm", "move", "vm1", "n2", "--restart").err
    expect("only a restart can move vm1" in said, f"a warning comes first: {said}")
    expect("live migration failed" in ask(lab, "n3", "vm", "show", "vm1")["last_stop"], "it stays")

    await_boot(lab, "vm1", 3)
    virsh(lab, "n2", "qemu-monitor-command", "vm1", "--hmp", "o/h 0x602 0")  # no power button
    began = time.monotonic()
    said = lab.must("n1", "inquest", "vm", "stop", "vm1").err
    expect(time.monotonic() - began >= 15, "the guest has had its own time")
    expect("its power is cut in 10s" in said, f"the wait counts down: {said}")
    expect(any("power was cut after 15s" in one for one in agreed(lab, "n1")), "an event")


@needs(nodes=3, members="ledger")
def test_cards_and_addresses_change(lab: Lab) -> None:
    await_all(lab, "alive")
    expect("interface.lan-b = 'eth1'" in shell(lab, "n2", "cat /etc/inquest/node.toml"), "noted")
    plan = lab.record().plan
    first, second = (plan.address("n2", path) for path in plan.path_list())
    lab.stop_daemon("n2")
    shell(lab, "n2", "for card in eth0 eth1; do ip address flush $card; done; "
                     "ip link set eth1 down; ip link set eth1 name enp5s0 up")
    lab.start("n2")
    shell(lab, "n2", f"ip address add {first}/24 dev eth0")
    eventually(lambda: status(lab, "n2")["coordinator"], "n2 joins when its first address comes")
    expect(path_states(lab, "n2", "n1")["lan-b"] == "blind", "and is blind on the other path")
    eventually(lambda: path_states(lab, "n1", "n2")["lan-b"] == "silent", "as n1 sees")
    last = lab.run("n1", "inquest", "readdress", "n2", f"lan-a={first}0")
    expect(last.code == 1 and "could cut it off" in last.err, f"its last path stays: {last}")
    for wrong in (plan.address("n3", plan.path_list()[1]), "2001:db8::2", "slot-1", "kvm2"):
        expect(lab.run("n1", "inquest", "readdress", "n2", f"lan-b={wrong}").code, f"not {wrong}")

    eventually(lambda: lab.run("n1", "inquest", "readdress", "n2", f"lan-b={second}0").code == 0,
               "n2 gets another address")
    shell(lab, "n2", f"ip address add {second}0/24 dev enp5s0")
    await_all(lab, "alive")
    lab.cut_switch("sw-a")
    lab.must("n2", "inquest", "arm")  # the bus has followed too
    stays(lab, 1.0, lambda: not status(lab, "n2")["quorate"], "the new address carries alone")


@needs(nodes=3, members="nobody")
def test_mistakes_are_named_where_they_are_made(lab: Lab) -> None:
    plan = lab.record().plan
    init = ("inquest", "init", "--cluster", "lab", *plan.fated("n1"), "--node")
    for name in ("PVE01", "kvm_1", "pve01.example.com"):
        said = lab.run("n1", *init, name).err
        expect("a-z, 0-9 and -" in said, f"init names the letters: {said}")
    lab.make_cluster(["n1", "n2"])
    near = plan.address("n3", plan.path_list()[0])
    invite = ("inquest", "invite", f"--address=lan-a={near}", f"--address=lan-b={near}0")
    expect("a-z, 0-9 and -" in lab.run("n1", *invite, "PVE03").err, "so does invite")
    expect("one subnet" in lab.must("n1", *invite, "n3").err, "two paths in one subnet: a warning")
    expect("one subnet" not in lab.must("n1", *invite, "n3", "--force").err, "--force omits it")
    push = "inquest config show | sed '{}' >/tmp/new; inquest config push /tmp/new"
    said = lab.must("n1", "sh", "-c", push.format('/^boot_grace/s/"30s"/"5s"/')).err
    expect("so 10s is used" in said, f"a short boot_grace gets a warning: {said}")
    eventually(lambda: "leaves by eth0" in str(status(lab, "n1")["shared_paths"]), "status warns")
    said = lab.must("n1", "inquest", "arm").err
    expect("Warning: lan-b" in said and "no fence device" in said, f"arm repeats it: {said}")
    lab.must("n1", "inquest", "remove", "n3")
    expect("was removed" in lab.run("n1", "inquest", "explain", "n3").err, "explain knows that")
