"""The largest clusters: 1,000 guarded VMs on 32 nodes, 64 nodes, and 1,000 simulated nodes."""

from __future__ import annotations

import math
import re
import resource
import subprocess
import time
from collections.abc import Callable

import guarding
import monitoring
from cluster import Asking
from contenders import Inquest
from figures import BenchError, quantile
from guard_line import Domain, Guard
from laboratory import Lab, each
from pair import LAB
from peers import SETTLE_SECONDS
from plan import Plan
from results import OURS, Results, Target
from side_by_side import Arena
from watchdog import inside
from watching import daemon, processor_seconds, wait_until

NODES, VMS = 32, 1000
ANSWERS = 10
ANSWER_MS = 100.0
#: inquest-webd shows the same picture for this long.
PICTURE_SECONDS = 1.0
#: At the default timings 64 nodes need more than two processors.
SLOW_BEATS = {"beat_interval": "500ms", "path_limit": "2s"}
JOINS_AT_ONCE = 4
WORLDS = 500
DEFINITION = (
    "<domain><name>{0}</name><devices><disk type='file' device='disk'>"
    "<source file='/shared/{0}.img'/></disk>{1}</devices></domain>"
)
DEVICES = "<controller type='pci' model='pcie-root-port'/>" * 50


def guard_at(lab: Lab, node: str, pause: float) -> Guard:
    return Guard(inside(lab, node, "/run/inquest/guard.sock"), free_mib=1 << 20, pause=pause)


def guard_many(lab: Lab, count: int) -> None:
    """The requests of `inquest vm guard` and `inquest vm start`, without a process for each."""
    guard, *others = (guard_at(lab, node, math.inf) for node in ("n1", "n2", "n3"))
    asking = Asking(lab, "n1")
    names = [f"vm-{number:04}" for number in range(count)]
    guard.domains = {name: Domain(DEFINITION.format(name, DEVICES)) for name in names}
    for name in names:
        wait_until(lambda: asking.ask("domain", vm=name).get("whole"), 30, f"{name} is read", 0.001)
        wait_until(lambda: not asking.ask("domain", vm=name).get("may_run_on"), 30, "all report")
        while asking.agree({"kind": "vm-guard", "vm": name, "options": {}}).get("more"):
            continue
    for name in names:
        asking.agree({"kind": "vm-want", "vm": name, "running": True, "node": ""})
    for one in (guard, *others):
        one.die()


def many_vms(results: Results, binaries: str) -> None:
    """The VMs are guarded while the cluster is small, so the others join by a snapshot."""
    lab = Lab(LAB)
    lab.up(Plan(nodes=NODES, members="nobody", strip=True, binaries=binaries))
    nodes = lab.record().plan.node_names()
    lab.make_cluster(nodes[:3])
    guard_many(lab, VMS)
    each(nodes[3:], lambda node: lab.join("n1", node))
    for node in nodes:
        guarding.tell_room(lab.record(), "booted", node)
    lab.guard_cluster(nodes, "self")  # no node fails here, and none runs inquest-fenced
    guards = [guard_at(lab, node, 2.0) for node in nodes]
    try:
        asking = Asking(lab, "n1")

        def all_run() -> bool:
            return sum(vm["state"] == "running" for vm in asking.ask("status")["vms"]) == VMS

        wait_until(all_run, 600, f"{VMS} VMs run", pause=2)
        for guard in guards:
            guard.pause = math.inf
        measure_answers(lab, results)
    finally:
        for guard in guards:
            guard.die()


def measure_answers(lab: Lab, results: Results) -> None:
    address = lab.serve_pages("n1")["n1"]
    run_folder = inside(lab, "n1", "/run/inquest")
    program = f"{lab.record().plan.binaries}/inquest"

    def command(*words: str) -> Callable[[], object]:
        argv = [program, "--run", run_folder, *words]
        return lambda: subprocess.run(argv, capture_output=True, check=False).stdout

    def fetch(*paths: str) -> Callable[[], object]:
        return lambda: [monitoring.get(address, path)[1] for path in paths]

    questions = {
        "`inquest status`": command("status"),
        "`inquest vm list`": command("vm", "list"),
        "the data of the page": fetch("/api/status", "/api/paths", "/api/vms"),
        "`/metrics`": fetch("/metrics"),
    }
    watcher = Inquest(lab)
    servers = [daemon(lab, "n1"), monitoring.server_id(lab.record(), "n1")]

    def spent() -> float:
        """By the node's daemons, and by the commands that have ended."""
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return sum(map(processor_seconds, servers)) + commands.ru_utime + commands.ru_stime

    watcher.start("n2")
    asking = Asking(lab, "n1")
    time.sleep(3)
    stalls, since = asking.ask("health")["gaps"]["count"], time.time()
    for name, question in questions.items():
        title = f"{name}, {NODES} nodes and {VMS:,} VMs"
        row = results.row(f"answer/{name}", title, "ms")
        cost = results.row(f"answer/{name}/processor", "its processor time", "ms")
        for _ in range(ANSWERS):
            time.sleep(PICTURE_SECONDS if "inquest" not in name else 0.1)
            before, begun = spent(), time.perf_counter()
            answer = question()
            row.add(OURS, 1000 * (time.perf_counter() - begun))
            cost.add(OURS, 1000 * (spent() - before))
            if f"vm-{VMS - 1:04}" not in str(answer) and str(VMS) not in str(answer):
                raise BenchError(f"{name} does not show the VMs: {str(answer)[:200]}")
        median = quantile(row.series[OURS].values, 0.5)
        results.targets.append(Target(f"{title}, p50", "ms", median, ANSWER_MS, trials=ANSWERS))
    watcher.followers["n2"].read()
    late = len(watcher.followers["n2"].since(since, "path", "late", "n1"))
    late += asking.ask("health")["gaps"]["count"] - stalls
    results.targets.append(Target("late beats and stalls of that node meanwhile", "", late, 0))
    lab.must("n1", "inquest", "ledger", "backup", "/tmp/backup")


def many_nodes(results: Results, binaries: str) -> None:
    lab = Lab(LAB)
    lab.up(Plan(nodes=64, members="nobody", binaries=binaries))
    nodes = lab.record().plan.node_names()
    lab.make_cluster(nodes[:3])
    wanted = lab.must("n1", "inquest", "config", "show").out
    for key, value in SLOW_BEATS.items():
        wanted = re.sub(f"^{key} = .*", f'{key} = "{value}"', wanted, flags=re.M)
    lab.write("n1", "wanted.toml", wanted)
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
    each(nodes[3:32], lambda node: lab.join("n1", node))
    for first in range(32, len(nodes), JOINS_AT_ONCE):
        each(nodes[first:][:JOINS_AT_ONCE], lambda node: lab.join("n1", node))
    arena = Arena(lab, results)
    arena.admit(Inquest(lab))
    time.sleep(SETTLE_SECONDS)
    arena.measure_processor("alone", "processor time without the peers", 5)
    leases = [Asking(lab, node).ask("status")["lease_remaining_ms"] for node in arena.nodes]
    without = sum(not lease for lease in leases)
    results.targets.append(Target("nodes without a lease, of 64 in one lab", "", without, 0))
    for _ in range(2):
        arena.cut_power(boots_again=False)


def cells(results: Results, binaries: str) -> None:
    def simulate(*words: str) -> subprocess.CompletedProcess[str]:
        argv = [f"{binaries}/inquest-sim", "cells", *words]
        return subprocess.run(argv, capture_output=True, text=True, check=False)

    large, compared = simulate("--nodes", "1000"), simulate("--compare", str(WORLDS))
    differ = re.search(r"(\d+) decided differently", compared.stdout)
    sends = re.search(r"sends (\d+) datagrams a second, another node (\d+)", large.stdout)
    if not differ or not sends:
        raise BenchError(f"inquest-sim cells: {large.stderr}{compared.stderr}")
    for whose, count in zip(("a voter", "another node"), sends.groups()):
        title = f"packets sent by {whose}, 1,000 simulated nodes in cells"
        results.row(f"cells/{whose}", title, "1/s").add(OURS, int(count))
    for name, wrong, trials in (
        ("runs of 1,000 simulated nodes with a wrong decision", large.returncode, 1),
        ("worlds that cells and a full mesh decide differently", int(differ[1]), WORLDS),
    ):
        results.targets.append(Target(name, "", wrong, 0, trials=trials))
