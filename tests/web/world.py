"""A cluster as one inquestd would tell of it: documents in the shape of a real daemon's.

A `World` says what differs from a healthy cluster; the documents begin as the samples beside this
file, which a real daemon gave.
"""

from __future__ import annotations

import copy
import json
import random
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from pathlib import Path

SAMPLES = {
    name: json.loads((Path(__file__).parent / "samples" / f"{name}.json").read_text("utf-8"))
    for name in ("status", "paths", "explain", "forecast")
}
FATES = {"lan": "switches", "leg-a": "sw-a", "leg-b": "sw-b", "lan-a": "sw-a", "lan-b": "sw-b",
         "ib": "sw-ib"}
GONE = ("lost", "hung", "held", "fenced", "suspect")


def wall(moment: datetime) -> str:
    return moment.strftime("%Y-%m-%dT%H:%M:%S.%fZ")


@dataclass
class Vm:
    name: str
    owner: str | None
    state: str = "running"
    why: str = ""
    guest_name: str = ""
    memory_mib: int = 4096


@dataclass
class World:
    members: list[str]
    paths: list[str]
    states: dict[tuple[str, str, str], str] = field(default_factory=dict)  # listener, speaker, path
    detours: dict[tuple[str, str], str] = field(default_factory=dict)  # by peer and path
    verdicts: dict[str, tuple[str, str]] = field(default_factory=dict)  # peer: verdict, reason
    condemned: dict[str, dict] = field(default_factory=dict)
    faults: list[tuple[str, str, str]] = field(default_factory=list)  # path, node, what
    mutes: list[dict] = field(default_factory=list)
    checked: list[dict] = field(default_factory=list)  # what `doctor` has found
    vms: list[Vm] = field(default_factory=list)
    fenceable: dict[str, str] = field(default_factory=dict)
    stranded: dict[str, list[str]] = field(default_factory=dict)
    incidents: list[dict] = field(default_factory=list)
    events: list[dict] = field(default_factory=list)
    warnings: list[dict] = field(default_factory=list)
    untrusted: str = ""  # the node whose watchdog is not trusted
    armed: bool = True
    isolated: bool = False
    all_vote: bool = False
    lease_ms: int = 29_600
    since: datetime = datetime(2026, 1, 1, tzinfo=timezone.utc)

    def is_gone(self, name: str) -> bool:
        return self.verdicts.get(name, ("", ""))[0] in GONE

    def state(self, listener: str, speaker: str, path: str) -> str:
        if self.is_gone(speaker):
            return "silent"
        return self.states.get((listener, speaker, path), "fresh")

    def votes_together(self) -> int:
        return 1 if self.isolated else sum(not self.is_gone(name) for name in self.voters())

    def voters(self) -> list[str]:
        return self.members[:5 if self.all_vote or len(self.members) > 4 else 3]


def condemnation(since: datetime, fencing: str = "", receipt: str = "", by: str = "") -> dict:
    return {"entry": 22, "incarnation": 1, "time": wall(since), "silence_ms": 3000,
            "witnesses": ["n1", "n2"], "held": False, "fencing": fencing, "receipt": receipt,
            "person": "", "wished_by": "", "switched_by": by}


def cell_reason(state: str) -> str:
    return "link-down" if state == "blind" else ""


def view(world: World, listener: str) -> dict:
    rows = []
    for speaker in world.members:
        if speaker == listener:
            continue
        cells = [world.state(listener, speaker, path) for path in world.paths]
        rows.append({"peer": speaker, "age_ms": 60, "relayed": False, "cells": cells,
                     "reasons": [cell_reason(cell) for cell in cells]})
    return {"observer": listener, "current": not world.is_gone(listener), "stalled": False,
            "relayed": False, "via": "", "age_ms": 80, "rows": rows}


def peer(world: World, name: str) -> dict:
    told = copy.deepcopy(SAMPLES["status"]["peers"][0])
    verdict, reason = world.verdicts.get(name, ("alive", ""))
    stands = world.condemned.get(name)
    waits = stands is not None and not stands["receipt"]
    told.update(name=name, verdict=verdict, reason=reason, since=wall(world.since),
                votes=name in world.voters(), condemned=stands,
                self_fence_left_ms=31_000 if waits and name != world.untrusted else None,
                terms={"watchdog": "hardware", "trusted": True, "reset_within_ms": 9000,
                       "lease_ms": 30000})
    path = told["paths"][0]
    told["paths"] = [{**path, "name": each, "state": world.state(world.members[0], name, each)}
                     for each in world.paths]
    return told


def status(world: World, now: datetime) -> dict:
    told = copy.deepcopy(SAMPLES["status"])
    me, voters, together = world.members[0], len(world.voters()), world.votes_together()
    needed = voters // 2 + 1
    told.update(
        time=wall(now), cluster="rack", node=me, armed=world.armed, quorate=together >= needed,
        votes_together=together, votes_needed=needed, voters=voters, isolated=world.isolated,
        coordinator=me if together >= needed else None, lease_remaining_ms=world.lease_ms,
        peers=[peer(world, name) for name in world.members[1:]],
        vms=[{"name": vm.name, "owner": vm.owner, "epoch": 1, "state": vm.state,
              "guest_name": vm.guest_name} for vm in world.vms],
        level=4, path_warnings=world.warnings,
        fence=[{"node": name, "device": f"bmc-{name}", "ready": True, "age_ms": 20_000}
               for name in world.members],
        fenceable=[{"node": name, "state": world.fenceable.get(name, "ready")}
                   for name in world.members],
        matrix={"members": world.members, "paths": world.paths,
                "faults": [what for _, _, what in world.faults],
                "path_faults": [dict(zip(("path", "node", "what"), one)) for one in world.faults],
                "views": [view(world, name) for name in world.members]})
    told["lease"].update(length_ms=30_000, grants=[
        {"voter": name, "age_ms": 19_000 if world.is_gone(name) else 279}
        for name in world.voters()])
    told["watchdog"].update(open=world.armed, fed=world.armed, device="/dev/watchdog",
                            reset_within_ms=9000)
    told["terms"] = {"watchdog": "hardware", "trusted": True, "reset_within_ms": 9000,
                     "lease_ms": 30000}
    return told


def local_side(world: World, name: str) -> dict:
    """`lan` runs over the sample's bond, `ib` over an RDMA card, the others over one port."""
    local = copy.deepcopy(SAMPLES["paths"]["paths"][0]["local"])
    for link, leg, path in zip(local["links"][1:], local["bond"]["legs"], ("leg-a", "leg-b")):
        if world.state(world.members[0], world.members[1], path) == "blind":
            link["carrier"] = False
            leg.update(good=False, reason="no carrier")
    if name == "ib":
        local.update(bond=None, links=[], hca={"device": "mlx4_0", "port": 1, "up": True})
    elif name != "lan":
        link = local["links"][1 if name.endswith("-a") else 2]
        local.update(bond=None, links=[link], interface=link["name"], good=link["carrier"])
    return local


def path_history(world: World, now: datetime) -> dict:
    """As dashboards/webd/path_series.cpp writes it. A warned loss rises for 20 minutes."""
    me, *others = world.members
    noise = random.Random(1)

    def sample(name: str, age: int) -> dict:
        is_current = now - timedelta(seconds=age) >= world.since
        unheard = [one for one in others
                   if is_current and world.state(me, one, name) in ("silent", "blind")]
        down = [one for one in unheard if not world.is_gone(one)]
        lossy = [node for one in world.warnings if name in one["paths"] for node in one["peers"]]
        loss = max(0, 1200 - age + noise.randrange(200)) // 100 / 100 if lossy else 0
        if down:
            loss, lossy = 1, down
        is_heard = len(unheard) < len(others)
        return {"age_ms": age * 1000, "peers": len(others), "down": len(down),
                "rtt_us": 180 + noise.randrange(40) if is_heard else None,
                "rtt_peer": others[0] if is_heard else "",
                "loss": loss if is_heard or down else None, "loss_peer": lossy[0] if loss else ""}

    return {"interval_ms": 10_000, "length_ms": 3_600_000,
            "paths": [{"name": name, "samples": [sample(name, age) for age in range(3590, -1, -10)]}
                      for name in sorted(world.paths)]}


def paths(world: World) -> dict:
    template = SAMPLES["paths"]["paths"][0]
    all_paths = []
    for place, name in enumerate(world.paths):
        told = {**template, "name": name, "fate": FATES[name], "local": local_side(world, name)}
        told["peers"] = [{**template["peers"][0], "name": other, "rtt_us": 180 + 37 * place,
                          "state": world.state(world.members[0], other, name),
                          "loss": float(not world.is_gone(other) and world.state(
                              world.members[0], other, name) in ("silent", "blind")),
                          "detour": world.detours.get((other, name), "")}
                         for other in world.members[1:]]
        all_paths.append(told)
    return {"node": world.members[0], "paths": all_paths, "flapping": [], "lost_together": [],
            "warnings": world.warnings}


def forecast(world: World) -> dict:
    """The sample's second node lacks a trusted watchdog."""
    sample = SAMPLES["forecast"]
    like = {name: sample["forecast"][name == world.untrusted] for name in world.members}
    return {
        "forecast": [{**one, "node": name, "down": world.is_gone(name)}
                     for name, one in like.items()],
        "advice": [{**one, "nodes": [name for name in like if like[name]["node"] in one["nodes"]]}
                   for one in sample["advice"] if world.untrusted or one["seconds_before"]],
    }


def vms(world: World) -> dict:
    return {
        **forecast(world),
        "node": world.members[0], "ledger": True, "armed": world.armed,
        "vms": [{"name": vm.name, "uuid": "", "owner": vm.owner, "epoch": 1, "state": vm.state,
                 "why": vm.why, "storage": "", "wanted": "running", "home": None, "priority": 10,
                 "group": "", "nodes": [], "on_isolation": "auto", "restarts": 3,
                 "guest_name": vm.guest_name,
                 "fits": [name for name in world.members if not world.is_gone(name)],
                 "window_ms": 3_600_000, "memory_mib": vm.memory_mib, "vcpus": 2, "failures": []}
                for vm in world.vms],
        "rooms": [{"node": name, "role": "voter", "ready": not world.is_gone(name), "trouble": "",
                   "enforces": True, "memory_mib": 131072, "vcpus": 16,
                   "memory_free_mib": 120000 - 4096 * sum(vm.owner == name for vm in world.vms),
                   "stranded": world.stranded.get(name, [])} for name in world.members],
    }


def replies(world: World, now: datetime) -> dict[str, dict]:
    """What `inquest health` asks for. All findings began at `world.since`."""
    topics = ["leg:eth1", *(f"node:{name}" for name in world.members),
              *(f"path:{name}" for name in world.paths)]
    onsets = [{"topic": topic, "since": wall(world.since)} for topic in topics]
    return {"status": status(world, now), "paths": paths(world), "vms": vms(world),
            "findings": {"onsets": onsets, "mutes": world.mutes, "checked": world.checked}}


def leaf(claim: str) -> dict:
    return {"claim": claim, "instant": None, "age_ms": None, "rule": "", "because": []}


def explain(world: World, name: str, now: datetime) -> dict | None:
    for vm in world.vms:
        if vm.name == name:
            where = f"on {vm.owner}" if vm.owner else "nowhere: no node owns it"
            told = leaf(f"{name} is {vm.state} {where}")
            told["because"] = [leaf(vm.why)] if vm.why else [leaf("it should be running")]
            return {"vm": name, "state": vm.state, "observer": world.members[0], **told}
    if name not in world.members:
        return None
    told = copy.deepcopy(SAMPLES["explain"])
    verdict, reason = world.verdicts.get(name, ("alive", ""))
    if world.is_gone(name):
        told["rule"] = "a node is lost when a majority of all voters reports it silent"
        told["would_have_changed_it"] = ["a heartbeat on any path"]
        told["because"][0]["age_ms"] = 20_000
    others = [each for each in world.members if each != name]
    claim = f"{name} is {verdict}: {reason or 'heard on every path by all others'}."
    told.update(node=name, verdict=verdict, observer=world.members[0], claim=claim,
                instant=wall(now))
    told["because"] = told["because"][:1]
    for other in others[:6]:
        hears = "does not hear it" if world.is_gone(name) else "hears it"
        witness = {**leaf(f"{other} {hears}"), "age_ms": 180}
        witness["because"] = [leaf(f"{path}: {world.state(other, name, path)}")
                              for path in world.paths]
        told["because"].append(witness)
    return told


def event(moment: datetime, kind: str, peer_name: str, to: str, *, was: str = "", reason: str = "",
          path: str = "") -> dict:
    return {"time": wall(moment), "observer": "n1", "peer": peer_name, "event": kind, "from": was,
            "to": to, "reason": reason, "path": path, "facts": ""}


def incident(begin: datetime, lasts: timedelta | None, nodes: list[str], worst: str,
             headline: str) -> dict:
    return {"id": begin.strftime("%Y%m%d-%H%M%S"), "begin": wall(begin),
            "end": None if lasts is None else wall(begin + lasts), "nodes": nodes, "worst": worst,
            "headline": headline, "events": 17}
