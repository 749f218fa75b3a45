"""Inquest and Pacemaker each guard the same guest, in labs of the same kind with the same fence
device. Two of them cannot own one VM, so each has a lab, and their trials take turns."""

from __future__ import annotations

import datetime
import random
import re
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import guarding
import power
from check import await_all
from contenders import Corosync, debian_version
from failover import GUEST, allow_fences_in_a_row, await_next_boot
from figures import BenchError
from guests import hosts, start_guarded, ticks
from laboratory import Lab, each
from plan import Plan
from results import OURS, Results
from side_by_side import WELL_BOUND, stopped
from ticker import last_tick
from watching import Follower, wait_until

BMC_SECONDS = 0.3
AWAY_SECONDS = 8.0
#: A fence that was decided during a fault is carried out within this time after it.
AFTERMATH_SECONDS = 4.0

RESOURCES = f"""\
<configuration>
  <crm_config><cluster_property_set id="options">
    <nvpair id="action" name="stonith-action" value="off"/>
  </cluster_property_set></crm_config>
  <resources>
    <primitive id="strip" class="stonith" type="{guarding.AGENT}">
      <instance_attributes id="plugs">
        <nvpair id="hosts" name="pcmk_host_list" value="n1 n2 n3"/>
        <nvpair id="argument" name="pcmk_host_argument" value="plug"/>
      </instance_attributes>
    </primitive>
    <primitive id="{GUEST}" class="ocf" provider="heartbeat" type="VirtualDomain">
      <instance_attributes id="domain">
        <nvpair id="config" name="config" value="/etc/libvirt/{GUEST}.xml"/>
        <nvpair id="hypervisor" name="hypervisor" value="qemu:///system"/>
        <nvpair id="stop" name="force_stop" value="true"/>
      </instance_attributes>
      <meta_attributes id="meta">
        <nvpair id="stays" name="resource-stickiness" value="100"/>
      </meta_attributes>
      <operations><op id="monitor" name="monitor" interval="10s" timeout="30s"/></operations>
    </primitive>
  </resources>
</configuration>
"""


class Manager(ABC):
    """A `tuned` one has short timings and a fence device that answers at once."""

    name: str

    def __init__(self, lab: str, tuned: bool, binaries: str) -> None:
        self.lab = Lab(lab)
        self.tuned = tuned
        seconds = 0.0 if tuned else BMC_SECONDS
        self.plan = Plan(
            nodes=3, vms=1, off_seconds=seconds, status_seconds=seconds, binaries=binaries
        )
        self.nodes = self.plan.node_names()

    @abstractmethod
    def set_up(self) -> None:
        """Until the guest runs."""

    @abstractmethod
    def boot(self, node: str) -> None: ...

    @abstractmethod
    def await_well(self) -> None: ...

    @abstractmethod
    def daemons(self, node: str) -> list[int]: ...

    @abstractmethod
    def settings(self) -> str: ...

    def note_steps(self, results: Results, since: float, took: float) -> None:
        """Of the failover that has just ended."""

    def host(self) -> str:
        found = hosts(self.lab, GUEST)
        if len(found) != 1:
            raise BenchError(f"{self.name}: {GUEST} runs on {len(found)} nodes")
        return found[0]

    def recover(self) -> None:
        for node in self.nodes:
            if not self.lab.record().nodes[node].running():
                self.boot(node)
        self.await_well()
        wait_until(lambda: ticks(self.lab, GUEST), WELL_BOUND, f"{self.name}: {GUEST} ticks")


class InquestManager(Manager):
    #: The events that end a step, by their kind and a part of their text.
    STEPS = (
        ("the node is lost", "verdict", "lost"),
        ("the device says off, condemned", "agreed", "condemned"),
        ("fenced", "verdict", "fenced"),
        ("a new owner", "agreed", "belongs to"),
    )

    def set_up(self) -> None:
        self.name = f"{OURS} fast" if self.tuned else OURS
        self.plan.members = "ledger"
        self.plan.profile = "fast" if self.tuned else "default"
        self.lab.up(self.plan)
        # Each trial counts the living nodes that are switched off, and a hold would hide them.
        allow_fences_in_a_row(self.lab)
        self.await_well()
        start_guarded(self.lab, "n3", GUEST)

    def boot(self, node: str) -> None:
        self.lab.start(node)

    def await_well(self) -> None:
        await_all(self.lab, "alive")

    def daemons(self, node: str) -> list[int]:
        return power.daemon_ids(self.lab.record(), node)

    def settings(self) -> str:
        return f"`inquest init --profile {self.plan.profile}`, `fence.limit` 32"

    def note_steps(self, results: Results, since: float, took: float) -> None:
        node = self.host()
        follower = Follower(self.lab, node)

        def instants() -> list[float]:
            follower.read()
            later = [told for told in follower.seen if told.at >= since]
            found = [
                [t.at for t in later if t.kind == kind and words in f"{t.to} {t.reason}"][:1]
                for _, kind, words in self.STEPS
            ]
            return [one[0] for one in found] if all(found) else []

        wait_until(instants, 30, f"{node} tells the steps of the failover")
        log = power.home(self.lab.record(), node) / f"log/libvirt/qemu/{GUEST}.log"
        begun = re.findall(r"^(.*): starting up", log.read_text(), re.M)
        qemu = datetime.datetime.strptime(begun[-1], "%Y-%m-%d %H:%M:%S.%f%z").timestamp()
        ends = [*instants(), qemu, since + took]
        follower.close()
        names = [name for name, _, _ in self.STEPS]
        names += ["guard, hook and libvirt start QEMU", "QEMU and SeaBIOS reach the first tick"]
        for name, before, after in zip(names, [since, *ends], ends):
            results.row(f"step/{name}", name, "s").add(self.name, after - before)


class PacemakerManager(Manager):
    def set_up(self) -> None:
        self.name = "Pacemaker tuned" if self.tuned else "Pacemaker"
        self.plan.bare = self.plan.strip = True
        self.lab.up(self.plan)
        self._corosync = Corosync(self.lab, self.tuned, apart=False)
        each(self.nodes, self._start)
        wait_until(self._has_all, WELL_BOUND, "Pacemaker has all nodes", pause=0.5)
        self.lab.must("n1", "cibadmin", "--modify", "--allow-create", "--xml-pipe", text=RESOURCES)
        self.recover()

    def _start(self, node: str) -> None:
        self._corosync.start(node)
        folders = "/var/log/pacemaker /run/crm /run/resource-agents"
        self.lab.must(node, "sh", "-ec", f"mkdir -p {folders}; chown hacluster:haclient {folders}")
        wait_until(lambda: self._corosync.views(node), 60, f"{node}: corosync runs", pause=0.1)
        power.launch(self.lab.record(), node, "pacemakerd", "/dev/null")

    def boot(self, node: str) -> None:
        self.lab.start(node)
        self._start(node)

    def _has_all(self) -> bool:
        return "Online: [ n1 n2 n3 ]" in self.lab.run("n1", "crm_mon", "--one-shot").out

    def await_well(self) -> None:
        wait_until(self._has_all, WELL_BOUND, "Pacemaker has all nodes", pause=0.5)
        self.lab.must("n1", "crm_resource", "--wait")

    def daemons(self, node: str) -> list[int]:
        return self._corosync.pids(node)

    def settings(self) -> str:
        return f"{debian_version('pacemaker')}, VirtualDomain, on {self._corosync.name}"


class Race:
    def __init__(self, managers: list[Manager], results: Results) -> None:
        self.managers = managers
        self.results = results

    def _all(self, work: Callable[[Manager], None]) -> None:
        with ThreadPoolExecutor(len(self.managers)) as pool:
            list(pool.map(work, self.managers))

    def set_up(self) -> None:
        # The short timings of one must not suffer from the start of the others.
        self._all(lambda one: None if one.tuned else one.set_up())
        self._all(lambda one: one.set_up() if one.tuned else None)
        for one in self.managers:
            self.results.settings.setdefault(one.name, one.settings())

    def cut_power(self) -> None:
        """One trial each, while the others idle."""
        time.sleep(1)
        for one in self.managers:
            device = "an instant device" if one.tuned else f"a BMC that takes {BMC_SECONDS} s"
            title = f"power cut → the guest ticks elsewhere, {device}"
            row = self.results.row(f"failover/{'instant' if one.tuned else 'bmc'}", title, "s")
            if not all(node.running() for node in one.lab.record().nodes.values()):
                row.add(one.name, None)
                continue
            before, node = last_tick(one.lab.name, GUEST), one.host()
            time.sleep(random.uniform(0, 0.3))
            since = one.lab.kill(node)
            took = await_next_boot(one.lab, before) - since
            row.add(one.name, took)
            one.note_steps(self.results, since, took)
        self._all(Manager.recover)

    def take_networks_away(self) -> None:
        def fault(one: Manager) -> None:
            one.lab.cut(one.host(), "lan-*")
            time.sleep(AWAY_SECONDS)
            one.lab.heal_all()

        title = f"all networks of the guest's host are away for {AWAY_SECONDS:g} s"
        self._count_fences("away", title, fault)

    def freeze_daemon(self) -> None:
        def fault(one: Manager) -> None:
            with stopped(one.daemons(one.host())):
                time.sleep(AWAY_SECONDS)

        title = f"its inquestd or corosync is frozen for {AWAY_SECONDS:g} s"
        self._count_fences("frozen/off", title, fault)

    def _count_fences(self, key: str, title: str, fault: Callable[[Manager], None]) -> None:
        row = self.results.row(key, f"{title}: switched off", "times", True)
        before = [len(guarding.switched_off(one.lab.name)) for one in self.managers]
        time.sleep(random.uniform(1, 2))
        self._all(fault)
        time.sleep(AFTERMATH_SECONDS)
        for one, count in zip(self.managers, before):
            row.add(one.name, len(guarding.switched_off(one.lab.name)) - count)
        self._all(Manager.recover)
