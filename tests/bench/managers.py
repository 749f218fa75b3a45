"""What the benches ask of a program that guards a guest in a lab of its own, and Inquest as one."""

from __future__ import annotations

import json
import re
import time
from abc import ABC, abstractmethod

import guarding
import power
from ceph_failover import HOMES
from ceph_fencing import await_ready, fence_by
from check import await_all, eventually, status
from failover import GUEST, allow_fences_in_a_row, await_next_boot, await_no_open_order
from faults import HANG, PANIC, POWER_AND_BMC, Cluster
from figures import BenchError
from guests import hosts, start_guarded, ticks
from laboratory import Lab
from plan import WATCHDOGS, Plan
from results import OURS, OURS_SHORT
from service_lab import set_recovery
from side_by_side import WELL_BOUND
from ticker import last_tick
from watching import wait_until

DEVICE_SECONDS = 0.3
#: What `inquest setup` writes for the answer `short_lease`.
SHORT_TIMING = {"lease": "10s", "watchdog": "7s", "restart_grace": "2s"}


class Manager(ABC):
    name: str

    def __init__(self, lab: str, cluster: Cluster, binaries: str) -> None:
        self.lab = Lab(lab)
        self.cluster = cluster
        seconds = 0.0 if cluster.tuned else DEVICE_SECONDS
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

    def host(self) -> str:
        found = hosts(self.lab, GUEST)
        if len(found) != 1:
            raise BenchError(f"{self.name}: {GUEST} runs on {len(found)} nodes")
        return found[0]

    def fail_over(self, kind: str, bound: float = WELL_BOUND) -> tuple[float, float]:
        """Hits the guest's host with this fault. Returns when, and the seconds until the guest's
        first write elsewhere."""
        before, node = last_tick(self.lab.name, GUEST), self.host()
        if kind == POWER_AND_BMC:
            guarding.bmc_is_gone(self.lab.name, node).touch()
        if kind == PANIC:
            since = self.lab.panic(node)
        elif kind == HANG:
            since = time.time()
            self.lab.pause(node)
        else:
            since = self.lab.kill(node)
        return since, await_next_boot(self.lab, before, bound) - since

    def recover(self) -> None:
        for node in self.nodes:
            guarding.bmc_is_gone(self.lab.name, node).unlink(missing_ok=True)
            if not self.lab.record().nodes[node].running():
                self.boot(node)
        self.await_well()
        wait_until(lambda: ticks(self.lab, GUEST), WELL_BOUND, f"{self.name}: {GUEST} ticks")


class InquestManager(Manager):
    """With Ceph each node runs a guest; otherwise only n3 does."""

    def set_up(self) -> None:
        cluster, plan = self.cluster, self.plan
        self.name = f"{OURS} fast" if cluster.tuned else OURS_SHORT if cluster.short_lease else OURS
        plan.members, plan.vms = "nobody", cluster.guests
        plan.profile = "fast" if cluster.tuned else "default"
        plan.watchdog, plan.proxmox = cluster.watchdog, cluster.proxmox
        plan.ipmi = True
        if cluster.guests > 1:
            plan.ticks_per_second = 2
        if cluster.has_ceph:
            plan.vms, plan.ceph = 3, "nodes"
        self.lab.up(plan)
        self.lab.make_cluster(self.nodes)
        if cluster.short_lease:
            self.lab.set_timing(SHORT_TIMING)
        self.lab.guard_cluster(self.nodes)
        if cluster.netconsole:
            self.lab.listen_for_panics()
        if cluster.has_ceph:
            fence_by(self.lab, "ceph")
        self._await_promises()
        shown = self.lab.must("n1", "inquest", "config", "show").out
        self.lab.write("n1", "wanted.toml", with_levels(shown, cluster.levels))
        self.lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
        network = f'on_network_loss = "{cluster.network_loss}"'
        set_recovery(self.lab, f'on_storage_loss = "recover"\n{network}')
        # A hold would delay the next trial, or hide a living node that is switched off.
        allow_fences_in_a_row(self.lab)
        self.await_well()
        for guest in plan.guest_names():
            start_guarded(self.lab, HOMES[guest] if cluster.has_ceph else "n3", guest)

    def _await_promises(self) -> None:
        promise = WATCHDOGS[self.plan.watchdog].promise
        for node in self.nodes:
            terms = eventually(lambda: status(self.lab, node)["terms"], f"{node} has a watchdog")
            if terms["reset_within_ms"] != 1000 * promise:
                raise BenchError(f"{node} does not promise a reset within {promise:g} s: {terms}")

    def boot(self, node: str) -> None:
        await_no_open_order(self.lab, node)
        self.lab.start(node)

    def await_well(self) -> None:
        await_all(self.lab, "alive")
        await_ready(self.lab)

    def daemons(self, node: str) -> list[int]:
        return power.daemon_ids(self.lab.record(), node)

    def settings(self) -> str:
        return f"`inquest init --profile {self.plan.profile}`"


def with_levels(shown: str, levels: tuple[str, ...]) -> str:
    """The agreed configuration with a BMC for each node in place of the lab's strip."""
    head, *nodes = shown.split("\n[[node]]\n")
    head = "\n[[".join(table for table in head.split("\n[[") if 'name = "strip"' not in table)
    names = [node.split('"')[1] for node in nodes]
    for name in names:
        head += guarding.ipmi_device(name)
    if "outlet" in levels:
        plugs = ", ".join(f'{name} = "{guarding.OUTLET}{name}"' for name in names)
        head += f'\n[[fence.device]]\nname = "outlet"\nagent = "{guarding.AGENT}"\n'
        head += f"plugs = {{{plugs}}}\n"
    for name, node in zip(names, nodes):
        own = json.dumps(levels).replace("bmc", f"bmc-{name}")
        head += "\n[[node]]\n" + re.sub(r"levels = \[.*\]", f"levels = {own}", node)
    return head
