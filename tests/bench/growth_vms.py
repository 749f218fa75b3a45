"""What a join, a coordinator's restart and a failover cost with 100 and with 1,000 VMs."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path as FilePath

import guarding
from cluster import Asking
from growth import Cost, add_ratios
from guard_line import Domain, Guard
from laboratory import Lab
from pair import LAB
from plan import Plan
from results import Results
from scale import DEFINITION, DEVICES, guard_at
from watchdog import inside
from watching import daemon, memory_mb, processor_seconds, wait_until

SIZES = (100, 1000)
HOSTS = ["n1", "n2", "n3", "n4"]
NEWCOMER = "n5"
IDLE_SECONDS = 10
#: Each host takes one DesiredState in this time while nothing is measured.
SETUP_PAUSE = 1.0


class Hosts:
    """An armed cluster whose VMs run, in equal shares, on stand-ins for inquest-guardd."""

    def __init__(self, lab: Lab, vms: int, stack: ExitStack) -> None:
        self.lab, self.vms, self.stack = lab, vms, stack
        self.guards: dict[str, Guard] = {}
        self.costs: dict[str, Cost] = {}
        lab.make_cluster(HOSTS)
        for node in HOSTS:
            guarding.tell_room(lab.record(), "booted", node)
        lab.guard_cluster(HOSTS, "self")
        for node in HOSTS:
            self.start_guard(node, SETUP_PAUSE)
        for first, node in enumerate(HOSTS):
            self.adopt(node, [f"vm-{number:04}" for number in range(first, vms, len(HOSTS))])
        self.wait_for_vms()
        for guard in self.guards.values():
            guard.pause = 0

    def start_guard(self, node: str, pause: float = 0) -> None:
        socket = FilePath(inside(self.lab, node, "/run/inquest/guard.sock"))
        wait_until(socket.exists, 30, f"{node} listens for its guard")
        self.guards[node] = guard_at(self.lab, node, pause)
        self.guards[node].skips_outdated = True
        self.stack.callback(self.guards[node].die)

    def adopt(self, node: str, names: list[str]) -> None:
        asking = Asking(self.lab, node)
        for name in names:
            self.guards[node].domains[name] = Domain(DEFINITION.format(name, DEVICES), running=True)
            wait_until(lambda: asking.ask("domain", vm=name).get("whole"), 30, name, 0.001)
            while asking.agree({"kind": "vm-guard", "vm": name, "options": {}}).get("more"):
                continue

    def wait_for_vms(self) -> None:
        """Asks the stand-ins, because a question to a daemon would add to its cost."""

        def running() -> int:
            guests = [one for guard in self.guards.values() for one in guard.guests.copy().values()]
            return sum(state == "running" for _, state, _ in guests)

        wait_until(lambda: running() == self.vms, 600, f"{self.vms} VMs run", 0.05)

    @contextmanager
    def measuring(self, job: str, running: list[str], starting: str = "") -> Iterator[None]:
        before = sum(processor_seconds(daemon(self.lab, node)) for node in running)
        yield
        pids = [daemon(self.lab, node) for node in [*running, starting] if node]
        spent = sum(map(processor_seconds, pids)) - before
        peak = max(memory_mb(pid, "VmHWM") for pid in pids)
        self.costs[job] = Cost(spent, peak)

    def restart_coordinator(self) -> None:
        node = Asking(self.lab, "n1").coordinator()
        with self.measuring("a coordinator's restart", [n for n in HOSTS if n != node], node):
            self.lab.stop_daemon(node)
            self.lab.start(node)
            self.start_guard(node)
            self.wait_for_vms()

    def fail_over(self) -> None:
        """From the proof that the host is off, so that no timeout is part of the cost."""
        coordinator = Asking(self.lab, "n1").coordinator()
        node = next(one for one in HOSTS if one != coordinator)
        self.lab.kill(node)
        del self.guards[node]
        asking = Asking(self.lab, coordinator)

        def is_condemned() -> bool:
            return any(peer["condemned"] for peer in asking.ask("status")["peers"])

        wait_until(is_condemned, 120, f"{node} is condemned", 1)
        with self.measuring("a failover of a quarter of the VMs", list(self.guards)):
            self.lab.must(coordinator, "inquest", "confirm-off", node, text=f"{node}\n")
            self.wait_for_vms()


def costs_with(vms: int, binaries: str) -> dict[str, Cost]:
    lab = Lab(LAB)
    lab.up(Plan(nodes=len(HOSTS) + 1, members="nobody", strip=True, binaries=binaries))
    with ExitStack() as stack:
        stack.callback(lab.down)
        hosts = Hosts(lab, vms, stack)
        with hosts.measuring(f"{IDLE_SECONDS} idle seconds", HOSTS):
            time.sleep(IDLE_SECONDS)
        hosts.restart_coordinator()
        with hosts.measuring("a join", HOSTS, NEWCOMER):
            lab.join("n1", NEWCOMER)
        hosts.fail_over()
    return hosts.costs


def measure(results: Results, binaries: str) -> None:
    add_ratios(results, "VMs", {vms: costs_with(vms, binaries) for vms in SIZES})
