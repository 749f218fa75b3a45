#!/usr/bin/python3
"""Follows the manual from Pacemaker with the real one: the switch, a failover, and the way back."""

from __future__ import annotations

import argparse
import os
import signal
import sys
import time

import corosync_lab
import guarding
import hypervisor
import manual
import pacemaker
import power
from check import ask, await_all, eventually, expect, status
from guests import await_boot, expect_no_twins, hosts, ticks, virsh
from lab_steps.setup import at_terminal
from laboratory import Lab, each
from plan import Plan
from shell import need
from ticker import last_tick

PAGE = "docs/reference/import.md#from-pacemaker"
NODES = ["n1", "n2", "n3"]
RUNNING = ("vm1", "vm2")
PATIENCE = 300
SERVICES = {"corosync": "corosync -f", "pacemaker": "pacemakerd", "inquestd": "inquestd"}
# These exit with 3 until the last node has run them.
PARTIAL = ("vm apply switch/vms.toml", "--prune")

DOMAIN = """
<primitive id="guest-{0}" template="guest">
  <instance_attributes id="{0}-parameters">
    <nvpair id="{0}-config" name="config" value="/etc/libvirt/{0}.xml"/>
  </instance_attributes>
  <meta_attributes id="{0}-meta"><nvpair id="{0}-own" name="{1}" value="{2}"/></meta_attributes>
</primitive>"""
CONFIGURATION = f"""
<configuration>
  <resources>
    {pacemaker.DEVICE.format(name="strip", plugs="n1:n1;n2:n2;n3:n3")}
    <template id="guest" class="ocf" provider="heartbeat" type="VirtualDomain">
      <operations><op id="monitor" name="monitor" interval="10s"/></operations>
    </template>
    {DOMAIN.format("vm1", "priority", 10)}
    {DOMAIN.format("vm2", "is-managed", "true")}
    {DOMAIN.format("vm3", "target-role", "Stopped")}
  </resources>
  <constraints>
    <rsc_location id="vm1-home" rsc="guest-vm1" node="n3" score="50"/>
    <rsc_location id="vm2-home" rsc="guest-vm2" node="n1" score="50"/>
    <rsc_colocation id="apart" rsc="guest-vm2" with-rsc="guest-vm1" score="-INFINITY"/>
    <rsc_order id="order" first="guest-vm1" then="guest-vm2" kind="Optional"/>
  </constraints>
  <fencing-topology>{pacemaker.LEVEL.format(1, "strip")}</fencing-topology>
  <rsc_defaults><meta_attributes id="defaults">
    <nvpair id="stays" name="resource-stickiness" value="1000"/>
  </meta_attributes></rsc_defaults>
  <op_defaults><meta_attributes id="times">
    <nvpair id="timeout" name="timeout" value="120s"/>
  </meta_attributes></op_defaults>
</configuration>"""


def install(lab: Lab, node: str) -> None:
    """What a real node has on its disk, and a lab's node loses with its power."""
    script = f"""{pacemaker.PREPARE}
        mount -t tmpfs tmpfs /root
        cat > /etc/corosync/corosync.conf
        umask 077; head -c 256 /dev/zero > /etc/corosync/authkey"""
    text = corosync_lab.configuration(lab.record().plan, "  token: 10000\n")
    lab.must(node, "sh", "-ec", script, text=text)


def systemctl(lab: Lab, node: str, verb: str, *words: str) -> None:
    """As the units do, it signals only the main process, and waits for its end."""
    record = lab.record()
    expect(verb in ("start", "unmask") or "--now" in words, f"the stand-in knows {verb}")
    for command in (SERVICES[word] for word in words if word != "--now"):
        program = command.split()[0]
        if verb == "start":
            power.launch(record, node, command, "/dev/null")
            eventually(lambda: lab.run(node, "corosync-cfgtool", "-s").code == 0, "corosync runs")
        elif "--now" in words:
            hypervisor.send(record, node, program, signal.SIGTERM)
            eventually(
                lambda: not power.program_ids(record, node, program), f"{program} ends", PATIENCE
            )


def await_pacemaker(lab: Lab, places: dict[str, str]) -> None:
    wanted = ["Online: [ n1 n2 n3 ]"]
    for guest, node in places.items():
        wanted.append(f"guest-{guest} (ocf:heartbeat:VirtualDomain): Started {node}")

    def shown() -> str:
        return " ".join(lab.run("n1", "crm_mon", "-1").out.split())

    eventually(lambda: all(map(shown().__contains__, wanted)), str(wanted), PATIENCE, shown, 1)


def places_of(lab: Lab) -> dict[str, str]:
    return {guest: " ".join(hosts(lab, guest)) for guest in RUNNING}


def expect_one_manager(lab: Lab) -> None:
    record = lab.record()
    programs = ("pacemakerd", "pacemaker-fence")
    if not any(power.program_ids(record, node, *programs) for node in NODES):
        return
    for node in (one for one in NODES if power.daemon_ids(record, one)):
        expect(not status(lab, node)["armed"], "Inquest is not armed beside Pacemaker")
        expect(not ask(lab, node, "vm", "list")["vms"], "and it guards nothing")


def run(lab: Lab, node: str, text: str) -> None:
    print(f"{node}# {text}", flush=True)
    if text.startswith("systemctl"):
        return systemctl(lab, node, *text.split()[1:])
    if text == "inquest setup --this-node":
        token = lab.must("n1", "cat", f"/root/{node}.token").out.strip()
        answers: dict[str, str | list[str]] = {"Create": "join", "Token": token}
        answers["BMC address"] = "none"
        return expect("END=0" in at_terminal(lab, node, answers), "the wizard succeeds")
    if text.endswith("maintenance-mode --delete"):
        await_pacemaker(lab, places_of(lab))
    script = "cd /root; " + text.replace("archive.xml", "vm3.xml")
    done = lab.run(node, "bash", "-eo", "pipefail", "-c", script, timeout=PATIENCE)
    print(done.out + done.err, end="", flush=True)
    expect(done.code == 0 or (done.code == 3 and text.endswith(PARTIAL)), f"exit code {done.code}")


def follow(lab: Lab, commands: list[manual.Command]) -> None:
    """No command may restart or move a guest, or let both managers act."""

    def state() -> object:
        boots = [tick and tick.nonce for tick in (last_tick(lab.name, one) for one in RUNNING)]
        return boots, places_of(lab), guarding.switched_off(lab.name), guarding.resets(lab.name)

    before = state()
    for command in commands:
        run(lab, command.node, command.text)
        expect_one_manager(lab)
        expect(state() == before, f"guests and nodes are untouched: {before}, now {state()}")
    expect(all(ticks(lab, guest, PATIENCE) for guest in RUNNING), "the guests run")


def start_under_pacemaker(lab: Lab) -> None:
    each(NODES, lambda node: install(lab, node))
    each(NODES, lambda node: systemctl(lab, node, "start", "corosync", "pacemaker"))
    await_pacemaker(lab, {})
    lab.must("n1", "cibadmin", "--modify", "--allow-create", "--xml-pipe", text=CONFIGURATION)
    await_pacemaker(lab, {"vm1": "n3", "vm2": "n1"})
    for guest in RUNNING:
        await_boot(lab, guest, 1, PATIENCE)
    expect("vm1" in virsh(lab, "n3", "list", "--transient").out, "the domain is transient")
    # Many clusters have such a leftover. It must not pass for the stopped VM.
    lab.must("n1", "virsh", "define", "/etc/libvirt/vm1.xml")


def crash(lab: Lab, guest: str, next_boot: int) -> None:
    hypervisor.send(lab.record(), places_of(lab)[guest], hypervisor.QEMU, signal.SIGKILL)
    await_boot(lab, guest, next_boot, PATIENCE)


def fail_over(lab: Lab) -> None:
    lab.cut("n3", "lan-*")
    begun = time.monotonic()
    await_boot(lab, "vm1", 2, PATIENCE)
    print(f"vm1 runs again {time.monotonic() - begun:.0f} s after n3 was cut off")
    fenced = [node for _, node in guarding.switched_off(lab.name)]
    expect(fenced == ["n3"], f"the imported device has switched n3 off: {fenced}")
    expect(places_of(lab) == {"vm1": "n2", "vm2": "n1"}, "the guests stay apart")
    lab.heal_all()
    lab.start("n3")
    install(lab, "n3")
    await_all(lab, "alive")


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench from-pacemaker", description=__doc__)
    parser.add_argument("--bin", default="", metavar="DIR", help="binaries (default build/bin)")
    plan = Plan(nodes=3, vms=3, members="nobody", binaries=parser.parse_args().bin)
    need("pacemakerd", "corosync", "cibadmin")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    commands = manual.commands(PAGE)
    way_back = next(index for index, one in enumerate(commands) if "--prune" in one.text)
    lab = Lab(f"t{os.getpid()}")
    try:
        lab.up(plan)
        start_under_pacemaker(lab)
        follow(lab, commands[:way_back])
        expect(ask(lab, "n2", "vm", "show", "vm2")["service"]["after"] == ["vm1"], "vm2 waits")
        crash(lab, "vm2", 2)
        fail_over(lab)
        follow(lab, commands[way_back:])
        crash(lab, "vm1", 3)
        expect(last_tick(lab.name, "vm3") is None, "the stopped guest never ran")
        expect_no_twins(lab)
    finally:
        lab.down()
    print("PASS: no guest restarted in either switch, and each manager recovered one afterwards")


if __name__ == "__main__":
    main()
