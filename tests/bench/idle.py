"""The processor time of an idle, armed cluster, beside the last release in the same minute."""

from __future__ import annotations

import time

import earlier_release
import power
from faults import Cluster
from figures import BenchError
from managers import InquestManager
from pair import LAB
from results import OURS, Results
from watching import processor_seconds

LABS = (f"{LAB}now", f"{LAB}then")
EARLIER = f"{OURS} {earlier_release.LAST_VERSION}"
SETTLE_SECONDS, SECONDS = 10.0, 30.0
PROGRAMS = {
    "inquestd": ("inquestd",),
    "its helpers": ("inquest-keeper", "inquest-holder", "inquest-guardd", "inquest-fenced"),
}


def measure(binaries: str, results: Results) -> None:
    earlier = earlier_release.folder_of(earlier_release.LAST) / "bin"
    if not earlier.exists():
        raise BenchError(f"{EARLIER} is not built: run './dev upgrade' first")
    clusters = {
        OURS: InquestManager(LABS[0], Cluster(), binaries),
        EARLIER: InquestManager(LABS[1], Cluster(network_loss="migrate"), str(earlier)),
    }
    for cluster in clusters.values():
        cluster.set_up()
    time.sleep(SETTLE_SECONDS)
    watched = [
        (what, name, power.program_ids(cluster.lab.record(), node, *programs))
        for what, programs in PROGRAMS.items()
        for name, cluster in clusters.items()
        for node in cluster.nodes
    ]

    def spent() -> list[float]:
        return [sum(map(processor_seconds, pids)) for _, _, pids in watched]

    before = spent()
    time.sleep(SECONDS)
    for (what, name, _), first, last in zip(watched, before, spent()):
        row = results.row(f"idle/{what}", f"processor time of {what}", "s/min")
        row.add(name, 60 * (last - first) / SECONDS)
