"""Live migration over the TLS that `inquest setup` sets up. A lab has no systemd, so the tests
start the renewal and restart libvirtd themselves."""

from __future__ import annotations

import os
import signal

import power
from check import ask, await_all, eventually, expect, expect_one_error, needs
from fault_points import Running
from guests import expect_no_twins, hosts, start_guarded, ticks
from lab_steps.guardd import boots
from lab_steps.migration_tls import set_up, wizard
from lab_steps.moving import GUEST, TRICKLE, come_in, runs_once
from lab_steps.setup import address
from laboratory import Lab, each
from service_lab import set_recovery

NODES = ["n1", "n2", "n3"]
AUTHORITY = "/etc/pki/CA/cacert.pem"


def await_doctor(lab: Lab, node: str, start: str) -> None:
    def lines() -> list[str]:
        checks = ask(lab, node, "doctor")["checks"]
        return [f"{c['state']}: {c['what']}" for c in checks if c["name"] == "live migration"]

    eventually(lambda: "".join(lines()).startswith(start), f"{node} says {start}", 120, lines)


def move(lab: Lab, target: str) -> None:
    said = lab.run(target, "inquest", "vm", "move", GUEST, target, timeout=180)
    expect(said.code == 0 and hosts(lab, GUEST) == [target], f"it has moved: {said}")
    expect(ticks(lab, GUEST, 30) and boots(lab, GUEST) == 1, f"without a restart: {said}")


def set_up_all(lab: Lab) -> None:
    each(NODES, lambda node: set_up(lab, node))
    await_doctor(lab, "n1", "ok: the hypervisor connects to n2, n3 by TLS")
    start_guarded(lab, "n1", GUEST)


def move_across_a_renewal(lab: Lab, target: str) -> None:
    """Every second connection fails: the guard gets through, and libvirtd after it does not."""
    lab.must(target, "nft", """
        add table inet renewal
        add chain inet renewal in { type filter hook input priority 0; }
        add rule inet renewal in tcp dport 16514 tcp flags == syn numgen inc mod 2 1 \
            reject with tcp reset
    """)
    move(lab, target)
    lab.must(target, "nft", "delete table inet renewal")


def return_over_a_dead_switch(lab: Lab) -> None:
    lab.must("n2", "inquest", "maintenance", "on", "--live")
    host = runs_once(lab)
    set_recovery(lab, 'migration_exclude = ["lan-b"]')
    lab.cut_switch("sw-a")
    said = lab.run("n2", "inquest", "maintenance", "off", "--live", timeout=180)
    expect(said.code == 3 and f"stays on {host}" in said.err, f"the VM is not back: {said}")
    expect(f"`inquest vm move {GUEST} n2`" in said.err, f"the remedy is a move: {said}")
    checks = ask(lab, "n2", "doctor")["checks"]
    remedies = [one["remedy"] for one in checks if one["name"] == "live migration"]
    expect({one.partition(" (")[0] for one in remedies} == {"Check the switch of lan-a"},
           f"{remedies}")
    set_recovery(lab, "")
    move(lab, "n2")
    lab.heal_switch("sw-a")
    await_all(lab, "alive")


@needs(nodes=3, vms=1, members="ledger", bound=600)
def test_from_the_wizard_to_a_removal(lab):
    wizard(lab, "n1", "")
    await_doctor(lab, "n1", "ok: not set up")
    lab.must("n1", "sh", "-ec", f"mkdir -p /etc/pki/CA; set -C; echo own >{AUTHORITY}")
    expect("keeps the way that it has" in wizard(lab, "n1"), "own certificates are noticed")
    lab.must("n1", "sh", "-ec", f"grep -x own {AUTHORITY}; rm {AUTHORITY}")

    set_up_all(lab)
    move_across_a_renewal(lab, "n2")
    return_over_a_dead_switch(lab)
    lab.must("n1", "inquest", "rekey")
    move(lab, "n1")

    virsh = ("virsh", "-c", f"qemu+tls://{address(lab, 'n1')}/system")
    eventually(lambda: lab.run("n3", *virsh, "version").code == 0, "a member has access")
    power.launch(lab.record(), "n3", " ".join(virsh) + " event --all --loop", "/var/log/virsh")

    def sessions() -> str:
        return lab.must("n1", "ss", "-Htn", "state", "established", "dst", address(lab, "n3")).out

    eventually(sessions, "n3 keeps a connection open")
    lab.must("n3", "inquest", "leave")
    eventually(lambda: not sessions(), "n1 disconnects the removed node")
    # With no_verify only the server can refuse.
    expect(lab.run("n3", *virsh[:2], virsh[2] + "?no_verify=1", "version").code, "and refuses it")
    lab.must("n3", "inquest", "reset-node", "--yes")
    lab.must("n3", "sh", "-ec", f"test ! -e {AUTHORITY}; test ! -e /etc/pki/libvirt")
    expect_no_twins(lab)

    lab.must("n2", "sh", "-c", "printf '[migration]\nuri = \"ssh\"\n' >>/etc/inquest/node.toml")
    said = lab.run("n2", "inquest", "config", "check")
    expect(said.code == 1 and "migration.uri" in said.out + said.err, f"a wrong URI: {said}")
    expect_one_error(lab.run("n3", "inquest-migration", "on").err, ".toml")


@needs(nodes=3, vms=1, members="ledger", bound=600)
def test_a_late_renewal_restarts_no_vm(lab):
    set_up_all(lab)
    (renewal,) = power.program_ids(lab.record(), "n2", "inquest-migration"[:15])
    os.kill(renewal, signal.SIGSTOP)
    lab.must("n1", "inquest", "rekey")
    await_doctor(lab, "n1", "warning: not available to n2")
    said = lab.run("n1", "inquest", "vm", "move", GUEST, "n2", timeout=180)
    expect(said.code and runs_once(lab) == "n1" and boots(lab, GUEST) == 1, f"it stays: {said}")
    os.kill(renewal, signal.SIGCONT)
    await_doctor(lab, "n1", "ok: the hypervisor connects to n2, n3 by TLS")
    move(lab, "n2")


def hold_up(lab: Lab, source: str, target: str) -> None:
    """Keepalives use the same port as the memory, and must pass."""
    lab.must(target, "nft", TRICKLE.replace("49152-49215", "16514 meta length > 300"))
    Running(lab, source, ("inquest", "vm", "move", GUEST, target))
    eventually(lambda: come_in(lab, source) > 0, "the memory is on its way")


@needs(nodes=3, vms=1, members="ledger", bound=900, slow=True)
def test_changes_and_faults_during_a_migration(lab):
    set_up_all(lab)
    hold_up(lab, "n1", "n2")
    lab.must("n1", "inquest", "rekey")
    log = power.home(lab.record(), "n2") / "log/inquest-migration.log"
    eventually(lambda: log.read_text().count("certificate=loaded") == 2, "n2 has renewed")
    shown = lab.run("n1", "inquest", "vm", "show", GUEST).out
    expect(len(hosts(lab, GUEST)) == 2, f"the migration goes on: {shown}")
    lab.must("n2", "nft", "delete table inet trickle")
    expect(runs_once(lab) == "n2", "and completes")

    new = address(lab, "n1") + "0"
    lab.must("n1", "ip", "address", "add", f"{new}/24", "dev", "eth0")
    lab.must("n2", "inquest", "readdress", "n1", f"lan-a={new}")
    await_all(lab, "alive")
    move(lab, "n1")

    lab.must("n2", "nft", "add rule inet plain in iifname eth0 tcp dport 16514 drop")
    await_doctor(lab, "n1", "warning: cannot use lan-a to n2")
    move(lab, "n2")
    move(lab, "n1")

    hold_up(lab, "n1", "n2")
    lab.must("n1", "inquest", "vm", "move", GUEST, "--cancel")
    expect(runs_once(lab) == "n1", "a cancelled migration leaves the VM where it was")
    hold_up(lab, "n1", "n3")
    lab.kill("n3")
    expect(runs_once(lab) == "n1" and boots(lab, GUEST) == 1, "so does the loss of the target")

    lab.must("n2", "nft", "add rule inet plain in tcp dport 16514 reject")
    await_doctor(lab, "n1", "warning: not available to n2")
    expect_no_twins(lab)
