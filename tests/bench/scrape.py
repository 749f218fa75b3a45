"""What a scrape costs with 16 nodes on 4 paths, beside Debian's prometheus-node-exporter.

Both are asked in turn, with a second between two scrapes, as inquestd is asked once a second at
most. Processor time is the kernel's account of all threads; inquestd's is what it spends more than
while nobody looks.
"""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable

import monitoring
from check import await_all
from figures import AtMost, BenchError, Figure, Report, Spread
from laboratory import Lab
from pair import LAB
from plan import Plan
from watching import daemon, memory_mb, processor_seconds, wait_until

NAMES = ("scrape",)
NODES, PATHS = 16, 4
SCRAPES, SCRAPES_QUICK = 100, 15
PAUSE = 1.1
PEER = "prometheus-node-exporter"
PEER_ADDRESS = "127.0.0.1:9791"
#: of one processor, what a scrape every ten seconds may take from inquestd
SHARE_MAX = 0.001


class Exporter:
    """Something that is scraped, and its process."""

    def __init__(self, address: str, process: int) -> None:
        self.address = address
        self.process = process
        self.taken: list[float] = []
        self.spent = 0.0
        self.text = ""

    def scrape(self) -> None:
        before, begin = processor_seconds(self.process), time.monotonic()
        status, body = monitoring.get(self.address, "/metrics")
        self.taken.append(1000 * (time.monotonic() - begin))
        self.spent += processor_seconds(self.process) - before
        if status != 200:
            raise BenchError(f"{self.address}: /metrics: {status}")
        self.text = body.decode()

    def cost_ms(self) -> float:
        return 1000 * self.spent / len(self.taken)

    def series(self) -> int:
        return sum(1 for line in self.text.splitlines() if line and not line.startswith("#"))


def parts(report: Report, binaries: str, quick: bool) -> dict[str, Callable[[], None]]:
    return {"scrape": lambda: measure(report, binaries, SCRAPES_QUICK if quick else SCRAPES)}


def measure(report: Report, binaries: str, count: int) -> None:
    lab = Lab(LAB)
    lab.down()
    peer = None
    try:
        # Members by files: no node fails here, so the shorter condemn_after plays no part.
        lab.up(Plan(nodes=NODES, paths=PATHS, binaries=binaries))
        await_all(lab, "alive", bound=180)
        ours = Exporter(lab.serve_pages("n1")["n1"], monitoring.server_id(lab.record(), "n1"))
        peer = subprocess.Popen(
            [PEER, f"--web.listen-address={PEER_ADDRESS}"], stderr=subprocess.DEVNULL
        )
        wait_until(lambda: monitoring.answers(PEER_ADDRESS, "/metrics"), 30, f"{PEER} answers")
        theirs = Exporter(PEER_ADDRESS, peer.pid)
        asked = daemon(lab, "n1")
        idle = spending(asked, lambda: time.sleep(PAUSE), count)
        busy = spending(asked, lambda: scrape_both(ours, theirs), count)
        tell(report, ours, theirs, 1000 * (busy - idle))
        report.remarks.append(f"inquest-webd holds {memory_mb(ours.process):.0f} MB")
    finally:
        if peer:
            peer.kill()
            peer.wait()
        lab.down()


def scrape_both(ours: Exporter, theirs: Exporter) -> None:
    ours.scrape()
    theirs.scrape()
    time.sleep(PAUSE)


def spending(process: int, work: Callable[[], None], count: int) -> float:
    """Seconds of a processor that `process` has used for each time that `work` was done."""
    before = processor_seconds(process)
    for _ in range(count):
        work()
    return (processor_seconds(process) - before) / count


def tell(report: Report, ours: Exporter, theirs: Exporter, asked_ms: float) -> None:
    note = f"{ours.series()} series, {len(ours.text) // 1024} KiB; "
    note += f"{PEER}: {theirs.series()} series"
    report.add(Figure("a scrape", "ms", Spread.of(ours.taken), Spread.of(theirs.taken), note=note))
    report.add(
        Figure("its processor time, inquest-webd", "ms", ours.cost_ms(), theirs.cost_ms())
    )
    at_ten_seconds = AtMost(SHARE_MAX * 10_000)
    report.add(Figure("its processor time, inquestd", "ms", asked_ms, target=at_ten_seconds))
