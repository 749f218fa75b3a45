"""Keeps the history of a torture: one thread reads the guests' disks, and keeps the nodes' memory
figures and the results of the health checks; others ask the nodes and Ceph."""

from __future__ import annotations

import contextlib
import itertools
import json
import math
import os
import re
import subprocess
import threading
import time
import tomllib
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace
from operator import attrgetter
from typing import Any

import guarding
import hypervisor
import torture_ceph
import torture_stage as stage
from guests import QUIET
from laboratory import Lab
from plan import WATCHDOGS, seconds
from record import Record
from shell import LabError
from ticker import Tick, last_tick
from ticker_memory import acknowledged_tick
from torture_bounds import ANSWERING_TAKES, MAY_LAG
from torture_growth import SAMPLE_EVERY, Growth
from torture_history import (
    Account,
    Answer,
    By,
    Claim,
    Fault,
    History,
    Kind,
    Look,
    PowerLoss,
    Settings,
    host_among,
)
from torture_surfaces import Surfaces
from torture_usage import sample_usage

LOOK_EVERY = 0.4
ASK_EVERY = 1.0
ANSWER_LIMIT = 5.0
#: A guest fails its health check when so many looks have found the same tick.
STILL_LOOKS = 4
#: Each QEMU takes this from its node. The guests ask for 16 to 19 MiB, so the last one that fits
#: takes over half of what is free.
GUEST_MIB = 20
#: No control group counts the memory of a lab's container, so the cluster reserves its 16 MiB too.
CONTAINER_MIB = GUEST_MIB - 16
SPARE_MIB = 5


def agreed_settings(lab: Lab) -> Settings:
    config = tomllib.loads(lab.must("n1", "inquest", "config", "show").out)
    timing, fence = config["timing"], config["fence"]
    timeouts = {device["name"]: seconds(device["timeout"]) for device in fence["device"]}
    mux = WATCHDOGS[lab.record().plan.watchdog]
    watchdog = max(seconds(timing["watchdog"]), mux.promise)
    timeouts["self"] = seconds(timing["lease"]) + watchdog
    levels = config["node"][0]["fence"]["levels"]
    slowest = (max(timeouts[part] for part in level.split("+")) for level in levels)
    return Settings(
        condemn_after=seconds(timing["condemn_after"]),
        boot_grace=seconds(timing["boot_grace"]),
        lease=seconds(timing["lease"]),
        restart_grace=seconds(timing["restart_grace"]),
        watchdog=watchdog,
        device_timeout=timeouts["strip"],
        levels_take=sum(slowest) + ANSWERING_TAKES * len(levels),
        fence_limit=fence["limit"],
        fence_window=seconds(fence["window"]),
        restart_window=stage.RESTART_WINDOW,
        feed_limit=mux.client,
        storage_timeout=seconds(config["recovery"]["storage_timeout"]),
        health_timeout=stage.HEALTH_TIMEOUT,
        after_timeout=stage.AFTER_TIMEOUT,
        cut_timeout=timeouts.get("ceph", 0.0),
        self_wait=timeouts["self"] if "self" in levels else 0.0,
        resets_sockets=[*map(int, re.findall(r"\d+", os.uname().release))] >= [6, 11],
    )


def process_ids(record: Record, node: str, guest: str) -> list[int]:
    pids = hypervisor.guest_processes(record, node)
    return [pid for pid in pids if f"guest={guest}," in hypervisor.words(pid)]


def processes_by_guest(record: Record) -> dict[str, dict[str, list[int]]]:
    """`process_ids` of each guest on each node that has any, from one pass over the nodes."""
    found: dict[str, dict[str, list[int]]] = {guest: {} for guest in record.plan.guest_names()}
    for node in record.plan.node_names():
        for pid in hypervisor.guest_processes(record, node):
            line = hypervisor.words(pid)
            for guest in (one for one in found if f"guest={one}," in line):
                found[guest].setdefault(node, []).append(pid)
    return found


def uses_share(pids: list[int]) -> bool | None:
    """None: its QEMU has no disk open."""
    files: list[str] = []
    for pid in pids:
        with contextlib.suppress(OSError):
            files += [os.readlink(entry.path) for entry in os.scandir(f"/proc/{pid}/fd")]
    if any(file.startswith(f"{hypervisor.SHARED_INSIDE}/") for file in files):
        return True
    return False if any(file.startswith(hypervisor.DISKS_INSIDE) for file in files) else None


class Observer:
    """A context. The torture adds its own deeds to `history`, with the times of `now`."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        plan = lab.record().plan
        looks: dict[str, list[Look]] = {guest: [] for guest in plan.guest_names()}
        self.history = History(agreed_settings(lab), plan.node_names(), plan.switch_names(), looks)
        # The other nodes have just enough room for the guests of one.
        self._places = max(2, math.ceil(plan.vms / (plan.nodes - 1)))
        self.history.places = self._places
        self.history.corosync_switch = plan.switch_names()[0] if plan.proxmox else ""
        self.history.after, self.history.prefer = stage.start_order(plan), stage.preferences(plan)
        self.history.on_ceph = tuple(stage.guests_on_ceph(plan))
        self.history.has_detours = bool(plan.ceph)
        self.history.containers = tuple(stage.containers(plan))
        #: Of each guest on Ceph, the newest tick of each boot, by its nonce.
        self.acknowledged: dict[str, dict[str, Tick]] = {g: {} for g in self.history.on_ceph}
        self._guests = {stage.vm_name(plan, guest): guest for guest in looks}
        self._processes = processes_by_guest(lab.record())  # as of the last look
        self._turns = itertools.cycle(plan.node_names())
        self.origin = time.time()  # the machine room's notes go by the clock of day too
        self._surfaces = Surfaces(self.origin, self._guests)
        self.growth = Growth()  # to be read after the context has ended
        self._ends = threading.Event()
        self._threads = ThreadPoolExecutor(4)
        self._running: list[Future[None]] = []

    def __enter__(self) -> Observer:
        self._look()
        self._sample()
        for node in self.history.nodes:
            self.lab.must(node, "mount", "--bind", "/var/log/meminfo", "/proc/meminfo")
        for work, pause in ((self._look, LOOK_EVERY), (self._ask_next, ASK_EVERY)):
            self._running.append(self._threads.submit(self._repeat, work, pause))
        self._running.append(self._threads.submit(self._repeat, self._sample, SAMPLE_EVERY))
        if self.history.on_ceph:
            self._running.append(self._threads.submit(self._repeat, self._ask_ceph, ASK_EVERY))
        return self

    def __exit__(self, *_: object) -> None:
        self._ends.set()
        self._threads.shutdown()

    def now(self) -> float:
        return time.time() - self.origin

    def snapshot(self) -> History:
        """A copy that the threads do not change. Raises the error of a thread that has ended."""
        for thread in self._running:
            if thread.done():
                thread.result()
        return self.copy_history()

    def copy_history(self) -> History:
        answers = list(self.history.answers)
        looks = {guest: list(seen) for guest, seen in self.history.looks.items()}
        losses = list(self.history.power_losses)
        for by, noted in ((By.FENCE, guarding.switched_off), (By.WATCHDOG, guarding.resets)):
            losses += [PowerLoss(at - self.origin, node, by) for at, node in noted(self.lab.name)]
        ons = [(at - self.origin, node) for at, node in guarding.powered_on(self.lab.name)]
        copy = replace(self.history, answers=answers, looks=looks, power_losses=losses)
        copy.faults = list(self.history.faults)
        copy.messages = self._surfaces.messages(self.lab)
        copy.passes = [
            (at - self.origin, guest, node)
            for name, guest in self._guests.items()
            for at, node in guarding.noted(self.lab.name, f"{name}.passed")
        ]
        return replace(copy, power_ons=ons, boots=self.history.boots + ons)

    def ticks(self, guest: str) -> bool:
        """Do the next looks find new ticks? Unlike a read of its disk, this never hangs."""
        asked = self.now()
        while not any(thread.done() for thread in self._running):
            looks = self.history.looks_between(guest, asked, math.inf)[1:]
            if len({(look.boot, look.count) for look in looks}) > 1:
                return True
            if looks and looks[-1].time - looks[0].time >= QUIET:
                break
            time.sleep(0.1)
        return False

    def take_accounts(self, since: float) -> None:
        """While all is well. A node that was away may still be fetching what it has missed."""
        begun = self.now()
        while True:
            accounts = [*filter(None, (self._account(node, since) for node in self.history.nodes))]
            told = {account.incidents for account in accounts}
            # The incident of a lossy path outlasts its fault.
            is_open = any(one.end is None for incidents in told for one in incidents)
            patience = 2 * MAY_LAG if len(told) > 1 else MAY_LAG if is_open else 0.0
            if self.now() - begun >= patience:
                break
            time.sleep(1)
        self.history.accounts.append(accounts)

    def _account(self, node: str, since: float) -> Account | None:
        period = f"{math.ceil(self.now() - since)}s"
        report = self._output(node, "report", "--since", period)
        incidents = report and self._output(node, "incident", "list")
        if not report or not incidents:
            return None
        return self._surfaces.account(node, report[1], incidents[1])

    def standing_cuts(self) -> list[Fault]:
        return [f for f in self.history.faults if f.kind is Kind.BLOCKLISTED and f.end == math.inf]

    def _ask_ceph(self) -> None:
        try:
            blocked = torture_ceph.blocked_nodes(self.lab)
        except LabError:  # The monitors have no quorum, so the blocklist does not change.
            return
        for cut in self.standing_cuts():
            if cut.subject not in blocked:
                cut.end = self.now()
            blocked.discard(cut.subject)
        self.history.faults.extend([Fault(Kind.BLOCKLISTED, node, self.now()) for node in blocked])

    def _newest_tick(self, guest: str) -> Tick | None:
        if guest not in self.acknowledged:
            return last_tick(self.lab.name, guest)
        boots = self.acknowledged[guest]
        for pids in self._processes[guest].values():
            for tick in filter(None, map(acknowledged_tick, pids)):
                if tick.count >= boots.get(tick.nonce, tick).count:
                    boots[tick.nonce] = tick
        return max(boots.values(), key=attrgetter("boot", "count"), default=None)

    def _repeat(self, work: Callable[[], None], pause: float) -> None:
        while not self._ends.is_set():
            work()
            self._ends.wait(pause)

    def _sample(self) -> None:
        sample_usage(self.lab.record(), self.growth)

    def _look(self) -> None:
        record = self.lab.record()
        newest = {guest: self._newest_tick(guest) for guest in self.history.looks}
        at, self._processes = self.now(), processes_by_guest(record)
        copies = {guest: tuple(nodes) for guest, nodes in self._processes.items()}
        total, containers = self._places * GUEST_MIB + SPARE_MIB, self.history.containers
        for node in self.history.nodes:
            guests = (guest for guest, found in copies.items() if node in found)
            taken = sum(CONTAINER_MIB if g in containers else GUEST_MIB for g in guests)
            hypervisor.write_meminfo(record, node, total, max(total - taken, 0))
        for guest, looks in self.history.looks.items():
            tick, found = newest[guest], copies[guest]
            if not tick:
                continue
            host = host_among(found, tick.boot, looks)
            has_ticked = not looks or (tick.boot, tick.count) != (looks[-1].boot, looks[-1].count)
            # A QEMU that starts or ends has only some of its images open.
            shares = uses_share(self._processes[guest][host]) if host and has_ticked else None
            shares = bool(looks and looks[-1].uses_share) if shares is None else shares
            looks.append(Look(at, tick.boot, tick.count, host, found, shares))
            self._note_health(stage.vm_name(record.plan, guest), looks)

    def _note_health(self, name: str, looks: list[Look]) -> None:
        recent = {(look.boot, look.count) for look in looks[-STILL_LOOKS:]}
        file = stage.stillness_file(self.lab.name, name)
        if len(looks) > STILL_LOOKS and len(recent) == 1:
            file.touch()
        else:
            file.unlink(missing_ok=True)

    def _ask_next(self) -> None:
        node, asked = next(self._turns), self.now()
        status = self._ask(node, "status")
        listing = status and self._ask(node, "vm", "list")
        if not status or not listing:
            return
        code, said = status
        vms = [*listing[1].get("vms", []), *said.get("vms", [])]
        held = [peer["name"] for peer in said["peers"] if (peer["condemned"] or {}).get("held")]
        claims = tuple(map(self._claim, vms))
        answer = Answer(asked, self.now(), node, claims, is_well=code == 0, held=frozenset(held))
        self.history.answers.append(replace(answer, items=self._surfaces.items(said["health"])))

    def _claim(self, vm: dict[str, Any]) -> Claim:
        findings = frozenset(finding["kind"] for finding in vm.get("findings", []))
        return Claim(
            self._guests[vm["name"]],
            vm["state"],
            vm["owner"] or "",
            has_alerted=vm.get("down_ms") is not None,
            findings=findings if "findings" in vm else None,
        )

    def _ask(self, node: str, *words: str) -> tuple[int, Any] | None:
        output = self._output(node, *words)
        return (output[0], json.loads(output[1])) if output else None

    def _output(self, node: str, *words: str) -> tuple[int, str] | None:
        """From outside the node: a command inside would freeze with it. None: no answer."""
        record = self.lab.record()
        entry = record.nodes[node]
        if not entry.init or entry.paused:
            return None
        run = f"/proc/{entry.init.pid}/root/run/inquest"
        argv = [f"{record.plan.binaries}/inquest", "--run", run, *words, "--json"]
        try:
            done = subprocess.run(argv, capture_output=True, text=True, timeout=ANSWER_LIMIT)
        except subprocess.TimeoutExpired:
            return None
        return (done.returncode, done.stdout) if done.returncode in (0, 3, 4) else None
