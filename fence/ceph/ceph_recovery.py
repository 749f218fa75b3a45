"""Shortens Ceph's recovery from the loss of a node: an early election, OSDs known as dead, and
metadata servers replaced."""

from __future__ import annotations

import contextlib
import errno
import glob
import json
import math
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from ceph_admin_socket import ask_monitor, begin_election
from ceph_client import Client, Json, Refused, host_of, is_local, public_addresses

# The second is cephadm's.
ADMIN_SOCKETS = ("/run/ceph/*-mon.*.asok", "/run/ceph/*/*-mon.*.asok")
# A younger quorum may be the answer to another node's call for the same loss.
QUORUM_AGE_MIN = 5
TURN_SECONDS = 1.0
MONITOR_PORTS = (3300, 6789)


def turn_to_call(status: Json, plug: set[str]) -> int | str:
    """The monitor's place among those that remain, or the reason to call no election."""
    monitors = status["monmap"]["mons"]
    lost = {one["rank"] for one in monitors if public_addresses(one) & plug}
    if 2 * len(lost) >= len(monitors):
        return "the other monitors are no majority"
    will_win = status["rank"] not in lost and lost.issuperset(range(status["rank"]))
    if status["state"] == "electing" and lost and will_win:
        return 0  # another monitor was faster, but only the winner's timer ends an election
    if status["state"] not in ("leader", "peon"):
        return f"its state is {status['state']}"
    remaining = sorted(set(status["quorum"]) - lost)
    if len(remaining) == len(status["quorum"]):
        return "its quorum has no monitor of that node"
    if status["rank"] in lost or 2 * len(remaining) <= len(monitors):
        return "the other monitors are no majority"
    if status["quorum_age"] < QUORUM_AGE_MIN:
        return "an election has just ended"
    return remaining.index(status["rank"])


def call_election(path: str, plug: set[str]) -> str:
    """The monitor that will win calls at once. Each further one calls a second later, and only if
    no election has begun, because a call restarts the timer of one that runs."""
    first = status = json.loads(ask_monitor(path, "mon_status"))
    name, turn = f"mon.{first['name']}", turn_to_call(first, plug)
    if isinstance(turn, int) and turn > 0:
        time.sleep(turn * TURN_SECONDS)
        status = json.loads(ask_monitor(path, "mon_status"))
    if status["election_epoch"] != first["election_epoch"]:
        turn = "another monitor has called one"
    if isinstance(turn, str):
        return f"{name} calls no election: {turn}"
    answer = begin_election(path)
    if "election" not in answer:
        raise Refused(f"{name} refuses `quorum enter`: {answer}")
    return f"{name} has called an election"


def close_monitor_sessions(plug: set[str]) -> str:
    """An OSD needs 20 to 40 s to miss its monitor, and its placement groups wait meanwhile. When
    its connection ends, it looks for another monitor at once."""
    ends = [f"dst [{address}]:{port}" for address in sorted(plug) for port in MONITOR_PORTS]
    argv = ["ss", "--kill", "--tcp", "--numeric", "--no-header", "state", "established"]
    try:
        done = subprocess.run([*argv, " or ".join(ends)], capture_output=True, text=True)
    except OSError as error:
        return f"connections to its monitor stay open (ss: {error.strerror})"
    if done.returncode != 0 or done.stderr:
        return f"connections to its monitor stay open (ss: {' '.join(done.stderr.split())})"
    return f"connections to its monitor closed: {len(done.stdout.splitlines())}"


def elect(plug: set[str]) -> str:
    """Uses the admin socket, since a login needs the quorum that is about to end."""
    closed, results = close_monitor_sessions(plug), []
    for path in sorted(path for pattern in ADMIN_SOCKETS for path in glob.glob(pattern)):
        try:
            results.append(call_election(path, plug))
        except (ConnectionRefusedError, FileNotFoundError):
            continue  # a monitor that has crashed leaves its socket behind
        except (OSError, ValueError, KeyError) as error:
            raise Refused(f"{path} gives no usable answer: {error!r}") from None
    return "; ".join([*(results or ["no monitor runs on this host"]), closed])


def fail_metadata_servers(client: Client, plug: set[str], started_before: float = math.inf) -> None:
    """The monitors would wait 15 s before a standby takes over. They still do if the user lacks the
    right. A server that lives only restarts, but a file system would pause for that. So one whose
    map has changed since `started_before` is spared: it may have a server of the next boot."""
    with contextlib.suppress(Refused, KeyError, ValueError), ThreadPoolExecutor() as threads:
        fs_map = client.command("fs dump")
        maps = [fs["mdsmap"] for fs in fs_map["filesystems"]]
        old = [one["info"] for one in maps if modified_at(one) < started_before]
        for server in fs_map["standbys"] + [one for info in old for one in info.values()]:
            if host_of(server["addr"]) in plug:
                # Newer monitors ask for the confirmation if the server has a large journal.
                arguments = {"role_or_gid": str(server["gid"]), "yes_i_really_mean_it": True}
                threads.submit(client.command, "mds fail", **arguments)


def modified_at(ceph_map: Json) -> float:
    return datetime.fromisoformat(ceph_map["modified"]).timestamp()


def has_started_before(client: Client, osd: Json, instant: int) -> bool:
    try:
        osd_map = client.command("osd dump", epoch=osd["up_from"])
    except Refused as refusal:
        if refusal.number != errno.ENOENT:
            raise
        # The monitors have trimmed that map, so it is older than their oldest one.
        oldest = client.command("report")["osdmap_first_committed"]
        osd_map = client.command("osd dump", epoch=oldest)
    return modified_at(osd_map) < instant


def mark_dead(client: Client, plug: set[str], started_before: int) -> str:
    """Only for a node that is off: a living OSD with this mark may serve stale reads."""
    if own := ", ".join(filter(is_local, sorted(plug))):
        raise Refused(f"{own} belongs to this host: correct the plug")
    osd_map = client.command("osd dump")
    dead_at = {one["osd"]: one["dead_epoch"] for one in osd_map["osd_xinfo"]}
    ids = [
        str(one["osd"])
        for one in osd_map["osds"]
        if 0 < one["up_from"] >= dead_at.get(one["osd"], 0)
        and public_addresses(one) & plug
        and has_started_before(client, one, started_before)
    ]
    if ids:
        client.command("osd down", ids=ids, definitely_dead=True)
    fail_metadata_servers(client, plug, started_before)
    marked = ", ".join(f"osd.{one}" for one in ids)
    return f"marked dead: {marked}" if ids else "no OSD is left to mark dead"
