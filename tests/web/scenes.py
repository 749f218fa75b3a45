"""What the mock daemon can tell: each scene is a world at an instant."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime, timedelta

from world import Vm, World, condemnation, event, incident, wall

PATHS = ["lan", "leg-a", "leg-b", "ib"]
PEERS = ("n2", "n3", "n4")
LEGS = ("leg-a", "leg-b")


def guests() -> list[Vm]:
    """Fifteen on each node, named as in Proxmox VE."""
    kinds = "web db mail dns ldap git build wiki proxy files erp vpn cache backup monitor".split()
    return [Vm(str(101 + i), f"n{i % 4 + 1}", guest_name=f"{kinds[i // 4]}{i % 4 + 1}")
            for i in range(60)]


def rack(now: datetime) -> World:
    return World(["n1", *PEERS], list(PATHS), vms=guests(), since=now - timedelta(days=9))


def last_night(now: datetime) -> datetime:
    return now - timedelta(hours=9, minutes=14)


def switch_rebooted(world: World, begin: datetime) -> None:
    """A switch that was away for three minutes, and what was told of it."""
    lasts = timedelta(seconds=187)
    world.incidents.append(incident(begin, lasts, [], "degraded",
                                    "leg-a (sw-a) was down for 3m07s"))
    for name in PEERS:
        world.events += [
            event(begin, "path", name, "late", was="fresh", path="leg-a"),
            event(begin + timedelta(seconds=0.3), "path", name, "silent", was="late", path="leg-a"),
            event(begin + timedelta(seconds=0.4), "verdict", name, "degraded", was="alive",
                  reason="leg-a is down (sw-a)"),
            event(begin + lasts - timedelta(seconds=4), "path", name, "fresh", was="silent",
                  path="leg-a"),
            event(begin + lasts, "verdict", name, "alive", was="degraded")]
    world.events.sort(key=lambda one: one["time"])


def healthy(now: datetime) -> World:
    world = rack(now)
    world.incidents.append(incident(now - timedelta(days=5), timedelta(seconds=42), ["n3"], "lost",
                                    "n3 was lost for 42s, and is well again"))
    start = now - timedelta(days=5)
    world.events += [event(start, "path", "n3", "silent", path=path) for path in PATHS]
    world.events.append(event(start, "verdict", "n3", "lost", was="suspect",
                              reason="2 of 3 voters report it silent"))
    return world


def night(now: datetime) -> World:
    """All is well again, and last night a switch was away."""
    world = rack(now)
    world.vms[0].guest_name = "customer-portal-staging.example.org"
    world.vms.append(Vm("old-wiki", None, "stopped", "a person stopped it"))
    switch_rebooted(world, last_night(now))
    return world


def leg_dead(now: datetime) -> World:
    world = rack(now)
    begin = now - timedelta(minutes=12)
    for other in ("n1", "n2", "n4"):
        world.states[other, "n3", "leg-b"] = "silent"
        world.states["n3", other, "leg-b"] = "blind"
    fault = "n3 is disconnected on leg-b"
    world.verdicts["n3"] = ("degraded", fault)
    world.since = begin
    world.faults.append(("leg-b", "n3", fault))
    switch_rebooted(world, last_night(now))
    world.incidents.insert(0, incident(begin, None, ["n3"], "degraded",
                                       f"n3 is degraded: {fault}"))
    world.events += [event(begin, "path", "n3", "silent", was="late", path="leg-b"),
                     event(begin, "verdict", "n3", "degraded", was="alive", reason=fault)]
    return world


def muted(now: datetime) -> World:
    """A new cable is on order, and n1 has no time service."""
    world = leg_dead(now)
    world.mutes = [{"code": "path-down", "subject": "leg-b", "person": "alice",
                    "until": wall(now + timedelta(days=7))}]
    world.checked = [{"code": "clock-unsynchronized", "subject": "n1", "node": "n1",
                      "what": "n1 has an unsynchronized clock", "remedy": "Install chrony."}]
    return world


def switch_off(now: datetime) -> World:
    world = rack(now)
    begin = now - timedelta(seconds=95)
    fault = "leg-a is down (sw-a)"
    for one in world.members:
        for other in world.members:
            world.states[one, other, "leg-a"] = "silent"
    world.verdicts = {name: ("degraded", fault) for name in PEERS}
    world.since = begin
    world.faults.append(("leg-a", "", fault))
    world.incidents.append(incident(begin, None, world.members, "degraded",
                                    f"n2, n3 and n4 are degraded: {fault}"))
    world.events += [event(begin, "path", name, "silent", was="late", path="leg-a")
                     for name in PEERS]
    return world


def detour(now: datetime) -> World:
    """The InfiniBand switch is dead, and Ethernet stands in."""
    world = rack(now)
    world.since = now - timedelta(minutes=3)
    fault = "ib is down (sw-ib)"
    world.states = {(one, other, "ib"): "silent" for one in world.members
                    for other in world.members}
    world.verdicts = {name: ("degraded", fault) for name in PEERS}
    world.faults.append(("ib", "", fault))
    world.detours = {(name, "ib"): "lan" for name in PEERS}
    world.events += [event(world.since, "detour", name, "lan", was="none", path="ib",
                           reason="ib has failed") for name in PEERS]
    return world


def own_leg(now: datetime) -> World:
    """The cable of n1's standby leg is pulled."""
    world = rack(now)
    for other in PEERS:
        world.states["n1", other, "leg-b"] = "blind"
        world.states[other, "n1", "leg-b"] = "silent"
    world.since = now - timedelta(minutes=7)
    world.faults.append(("leg-b", "n1", "n1 is disconnected on leg-b"))
    return world


def worsening(now: datetime) -> World:
    """Every path works, but n3 has a bad cable, and a port of n1 has slowed down."""
    world = rack(now)
    world.warnings = [
        {"cause": "loss", "paths": ["leg-a"], "peers": ["n3"], "port": "",
         "what": "leg-a loses 12.0 % of the heartbeats from n3",
         "remedy": "check the cable and switch port of n3"},
        {"cause": "speed", "paths": ["lan", "leg-b"], "peers": [], "port": "eth1",
         "what": "eth1 runs at 100 Mb/s, down from 1 Gb/s",
         "remedy": "check its cable and switch port; if the speed is intended, restart inquestd"}]
    world.events += [event(now - timedelta(minutes=14), "path-health", "n1", "warning", was="none",
                           reason=one["what"], path=",".join(one["paths"]))
                     for one in world.warnings]
    return world


def death(now: datetime, begin: datetime) -> World:
    """n3 loses its power at `begin`, is switched off, and boots 70 s later."""
    world = rack(now)
    past = (now - begin).total_seconds()
    reason = "2 of 3 voters report it silent"
    script: list[tuple[float, dict]] = []

    def then(after: float, *what: object, **more: object) -> None:
        moment = begin + timedelta(seconds=after)
        script.append((after, event(moment, *what, **more)))  # type: ignore

    for path in PATHS:
        then(0.4, "path", "n3", "silent", was="late", path=path)
    then(0.5, "verdict", "n3", "lost", was="suspect", reason=reason)
    then(3, "agreed", "n1", "accepted",
         reason="condemned n3, incarnation 1: silent on every path for 3s, n1 and n2 testify")
    then(3.1, "agreed", "n1", "accepted", reason="attempt 1 to switch n3 off begins: bmc-n3 by n1")
    then(9, "agreed", "n1", "accepted", reason="bmc-n3 has switched n3 off, confirmed by n1")
    then(9.1, "verdict", "n3", "fenced", was="lost", reason=reason)
    then(9.2, "agreed", "n1", "accepted", reason="103 belongs to n1, epoch 2")
    then(9.3, "agreed", "n1", "accepted", reason="107 belongs to n2, epoch 2")
    then(70, "member", "n3", "2.1", was="1.1", reason="new incarnation: it has booted")
    for path in PATHS:
        then(70.2, "path", "n3", "fresh", was="silent", path=path)
    then(70.5, "agreed", "n3", "accepted",
         reason="n3 began incarnation 2, which proves that the condemned one has ended")
    then(70.6, "agreed", "n3", "accepted",
         reason="n3 resets itself within 9s of its last lease (hardware watchdog)")
    then(71, "verdict", "n3", "alive", was="fenced")
    world.events += [told for after, told in script if after <= past]

    if past < 0.5:
        return world
    world.since = begin
    if past < 71:
        by = "bmc-n3 (run by n1)"
        world.verdicts["n3"] = ("fenced" if past >= 9 else "lost", reason)
        if past >= 9:
            world.condemned["n3"] = condemnation(begin, receipt="power_off", by=by)
        elif past >= 3:
            world.condemned["n3"] = condemnation(begin, fencing="bmc-n3 is being run by n1")
        world.incidents.append(incident(begin, None, ["n3"], "lost", "n3 is lost"))
    else:
        world.incidents.append(incident(begin, timedelta(seconds=71), ["n3"], "lost",
                                        "n3 was lost for 71s, and is well again"))
    fail_over(world, past)
    if past >= 71:
        world.incidents[-1].update(
            downtime=[{"vm": "103", "cause": "node", "down_ms": 10_000, "exact": True}],
            headline="103 was down for 10s; " + world.incidents[-1]["headline"])
        world.incidents.append(incident(begin - timedelta(minutes=2), timedelta(seconds=20), ["n3"],
                                        "degraded", "n3's cable on leg-b was down for 20s"))
    return world


def fail_over(world: World, past: float) -> None:
    moves = world.incidents[-1]["reassigned"] = []
    for i, vm in enumerate([vm for vm in world.vms if vm.owner == "n3"]):
        if past >= 9:
            vm.owner = ("n1", "n2", "n4")[i % 3]
            vm.state = "running" if past >= 10 + i / 2 else "starting"
            moves.append({"vm": vm.name, "from": "n3", "to": vm.owner})
        else:
            vm.state, vm.why = "unknown", "n3 is lost: it starts elsewhere once n3 is fenced"


def unproven(now: datetime) -> World:
    """Neither a device nor a watchdog can prove that n3 is off."""
    world = death(now, now - timedelta(seconds=5))
    world.untrusted = "n3"
    world.condemned["n3"]["fencing"] = "bmc-n3 failed (run by n1): Connection timed out"
    return world


def eight(now: datetime) -> World:
    """One node has lost its InfiniBand port, one its fence device, and one its trusted watchdog."""
    members = [f"rack2-kvm{number}" for number in range(1, 9)]
    world = World(members, list(PATHS), since=now - timedelta(minutes=50))
    world.vms = [Vm(f"vm{number}", members[number % 8]) for number in range(1, 20)]
    world.fenceable["rack2-kvm5"] = "unfenceable"
    world.untrusted = "rack2-kvm2"
    for other in members[:-1]:
        world.states[other, "rack2-kvm8", "ib"] = "silent"
        world.states["rack2-kvm8", other, "ib"] = "blind"
    fault = "rack2-kvm8's ib: its port is down"
    world.verdicts["rack2-kvm8"] = ("degraded", fault)
    world.faults.append(("ib", "rack2-kvm8", fault))
    return world


def many(now: datetime) -> World:
    members = [f"n{number}" for number in range(1, 33)]
    begin = now - timedelta(seconds=5)
    world = World(members, ["lan-a", "lan-b", "ib"], since=begin)
    world.vms = [Vm(f"vm{number:02}", members[number % 32]) for number in range(1, 49)]
    for other in members:
        world.states[other, "n7", "lan-b"] = "silent"
        world.states["n7", other, "lan-b"] = "silent"
        world.states[other, "n26", "ib"] = "late"
    world.states["n12", "n20", "lan-a"] = world.states["n12", "n20", "lan-b"] = "silent"
    world.states["n12", "n20", "ib"] = "silent"
    world.verdicts = {
        "n7": ("degraded", "n7 is disconnected on lan-b"),
        "n20": ("partitioned", "cut n20->n12 on lan-a, lan-b and ib"),
        "n26": ("degraded", "beats are late on ib at all others"),
        "n29": ("lost", "4 of 5 voters report it silent")}
    world.condemned["n29"] = condemnation(now, fencing="bmc-n29 is being run by n1")
    for vm in world.vms:
        if vm.owner == "n29":
            vm.state, vm.why = "unknown", "n29 is lost"
    world.faults = [(path, name, world.verdicts[name][1])
                    for path, name in (("lan-b", "n7"), ("lan-a", "n20"), ("ib", "n26"))]
    world.incidents.append(incident(begin, None, ["n29"], "lost", "n29 is lost"))
    world.events += [event(begin, "path", "n29", "silent", path=path) for path in world.paths]
    world.events.append(event(begin, "verdict", "n29", "lost", reason=world.verdicts["n29"][1]))
    switch_rebooted(world, last_night(now))
    return world


def observing(now: datetime) -> World:
    world = rack(now)
    world.armed, world.vms = False, []
    return world


def no_quorum(now: datetime) -> World:
    world = rack(now)
    reason = "no quorum here, last beat 9s ago"
    world.verdicts = {name: ("suspect", reason) for name in PEERS}
    for vm in world.vms:
        vm.state = "running" if vm.owner == "n1" else "unknown"
    world.isolated, world.lease_ms = True, 11_400
    world.since = now - timedelta(seconds=19)
    world.incidents.append(incident(world.since, None, world.members, "isolated",
                                    "n1 is isolated"))
    return world


def half(now: datetime) -> World:
    """Two of four voters are off. The other two have no quorum, and renew each other's lease."""
    world = no_quorum(now)
    del world.verdicts["n2"]
    for vm in world.vms:
        vm.state = "unknown" if world.is_gone(vm.owner or "") else "running"
    world.isolated, world.lease_ms, world.all_vote = False, 29_600, True
    return world


def markup(now: datetime) -> World:
    """A daemon whose words look like HTML."""
    world = rack(now)
    planted = "<b id=planted>sw-a</b> <img src=x onerror=alert(1)>"
    world.faults += [(planted, "", planted), ("lan", "", planted)]
    world.vms.append(Vm(planted, "n2", "paused", planted, memory_mib=16))
    world.checked = [{"code": "clock-unsynchronized", "subject": "n1", "node": "n1",
                      "what": "n1 has an unsynchronized clock",
                      "remedy": r"Run `inquest vm stop 'a`b'\''s  c'`, or `inquest explain VM`."}]
    world.verdicts["n2"] = ("degraded", planted)
    world.events.append(event(now, "verdict", planted, "lost", reason=planted))
    return world


def after(seconds: float) -> Callable[[datetime], World]:
    return lambda now: death(now, now - timedelta(seconds=seconds))


# `silent` is healthy, and nothing comes on the live stream. In `stopped` only the list comes.
SCENES: dict[str, Callable[[datetime], World]] = {
    "healthy": healthy, "night": night, "leg-dead": leg_dead, "switch-off": switch_off,
    "lost": after(5), "fenced": after(20), "back": after(300), "eight": eight, "many": many,
    "observing": observing, "no-quorum": no_quorum, "silent": healthy,
    "markup": markup, "own-leg": own_leg, "worsening": worsening,
    "muted": muted, "stopped": healthy, "starting": after(13), "unproven": unproven,
    "logged-out": healthy, "detour": detour, "half": half,
}
