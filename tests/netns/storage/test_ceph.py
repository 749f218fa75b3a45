"""Guarded VMs on the images of a real Ceph."""

from __future__ import annotations

import json
import os
import re
import signal
import tomllib

import ceph_lab
import ceph_line
import guarding
import hypervisor
import manual
import power
import ticker
from ceph_fencing import addresses, await_ready, block, blocked, fence_by, unblock, wanted
from check import await_all, await_verdict, eventually, events, expect, needs, stays
from chores import findings, must, shown, start_copy
from console import tokens_on
from guests import await_boot, create, expect_no_twins, expect_refused, hosts, start_guarded, ticks
from lab_steps.condemnations import condemned
from lab_steps.manual import run
from lab_steps.output import await_words, said
from lab_steps.proxmox import settled
from lab_steps.setup import PASSWORD, at_terminal, bmcs, login_at
from laboratory import Lab

PAGE = "docs/reference/storage.md"


def receipt(lab: Lab, node: str) -> str:
    return str((condemned(lab, "n1", node) or {}).get("receipt"))


def reboot(lab: Lab, node: str) -> None:
    if lab.record().nodes[node].running():
        lab.kill(node)
    lab.start(node)
    await_all(lab, "alive")
    eventually(lambda: not blocked(lab), "its new boot lifts the cut", seen=lambda: blocked(lab))
    await_ready(lab)


def define_pool(lab: Lab, node: str, name: str) -> None:
    source = f"<name>vms</name>{ceph_lab.hosts_xml(lab.record().plan)}{ceph_lab.AUTH}"
    pool = f"<pool type='rbd'><name>{name}</name><source>{source}</source></pool>"
    lab.write(node, "pool.xml", pool.replace("<auth ", "<auth type='ceph' "))
    must(lab, node, "pool-define", "/etc/inquest/pool.xml")


def define_unguarded(lab: Lab, node: str) -> None:
    """The pool `fast` and vm8 have autostart; the pool `spare` and vm9 have not."""
    for pool in ("fast", "spare"):
        define_pool(lab, node, pool)
    for guest in ("vm8", "vm9"):
        ceph_line.make_image(lab.name, guest, guest, ticker.assemble(), ticker.DISK_BYTES)
        lab.write(node, "plain.xml", ceph_lab.domain_xml(lab.record().plan, guest))
        must(lab, node, "define", "/etc/inquest/plain.xml")
    must(lab, node, "pool-autostart", "fast")
    must(lab, node, "autostart", "vm8")


def election_timeout(lab: Lab) -> float:
    return float(ceph_line.command(lab.name, "config get", who="mon", key="mon_election_timeout"))


def set_full_ratios(lab: Lab, ratio: float) -> None:
    for kind in ("nearfull", "backfillfull", "full"):
        ceph_line.command(lab.name, f"osd set-{kind}-ratio", ratio=ratio)


def await_state(lab: Lab, state: str, words: str) -> None:
    def is_so() -> bool:
        vm = shown(lab, "n1", "vm1")
        return bool(vm["state"] == state and words in vm["why"])

    eventually(is_so, f"vm1 is {state}: {words}", 90, lambda: shown(lab, "n1", "vm1"))


@needs(nodes=3, vms=1, members="ledger", ceph="apart", bound=420)
def test_the_page_by_hand(lab):
    xml = ceph_lab.domain_xml(lab.record().plan, "vm1").replace("'none'/>", "'writeback'/>", 1)
    lab.write("n1", "web.xml", xml)
    must(lab, "n1", "define", "/etc/inquest/web.xml")
    must(lab, "n1", "start", "vm1")
    await_boot(lab, "vm1", 1)
    for command in manual.commands("docs/reference/storage.md#by-hand"):
        run(lab, command, "")
    (device,) = (body for _, language, body in manual.blocks(PAGE) if language == "toml")
    monitors = tomllib.loads(device)["fence"]["device"][0]["options"]["mon_host"]
    device = device.replace(monitors, ceph_lab.switch_address(lab.record().plan))
    lab.write("n1", "wanted.toml", wanted(lab, ["strip+ceph", "strip", "ceph", "self"], device))
    lab.must("n1", "inquest", "vm", "guard", "vm1")
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
    await_ready(lab)
    lab.must("n1", "inquest", "fence", "test", "n3")
    report = said(lab, "n1", "inquest doctor; inquest config check")
    expect("HEALTH_OK" in report and "FAILED" not in report.upper(), report)
    expect("mon_election_timeout is 5" in report, f"it names Ceph's timers: {report}")

    define_unguarded(lab, "n1")
    lab.kill("n1")
    await_boot(lab, "vm1", 2)
    expect(set(blocked(lab)) == set(addresses(lab, "n1")), f"n1 is blocked: {blocked(lab)}")
    (host,) = hosts(lab, "vm1")
    expect("cache='writeback'" in must(lab, host, "dumpxml", "vm1"), "it keeps its cache")
    await_words(lab, "n2", "inquest explain n1", "it blocks the clients at 192.0.2.1")
    reboot(lab, "n1")
    await_words(lab, "n1", "cat /var/log/inquest-guardd.log", "pool=fast autostart=repeated",
                "domain=vm8 autostart=repeated")
    active = must(lab, "n1", "pool-list", "--name") + must(lab, "n1", "list", "--name")
    expect(active.split() == ["fast", "vm8"], f"only what has autostart is active: {active}")
    key = lab.must("n1", "cat", "/etc/inquest/fence/ceph").out.strip().removeprefix("key=")
    written = said(lab, "n2", "inquest bundle /tmp/b; cat /tmp/b /var/log/inquest*.log")
    for secret in (key, ceph_lab.key_of(lab.name, "client.libvirt")):
        expect(secret not in written, "no key is in a log or a bundle")


@needs(nodes=3, vms=1, members="ledger", ceph="apart", proxmox=True, bound=420)
def test_the_wizard_and_a_failover_on_proxmox(lab):
    start_guarded(lab, "n3", "vm1")
    for node in ("n1", "n2", "n3"):
        screen = at_terminal(lab, node, {"Apply": "3", "in Ceph": "yes"}, otherwise=lambda text: "")
        expect("END=0" in screen, "the wizard ends well")
        expect(("Ceph's key on n3" in screen) == (node != "n3"), "it names the next node")
    await_ready(lab)
    agreed = tomllib.loads(lab.must("n1", "inquest", "config", "show").out)
    levels = [node["fence"]["levels"] for node in agreed["node"]]
    expect(levels == 3 * [["strip+ceph", "strip", "ceph"]], f"Ceph joins each plan: {levels}")
    expect(shown(lab, "n1", "101")["storages"] == ["rbd:vms"], "it knows the storage's pool")
    lab.kill("n3")
    settled(lab, 2)
    expect(set(blocked(lab)) == set(addresses(lab, "n3")), f"n3 is blocked: {blocked(lab)}")
    reboot(lab, "n3")


def add_a_witness(lab: Lab) -> None:
    """In the order of docs/hardware.md, to two nodes that fence through Ceph already."""
    invitation = {"Name of the witness": "n3", "n3 on lan-a": addresses(lab, "n3")[0]}
    token = tokens_on(at_terminal(lab, "n1", {**invitation}))
    screen = at_terminal(lab, "n3", {"Create": "join", "Token": token, "Password of": PASSWORD})
    expect("This witness is ready" in screen, "it joins")
    devices = tomllib.loads(lab.must("n1", "inquest", "config", "show").out)["fence"]["device"]
    runners = [one.get("run_by") for one in devices if one["name"] == "ceph"]
    expect(runners == [["n1", "n2"]], f"it is excused from Ceph: {devices}")
    lab.must("n1", "inquest", "arm")
    listed = lab.run("n1", "inquest", "health").out
    expect("fence-device-failed" not in listed, f"no warning follows: {listed}")


def uninstall(lab: Lab) -> None:
    def traces() -> list[str]:
        users = [one["entity"] for one in ceph_line.command(lab.name, "auth ls")["auth_dump"]]
        keys = ceph_line.command(lab.name, "config-key ls")
        return [name for name in users + keys if "inquest" in name]

    expect("client.inquest-prod" in traces() and len(traces()) > 1, f"user and keys: {traces()}")
    lab.must("n3", "inquest", "leave")
    lab.must("n2", "inquest", "maintenance", "on")
    lab.must("n2", "inquest", "leave")
    printed = lab.must("n1", "inquest", "reset-node", "--yes").out.partition(", run:\n")[2]
    lab.must("n1", "sh", "-ec", printed)
    expect(not traces(), f"{printed} leaves nothing in Ceph: {traces()}")


@needs(nodes=3, vms=1, members="nobody", ceph="apart", bound=600)
def test_the_wizard_recommends_four_levels(lab):
    with bmcs(lab) as bmc:
        login = login_at(bmc["n1"])
        place = {"nodes to invite": "n2", "n2 on lan-a": addresses(lab, "n2")[0]}
        token = tokens_on(at_terminal(lab, "n1", {"Create": "create", **login, **place}))
        expect(election_timeout(lab) == 5, "Enter keeps Ceph's timers")
        login = login_at(bmc["n2"])
        at_terminal(lab, "n2", {"Create": "join", "Token": token, **login})
        at_terminal(lab, "n2", {"Apply": "3", "timers": "yes"})
        expect(election_timeout(lab) == 2, "yes shortens them")
        for node in tomllib.loads(lab.must("n1", "inquest", "config", "show").out)["node"]:
            own = f"bmc-{node['name']}"
            expect(node["fence"]["levels"] == [f"{own}+ceph", own, "ceph", "self"], str(node))
        lab.must("n1", "inquest", "fence", "test", "n2")
        lab.must("n2", "inquest", "fence", "test", "n1")
        add_a_witness(lab)
        uninstall(lab)
    expect(not blocked(lab), "it blocks nothing")


@needs(nodes=3, vms=2, members="ledger", ceph="apart", bound=420)
def test_a_cut_frees_what_it_covers_while_it_stands(lab):
    fence_by(lab, "ceph")
    on_both = ceph_lab.domain_xml(lab.record().plan, "vm2").replace(
        "<controller",
        f"<disk type='block'><source dev='{hypervisor.DISKS_INSIDE}/vm1'/>"
        "<driver name='qemu' type='raw' cache='none'/><target dev='vdb'/></disk><controller",
    )
    lab.must("n3", "sh", "-c", "cat >/etc/libvirt/vm2.xml", text=on_both)
    for guest in ("vm1", "vm2"):
        start_guarded(lab, "n3", guest)
    lab.cut("n3", "lan-*")
    stays(lab, 2, lambda: not ticks(lab, "vm1", 5), "it still reaches Ceph, and writes")
    await_boot(lab, "vm1", 2)
    await_words(lab, "n1", "inquest events", "ceph has cut n3 off from its storage")
    expect(not guarding.switched_off(lab.name), "n3 keeps its power")
    stays(lab, 3, lambda: set(hosts(lab, "vm2")) - {"n3"}, "the VM with another disk waits")
    expect_no_twins(lab)

    lab.kill("n3")
    lifted, expiring = addresses(lab, "n3")
    unblock(lab, lifted)
    unblock(lab, expiring)
    block(lab, expiring, 600)
    eventually(
        lambda: [left.days > 3000 for left in blocked(lab).values()] == [True, True],
        "both are blocked for years again", 150, lambda: blocked(lab),
    )
    eventually(lambda: any(e["to"] == "cut-again" for n in ("n1", "n2") for e in events(lab, n)),
               "with an alert")
    lab.heal_all()
    reboot(lab, "n3")
    await_boot(lab, "vm2", 2)
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="apart")
def test_a_cut_of_one_of_two_addresses_frees_nothing(lab):
    fence_by(lab, "ceph")
    monitor = ceph_lab.switch_address(lab.record().plan)
    lab.must("n3", "sh", "-ec", f"""ip address add 192.0.2.33/26 dev eth0
        ip route add {monitor} dev eth0 src 192.0.2.33""")
    start_guarded(lab, "n3", "vm1")
    await_words(lab, "n3", "inquest doctor", "from 192.0.2.33, which is not in its plug",
                "no path uses 192.0.2.33")
    lab.must("n3", "inquest", "fence", "test", "n2")  # as its next routine probe would
    await_words(lab, "n1", "inquest fence test n3", "n3 reaches Ceph from 192.0.2.33")
    lab.cut("n3", "lan-*")
    await_words(lab, "n1", "inquest explain n3", "ceph failed", "add that to its plug")
    stays(lab, 3, lambda: shown(lab, "n1", "vm1")["owner"] != "n3", "it stays with n3")
    expect(not blocked(lab), f"nothing is blocked in vain: {blocked(lab)}")
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="apart", bound=420)
def test_no_second_writer_under_any_name(lab):
    start_guarded(lab, "n3", "vm1", "--nodes", "n1,n3")
    expect_refused(lambda: create(lab, "n1", "vm1"), "n3")
    define_pool(lab, "n1", "fast")
    must(lab, "n1", "pool-start", "fast")
    names = {"network": "protocol='rbd' name='vms/vm1'", "volume": "pool='fast' volume='vm1'"}
    for name in names.items():
        done = start_copy(lab, "n1", *name)
        expect(done.code != 0 and "vm1" in done.err and "inquest" in done.err, f"{name}: {done}")

    lab.must("n1", "inquest", "vm", "stop", "vm1")
    power.launch(lab.record(), "n2", "sh -c 'sleep 600 | qemu-io -f raw rbd:vms/vm1'", "/tmp/io")
    await_words(lab, "n2", "rbd status vms/vm1", "watcher=192.0.2.2")
    lab.run("n1", *"inquest vm start vm1 --timeout 1s".split())
    await_state(lab, "vetoed", "192.0.2.2 has vms/vm1 open")
    expect(not hosts(lab, "vm1"), "it has not started")
    lab.must("n2", "pkill", "-f", "^sleep 600")
    await_boot(lab, "vm1", 2)
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="apart", bound=420)
def test_only_the_watch_of_a_killed_qemu_is_ended(lab: Lab) -> None:
    def logged(key: str) -> list[str]:
        return re.findall(rf" {key}=(\S+)", said(lab, "n3", "cat /var/log/inquest-guardd.log"))

    start_guarded(lab, "n3", "vm1", "--nodes", "n3")
    eventually(lambda: logged("client"), "the guard knows QEMU's client")
    own = logged("client")
    power.launch(lab.record(), "n3", "sh -c 'sleep 600 | qemu-io -f raw rbd:vms/vm1'", "/tmp/io")
    eventually(lambda: said(lab, "n3", "rbd status vms/vm1").count("watcher=") == 2, "two watch")
    hypervisor.send(lab.record(), "n3", hypervisor.QEMU, signal.SIGKILL)
    await_state(lab, "vetoed", "(this node) has vms/vm1 open")
    entries = [*ceph_line.command(lab.name, "osd dump")["blocklist"]]
    expect(entries == own, f"only {own} is blocked: {entries}")
    lab.must("n3", "pkill", "-f", "^sleep 600")
    await_boot(lab, "vm1", 2, bound=20)
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="apart", bound=420)
def test_a_guest_that_was_shut_out_is_started_anew(lab):
    start_guarded(lab, "n3", "vm1", "--nodes", "n3")
    for verb in ("stop", "start"):  # from now on it pauses at an error
        lab.must("n1", "inquest", "vm", verb, "vm1")
    await_boot(lab, "vm1", 2)
    block(lab, "192.0.2.3")
    await_verdict(lab, ["n1"], "n3", "degraded")
    await_words(lab, "n3", "inquest doctor", "all Ceph clients here fail")
    stays(lab, 22, lambda: hosts(lab, "vm1") != ["n3"], "it is kept while its image is silent")
    unblock(lab, "192.0.2.3")
    await_boot(lab, "vm1", 3, bound=120)
    await_all(lab, "alive")
    expect(not guarding.switched_off(lab.name), "no node is fenced for it")


@needs(nodes=3, vms=1, members="ledger", ceph="apart", bound=420)
def test_starts_wait_for_a_full_pool_and_for_silent_monitors(lab):
    fence_by(lab, "ceph", "strip")
    start_guarded(lab, "n3", "vm1")
    lab.must("n1", "inquest", "vm", "stop", "vm1")
    set_full_ratios(lab, 1e-6)
    await_words(lab, "n1", "inquest doctor", "is full, so guests hang")
    lab.run("n1", *"inquest vm start vm1 --timeout 1s".split())
    await_state(lab, "vetoed", "no space left for vms/vm1")
    eventually(lambda: "storage-full" in findings(lab, "n1", "vm1"), "the VM has the finding", 90)
    set_full_ratios(lab, 0.95)
    await_boot(lab, "vm1", 2)

    lab.must("n1", "inquest", "vm", "move", "vm1", "n3", "--restart")
    monitor = ceph_lab.monitor_id(lab.name)
    os.kill(monitor, signal.SIGSTOP)
    lab.cut("n3", "lan-*")
    await_words(lab, "n1", "inquest doctor", "monitors do not answer")
    await_words(lab, "n1", "inquest explain n3", "monitors do not answer")
    eventually(lambda: receipt(lab, "n3") == "power_off", "the next level follows", 120)
    await_state(lab, "vetoed", "Ceph does not answer for vms/vm1")
    os.kill(monitor, signal.SIGCONT)
    eventually(lambda: hosts(lab, "vm1") and ticks(lab, "vm1"), "it runs again", 120)
    expect_no_twins(lab)


@needs(nodes=2, vms=1, members="ledger", ceph="apart", bound=600, slow=True)
def test_a_move_is_refused_while_the_monitors_are_silent(lab: Lab) -> None:
    def is_noticed() -> bool:
        return "n2 cannot run it (the pool" in lab.run("n1", "inquest", "explain", "vm1").out

    start_guarded(lab, "n1", "vm1")
    monitor = ceph_lab.monitor_id(lab.name)
    os.kill(monitor, signal.SIGSTOP)
    eventually(is_noticed, "n2 has noticed", 180)
    refused = lab.run("n1", "inquest", "vm", "move", "vm1", "n2")
    expect(refused.code == 1 and "does not answer" in refused.err, f"{refused}")
    os.kill(monitor, signal.SIGCONT)
    eventually(lambda: not is_noticed(), "n2 reaches Ceph again", 180)
    expect(hosts(lab, "vm1") == ["n1"], "the VM has stayed")


@needs(nodes=2, vms=2, members="ledger", ceph="apart")
def test_doctor_finds_what_a_failover_would_meet(lab):
    for guest in ("vm1", "vm2"):
        must(lab, "n1", "define", f"/etc/libvirt/{guest}.xml")
    lab.must("n1", "rbd", "rm", "vms/vm2")
    lab.must("n1", "ceph", "auth", "caps", "client.libvirt", "mon", "allow r", "osd", "allow rwx")
    must(lab, "n2", "secret-undefine", ceph_lab.SECRET)
    lab.write("n2", "secret.xml", ceph_lab.SECRET_XML)
    must(lab, "n2", "secret-define", "/etc/inquest/secret.xml")
    lab.must("n2", "sh", "-ec", """cd /usr/lib/*-linux-gnu/qemu; mkdir /tmp/modules
        cp -s "$PWD"/*.so /tmp/modules; rm /tmp/modules/block-rbd.so
        mount --bind /tmp/modules .""")
    for guest in ("vm1", "vm2"):
        lab.must("n1", "inquest", "vm", "guard", guest)
    await_words(lab, "n1", "inquest doctor", "no image vms/vm2", "caps 'profile rbd'",
                "no fence device covers it", "the loss of one replica blocks writes")
    await_words(lab, "n2", "inquest doctor", "qemu-block-extra", ceph_lab.SECRET)


@needs(nodes=3, vms=1, members="nobody", ceph="nodes", bound=420, on_request=True)
def test_the_user_of_a_vm_learns_what_ceph_can_spare(lab: Lab) -> None:
    login = {"username": "libvirt", "key": ceph_lab.key_of(lab.name, "client.libvirt")}
    lab.write("n1", "question", json.dumps({"ask": "quorums", "login": login, "seconds": 20}))

    def counts(*hosts_up: str) -> bool:
        answer = json.loads(lab.run("n1", "sh", "-c", "inquest-ceph </etc/inquest/question").out)
        expect(answer["state"] != "unknown", f"Ceph answers that user: {answer}")
        places = [ceph_lab.monitors(lab.record().plan)[node] for node in hosts_up]
        return 2 * [(2, places)] == [
            (quorum["needed"], sorted(voter["names"][0] for voter in quorum["voters"]))
            for quorum in answer.get("quorums", [])
        ]

    eventually(lambda: counts("n1", "n2", "n3"), "monitors and pool need two of three", 60)
    lab.kill("n3")
    eventually(lambda: counts("n1", "n2"), "both need the two that are left", 120)
