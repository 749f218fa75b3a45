"""A sick card of the sender costs its own path, and nothing else."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import subprocess
import tempfile
from collections.abc import Iterator

import power
from agreed import await_agreement, coordinator, ledger
from check import await_all, await_verdict, eventually, expect, needs, nobody_lost
from laboratory import Lab

ALL = ["n1", "n2", "n3"]
# These calls wait while a driver holds the RTNL lock, or they ask a card's firmware.
WAITING = re.compile(
    r"socket\(AF_(NETLINK|PACKET)|SIOCETHTOOL|(IP|IPV6|PACKET)_ADD_MEMBERSHIP"
    r"|/sys/class/(net|infiniband)|/proc/sys/net|/dev/infiniband"
)


def ask_everything(lab: Lab, node: str) -> None:
    for command in ("status", "paths", "health", "doctor"):
        answer = lab.run(node, "inquest", command, "--json")
        expect("lan-a" in answer.out or command == "health", f"{command}: {answer}")


def check_stuck_coordinator(lab: Lab, queue: str) -> None:
    await_all(lab, "alive")
    node = coordinator(lab, ALL)
    lab.jam(node, "lan-a", queue)
    await_verdict(lab, [one for one in ALL if one != node], node, "degraded")
    eventually(
        lambda: all(one["up"] == (one["path"] == "lan-b") for one in ledger(lab, node)["links"]),
        "the bus shows which links are left",
    )
    ask_everything(lab, node)
    lab.must(node, "inquest", "rekey")
    nobody_lost(lab)

    lab.stop_daemon(node)
    lab.start(node)
    coordinator(lab, ALL)
    lab.must(node, "inquest", "arm", "--anyway")
    await_agreement(lab, ALL, lambda said: said["armed"], "the restarted node has the ledger")
    if queue == "held":
        # The card wakes up, and sends all that the former daemon has left in its queue.
        lab.must(node, *"tc qdisc change dev eth0 root tbf rate 1gbit burst 1mb limit 1gb".split())
        await_all(lab, "alive")
    lab.heal(node, "lan-a")
    await_all(lab, "alive")
    coordinator(lab, ALL)


@needs(members="ledger")
def test_full_queue(lab: Lab) -> None:
    check_stuck_coordinator(lab, "full")


@needs(members="ledger", ipv6=True)
def test_held_queue(lab: Lab) -> None:
    check_stuck_coordinator(lab, "held")


@contextlib.contextmanager
def never_waits_for_driver(pid: int) -> Iterator[None]:
    """Traces the first thread of the process, which must bind a socket to a card meanwhile."""
    with tempfile.NamedTemporaryFile("r") as trace:
        argv = ["strace", "-e", "socket,setsockopt,ioctl,openat", "-o", trace.name, "-p", str(pid)]
        with subprocess.Popen(argv, stderr=subprocess.PIPE, text=True) as strace:
            try:
                expect(strace.stderr and "attached" in strace.stderr.readline(), "strace attaches")
                yield
            finally:
                strace.terminate()
        calls = trace.readlines()
    expect(re.search(r"SO_BINDTODEVICE, .*, 4\) = 0", "".join(calls)), f"it binds: {calls}")
    waiting = [call for call in calls if WAITING.search(call)]
    expect(not waiting, f"no call can wait for a driver: {waiting}")


@needs(members="ledger")
def test_loop_and_keeper_never_wait_for_a_driver(lab: Lab) -> None:
    """A lab cannot hold the RTNL lock, which the whole machine shares. So it watches the calls."""
    await_all(lab, "alive")
    [daemon], [keeper] = power.daemon_ids(lab.record(), "n1"), power.keeper_ids(lab.record(), "n1")
    with never_waits_for_driver(daemon):
        lab.unplug("n1", "lan-b")
        await_verdict(lab, ["n2"], "n1", "degraded")
        lab.plug("n1", "lan-b")
        lab.reload("n1")
        lab.must("n1", "inquest", "rekey")
        await_all(lab, "alive")
        ask_everything(lab, "n1")
    with never_waits_for_driver(keeper):
        os.kill(daemon, signal.SIGKILL)
        eventually(lambda: {*power.daemon_ids(lab.record(), "n1")} - {daemon}, "a new daemon runs")
