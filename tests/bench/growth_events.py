"""What the commands and the page cost after 10,000, 100,000 and a million events."""

from __future__ import annotations

import datetime
import json
import sqlite3
import time
from collections.abc import Iterator
from contextlib import closing
from itertools import cycle, islice

import monitoring
import power
from figures import BenchError
from growth import Cost, add_ratios
from laboratory import Lab
from pair import LAB
from plan import Plan
from results import Results
from watching import daemon, memory_mb, processor_seconds, wait_until

SIZES = (10_000, 100_000, 1_000_000)
SECONDS_APART = 20
#: Each command, and words that show that it has read the events.
COMMANDS = {
    "events": "web was down",
    "history n2": "lan-a",
    "report": "web",
    "incident list": "n3 was lost",
    "bundle": "Wrote",
}
FIELDS = ("event", "peer", "path", "to", "reason", "facts")
SILENCE = "last beat 400ms ago, limit 400ms"
FLAP = (
    ("path", "n2", "lan-a", "silent", SILENCE, "fate=sw-a"),
    ("verdict", "n2", "", "degraded", "beats are late on lan-a at n1", ""),
    ("path", "n2", "lan-a", "fresh", "", "fate=sw-a"),
    ("verdict", "n2", "", "alive", "", ""),
)
DOWN = "down_ms=9000 exact=yes on=n1 vm=web"
LOSS_AND_CRASH = (
    *(("path", "n3", path, "silent", SILENCE, "") for path in ("lan-a", "lan-b")),
    ("verdict", "n3", "", "lost", "2 of 3 voters report it silent", "paths=0/2 votes=2/3"),
    ("agreed", "n1", "", "accepted", "web belongs to n1, epoch 2", "index=7"),
    ("downtime", "n3", "", "running", "web was down for 9s", f"cause=node {DOWN}"),
    *(("path", "n3", path, "fresh", "", "") for path in ("lan-a", "lan-b")),
    ("verdict", "n3", "", "alive", "", ""),
    ("agreed", "n1", "", "accepted", "web crashed on n1", "index=8"),
    ("downtime", "n1", "", "running", "web was down for 9s", f"cause=crash {DOWN}"),
    ("agreed", "n1", "", "accepted", "n1 has released web", "index=9"),
    ("agreed", "n1", "", "accepted", "web belongs to n3, epoch 3", "index=10"),
)


def stored_events(count: int) -> Iterator[tuple[int, str]]:
    """One long incident and many short ones, in turn; the newest 100,000 events have both."""
    half = min(count, SIZES[1]) // 2
    story = [
        json.dumps({"observer": "n1", "from": "", **dict(zip(FIELDS, event))})[1:]
        for events in (FLAP, LOSS_AND_CRASH)
        for event in islice(cycle(events), half)
    ]
    now = int(time.time())
    for at, rest in zip(range(now - count * SECONDS_APART, now, SECONDS_APART), cycle(story)):
        moment = datetime.datetime.fromtimestamp(at, datetime.UTC)
        yield at * 10**9, f'{{"time":"{moment:%FT%T.%f}Z",{rest}'


def replace_events(lab: Lab, count: int) -> None:
    lab.stop_daemon("n1")
    file = power.home(lab.record(), "n1") / "state/events.db"
    with closing(sqlite3.connect(file)) as database, database:
        database.execute("DELETE FROM event")
        insert = "INSERT INTO event (wall_ns, body) VALUES (?, ?)"
        database.executemany(insert, stored_events(count))
    lab.start("n1")

    def has_own_events() -> bool:
        return "coordinator" in lab.run("n1", "inquest", "events", "--since", "10m").out

    wait_until(has_own_events, 300, "n1 has opened its events", 1)


def command_cost(lab: Lab, command: str, words: str) -> Cost:
    server = daemon(lab, "n1")
    before = processor_seconds(server)
    timed = f"cd $(mktemp -d) && env time -f '%U %S %M' inquest {command}"
    done = lab.must("n1", "sh", "-c", timed)
    if words not in done.out:
        raise BenchError(f"inquest {command} does not show the events: {done.out[:200]}")
    user, system, peak_kib = map(float, done.err.split()[-3:])
    return Cost(user + system + processor_seconds(server) - before, peak_kib / 1024)


def page_cost(lab: Lab) -> Cost:
    """With the start of inquest-webd, which reads the events too."""
    server = daemon(lab, "n1")
    before = processor_seconds(server)
    page = monitoring.TREE / "dashboards/web"
    start = f"ip link set lo up; inquest-webd --page {page} </dev/null >/dev/null 2>&1 &"
    lab.must("n1", "sh", "-c", start)
    fetch = "import sys, urllib.request as u; print(u.urlopen(sys.argv[1]).read())"

    def get(path: str) -> str:
        url = f"http://127.0.0.1:{monitoring.PORT}/api/{path}"
        return lab.run("n1", "python3", "-c", fetch, url, timeout=300).out

    wait_until(lambda: get("status"), 60, "inquest-webd answers", 0.5)
    for path in ("events", "incidents"):
        if "web was down" not in get(f"{path}?since={SIZES[-1] * SECONDS_APART}"):
            raise BenchError(f"/api/{path} does not show the events")
    (webd,) = power.program_ids(lab.record(), "n1", "inquest-webd")
    spent = processor_seconds(webd) + processor_seconds(server) - before
    return Cost(spent, memory_mb(webd, "VmHWM"))


def costs_after(count: int, binaries: str) -> dict[str, Cost]:
    lab = Lab(LAB)
    lab.up(Plan(nodes=2, members="nobody", binaries=binaries))
    try:
        lab.make_cluster(["n1"])
        replace_events(lab, count)
        costs = {f"`inquest {one}`": command_cost(lab, one, COMMANDS[one]) for one in COMMANDS}
        return {**costs, "the page's events and incidents": page_cost(lab)}
    finally:
        lab.down()


def measure(results: Results, binaries: str) -> None:
    add_ratios(results, "events", {count: costs_after(count, binaries) for count in SIZES})
