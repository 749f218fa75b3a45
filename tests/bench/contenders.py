"""The programs that watch a node side by side in one lab, each behind the same questions."""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import shlex
import subprocess
import threading
import time
from abc import ABC, abstractmethod
from pathlib import Path as FilePath

import corosync
import corosync_lab
import power
from bfdd import Bfdd, Session
from laboratory import Lab
from plan import number
from results import OURS
from watching import Follower

#: inquestd takes this class by itself, and corosync a higher one.
REAL_TIME = ["chrt", "--rr", "10"]
GONE = ("lost", "hung", "held", "fenced", "left")

View = tuple[float, frozenset[str]]


class Contender(ABC):
    name: str
    packets: str  #: its datagrams, as nftables matches them
    agrees = False  #: it has a membership that the nodes agree on

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.plan = lab.record().plan

    @abstractmethod
    def start(self, node: str) -> None:
        """After each boot of the node."""

    @abstractmethod
    def settings(self) -> str:
        """As it runs."""

    @abstractmethod
    def pids(self, node: str) -> list[int]:
        """The processes that do the watching."""

    @abstractmethod
    def is_well(self, nodes: list[str]) -> bool:
        """Does each of these nodes have all the others?"""

    @abstractmethod
    def alarms(self, node: str) -> list[float]:
        """The instants at which this node began to miss another one on all paths."""

    def views(self, node: str) -> list[View]:
        """The members that this node counted, from each instant on."""
        return []

    def scheduling(self) -> str:
        pid = self.pids("n1")[-1]
        if os.sched_getscheduler(pid) & ~os.SCHED_RESET_ON_FORK != os.SCHED_RR:
            return "ordinary priority"
        return f"SCHED_RR {os.sched_getparam(pid).sched_priority}"


def debian_version(package: str) -> str:
    asked = ["dpkg-query", "-W", "-f", "${source:Upstream-Version}", package]
    return subprocess.run(asked, capture_output=True, text=True, check=False).stdout


class Inquest(Contender):
    name = OURS
    packets = "udp dport { 7740, 7741 }"
    agrees = True

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.followers: dict[str, Follower] = {}

    def start(self, node: str) -> None:
        if node in self.followers:
            self.followers[node].close()
        self.followers[node] = Follower(self.lab, node)

    def settings(self) -> str:
        version = self.lab.must("n1", "inquest", "--version").out.split()[-1]
        shown = self.lab.must("n1", "inquest", "config", "show").out
        timings = re.findall(r'^(beat_interval|path_limit|condemn_after) = "(.*)"', shown, re.M)
        return ", ".join([version, *(" ".join(timing) for timing in timings), self.scheduling()])

    def pids(self, node: str) -> list[int]:
        return power.daemon_ids(self.lab.record(), node)

    def _read(self, node: str) -> Follower:
        self.followers[node].read()
        return self.followers[node]

    def is_well(self, nodes: list[str]) -> bool:
        said = {node: self._read(node).verdicts for node in nodes}
        pairs = itertools.permutations(nodes, 2)
        return all(said[node].get(peer) == "alive" for node, peer in pairs)

    def alarms(self, node: str) -> list[float]:
        missed: set[str] = set()
        found = []
        for told in self._read(node).seen:
            if told.kind != "verdict" or told.peer == node:
                continue
            if told.to not in ("suspect", *GONE):
                missed.discard(told.peer)
            elif told.peer not in missed:
                missed.add(told.peer)
                found.append(told.at)
        return found

    def views(self, node: str) -> list[View]:
        views = [(0.0, frozenset(self.plan.node_names()))]
        for told in self._read(node).seen:
            if told.kind != "verdict" or told.peer == node:
                continue
            before = views[-1][1]
            after = before - {told.peer} if told.to in GONE else before | {told.peer}
            if after != before:
                views.append((told.at, after))
        return views


class Corosync(Contender):
    """Two of them fit in one node: each has its own ports, /run and sockets."""

    agrees = True
    APART = (
        "mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /var/lib/corosync; "
        "mount -t tmpfs tmpfs /dev/shm; "
    )

    def __init__(self, lab: Lab, tuned: bool, apart: bool = True) -> None:
        super().__init__(lab)
        self.name = "corosync tuned" if tuned else "corosync"
        self._file = self.name.replace(" ", "-")
        self._apart = apart
        port = 5415 if tuned else 5405
        self.packets = f"udp dport {port}"
        self._totem = f"  token: {corosync.TUNED_TOKEN_MS}\n  token_coefficient: 0\n" * tuned
        for path in self.plan.path_list():
            self._totem += f"  interface {{\n    linknumber: {path.index}\n"
            self._totem += f"    mcastport: {port}\n  }}\n"

    def start(self, node: str) -> None:
        file = f"/etc/corosync/{self._file}.conf"
        prepare = (
            f"mkdir -p /etc/corosync /var/lib/corosync /etc/libqb; cat > {file}; "
            + "touch /etc/libqb/force-filesystem-sockets; " * self._apart
            + "umask 077; [ -e /etc/corosync/authkey ] || "
            + "head -c 256 /dev/zero > /etc/corosync/authkey"
        )
        text = corosync_lab.configuration(self.plan, self._totem, self._file)
        self._log(node).unlink(missing_ok=True)
        self.lab.must(node, "sh", "-ec", prepare, text=text)
        script = f"{self.APART * self._apart}exec corosync -f -c {file}"
        command = f"{'unshare --mount' * self._apart} sh -ec {shlex.quote(script)}"
        power.launch(self.lab.record(), node, command, "/dev/null")

    def settings(self) -> str:
        tuned = f"token {corosync.TUNED_TOKEN_MS} ms, token_coefficient 0"
        timing = tuned if "token" in self._totem else "default timings"
        return f"{debian_version('corosync')}, {timing}, aes256 and sha256, {self.scheduling()}"

    def pids(self, node: str) -> list[int]:
        found = []
        for pid in power.program_ids(self.lab.record(), node, "corosync"):
            with contextlib.suppress(OSError):
                if f"/{self._file}.conf" in FilePath(f"/proc/{pid}/cmdline").read_text():
                    found.append(pid)
        return found

    def _log(self, node: str) -> FilePath:
        return power.home(self.lab.record(), node) / f"log/{self._file}.log"

    def is_well(self, nodes: list[str]) -> bool:
        return all((views := self.views(node)) and views[-1][1] == set(nodes) for node in nodes)

    def alarms(self, node: str) -> list[float]:
        return [at for at, _ in corosync_lab.logged(self._log(node), "A processor failed")]

    def views(self, node: str) -> list[View]:
        views, members = [], ""
        for at, rest in corosync_lab.logged(self._log(node), "[QUORUM] Members["):
            members += rest.partition(":")[2]
            # A long list goes on in the next line.
            if not members.endswith("\\"):
                views.append((at, frozenset(f"n{one}" for one in re.findall(r"\d+", members))))
                members = ""
        return views


class Keepalived(Contender):
    """One VRRP instance on the first path. Only its master is watched: the last node."""

    name = "keepalived"
    packets = "ip protocol 112"
    CONFIGURATION = """\
vrrp_instance bench {{
  version 3
  interface eth0
  virtual_router_id 7
  priority {priority}
  advert_int 0.1
  virtual_ipaddress {{
    {address}
  }}
}}
"""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self._states: dict[str, list[tuple[float, str]]] = {}

    def start(self, node: str) -> None:
        address = self.plan.network(self.plan.path_list()[0])[-3]
        text = self.CONFIGURATION.format(priority=150 + number(node), address=address)
        self.lab.must(node, "sh", "-c", "cat > /run/keepalived.conf", text=text)
        argv = "keepalived --dont-fork --log-console --vrrp -f /run/keepalived.conf".split()
        line, environment = self.lab.command(node, [*REAL_TIME, *argv])
        process = subprocess.Popen(
            line, env=environment, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
        )
        states = self._states[node] = []
        threading.Thread(target=self._follow, args=(process, states), daemon=True).start()

    @staticmethod
    def _follow(process: subprocess.Popen[str], states: list[tuple[float, str]]) -> None:
        """Its own time stamps are whole seconds."""
        with process:
            for line in process.stderr or ():
                if found := re.search(r"Entering (\w+) STATE", line):
                    states.append((time.time(), found[1]))

    def settings(self) -> str:
        return f"{debian_version('keepalived')}, VRRP 3 each 100 ms, one path, {self.scheduling()}"

    def pids(self, node: str) -> list[int]:
        return power.program_ids(self.lab.record(), node, "keepalived")

    def is_well(self, nodes: list[str]) -> bool:
        states = [self._states[node][-1][1] if self._states[node] else "" for node in nodes]
        return states == ["BACKUP"] * (len(nodes) - 1) + ["MASTER"]

    def alarms(self, node: str) -> list[float]:
        return [at for at, state in self._states[node] if state == "MASTER"]


class BfdMesh(Contender):
    """One session for each pair of nodes and path."""

    name = "bfdd"
    packets = "udp dport 3784"
    INTERVAL_MS, MULTIPLIER = 100, 3

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self._running: dict[str, Bfdd] = {}

    def _sessions(self, node: str, peer: str) -> list[Session]:
        plan = self.plan
        return [
            Session(plan.address(node, path), plan.address(peer, path), path.interface)
            for path in plan.path_list()
        ]

    def start(self, node: str) -> None:
        peers = [peer for peer in self.plan.node_names() if peer != node]
        sessions = [session for peer in peers for session in self._sessions(node, peer)]
        self._running[node] = Bfdd(self.lab, node, sessions)
        self._running[node].start(self.INTERVAL_MS, self.MULTIPLIER, REAL_TIME)

    def settings(self) -> str:
        timing = f"{self.INTERVAL_MS} ms × {self.MULTIPLIER}"
        return f"FRR {debian_version('frr')}, {timing}, {self.scheduling()}; zebra is not counted"

    def pids(self, node: str) -> list[int]:
        return [self._running[node].pid]

    def is_well(self, nodes: list[str]) -> bool:
        for node in nodes:
            self._running[node].read()
        return all(
            session in self._running[node].up
            for node in nodes
            for peer in nodes
            if peer != node
            for session in self._sessions(node, peer)
        )

    def alarms(self, node: str) -> list[float]:
        bfdd = self._running[node]
        bfdd.read()
        found = []
        for peer in set(self.plan.node_names()) - {node}:
            own, up = self._sessions(node, peer), set()
            for at, session, is_up in bfdd.changes:
                if session in own and is_up:
                    up.add(session)
                elif session in up:
                    up.remove(session)
                    found += [] if up else [at]
        return sorted(found)
