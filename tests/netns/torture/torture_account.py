"""The judge `account`, for `inquest report` and the incidents: all nodes tell what has happened."""

from __future__ import annotations

import re

from torture_bounds import MAY_LAG, STALL_MAX
from torture_facts import Facts, seconds_in, switch_of
from torture_history import NO_STORAGE, Account, Incident, Kind, Outage
from torture_report import Report

FAULTS_OF_CAUSES = {
    "crash": (Kind.GUESTS_KILLED,),
    "health": (Kind.GUEST_HUNG,),
    "storage": (*NO_STORAGE, Kind.NO_CEPH),
    "network": (Kind.NO_UPLINK,),
}
#: "the switch of lan-a", or "lan-b at port eth1 of n1".
NETWORK_PART = r"the switch of (lan-\w)|(lan-\w) at (?:ports? [^;]*? of )?(n\d+)"
SWITCH_OUTAGE = r"the switch of (lan-\w) \S+ was down for (\d[\w.]*)"


def judge_accounts(facts: Facts, accounts: list[Account], report: Report) -> None:
    # The periods differ by the time that it took to ask.
    begin = max(account.begin for account in accounts)
    end = min(account.end for account in accounts)

    def ended(account: Account) -> set[Incident]:
        return {one for one in account.incidents if one.end and begin <= one.end <= end}

    for account in accounts:
        for guest in facts.gaps:
            judge_downtime(facts, account, guest, report)
            judge_completeness(facts, account, guest, report)
        for incident in account.incidents:
            judge_incident(facts, account, incident, report)
    first, *others = accounts
    for other in others:
        unshared = sorted(one.headline for one in ended(first) ^ ended(other))
        objection = f"{first.node} and {other.node} differed at {end:.0f} s in {unshared}"
        report.check("incidents: two nodes agree", not unshared, objection)


def judge_downtime(facts: Facts, account: Account, guest: str, report: Report) -> None:
    period = account.begin, account.end
    said, most = account.down.get(guest, 0.0), facts.most(guest, *period)
    is_lower_bound = account.has_unmeasured and facts.lacked_quorum(*period)
    least = 0.0 if is_lower_bound else facts.least(guest, *period)
    report.check(
        "report: a VM's downtime",
        least <= said <= most,
        f"`report` on {account.node} had {guest} down for {said:.0f} s between "
        f"{account.begin:.0f} and {account.end:.0f} s; it was {least:.0f} to {most:.0f} s",
    )


def judge_completeness(facts: Facts, account: Account, guest: str, report: Report) -> None:
    """An outage that begins during planned work may count as planned, and so as no incident."""
    told = [one for each in account.incidents for one in each.outages if one.guest == guest]
    for span in facts.surely_down[guest]:
        period = span.begin - MAY_LAG, span.end
        host = facts.truth.history.look_at(guest, period[0]).host
        is_planned = facts.had(guest, *period, Kind.MOVE, Kind.REVERT)
        is_planned |= facts.had(host, *period, Kind.MAINTENANCE)
        is_planned &= not facts.had(host, *period, Kind.OFF)
        if account.begin <= span.begin and span.end <= account.end and not is_planned:
            report.check(
                "incidents: an outage is told",
                any(span.meets(one.begin, end_of(one, account.end)) for one in told),
                f"no incident on {account.node} had the outage of {guest} at {span.begin:.0f} s",
            )


def end_of(outage: Outage, now: float) -> float:
    return now if outage.length is None else outage.begin + outage.length


def judge_incident(facts: Facts, account: Account, incident: Incident, report: Report) -> None:
    if incident.begin < 0:
        return
    who = f"the incident '{incident.headline}' on {account.node}"
    period = incident.begin - MAY_LAG, incident.end or account.end
    hosts: set[str] = set()
    for outage in incident.outages:
        judge_outage(facts, "incidents", who, outage, account.end, report)
        hosts |= hosts_around(facts, outage, account.end)
    if not incident.outages and period[1] - incident.begin < STALL_MAX:
        return
    sort, history = "incidents: the part that failed", facts.truth.history
    for node in incident.nodes:
        has_failed = facts.has_failed(node, *period) or facts.had(node, *period, Kind.CARD_STUCK)
        report.check(sort, has_failed or node in hosts, f"{who} names the sound {node}")
    for switched, path, node in re.findall(NETWORK_PART, incident.headline):
        is_true = facts.was_path_down(switched or path, node, *period)
        report.check(sort, is_true, f"{who} names a sound part of {switched or path}")
    for path, length in re.findall(SWITCH_OUTAGE, incident.headline):
        faults = facts.truth.between([switch_of(path)], *period)
        lasted = sum(min(fault.end, account.end) - fault.begin for fault in faults)
        is_true = not faults or seconds_in(length) <= lasted + MAY_LAG
        report.check("incidents: a switch's outage", is_true, f"{who}; it was {lasted:.0f} s")
    if "all nodes lost power" in incident.headline:
        is_true = all(facts.had(node, *period, Kind.OFF) for node in history.nodes)
        report.check(sort, is_true, f"{who} names a node that had power")


def judge_outage(
    facts: Facts, surface: str, who: str, outage: Outage, now: float, report: Report
) -> None:
    guest, begin, end = outage.guest, outage.begin, end_of(outage, now)
    if begin < 0:
        return
    said = f"{who} had {guest} down from {begin:.0f} to {end:.0f} s"
    gaps = [f"{gap.begin:.0f} to {gap.end:.0f} s" for gap in facts.gaps[guest] if gap.begin <= end]
    is_true = matches_disk(facts, outage, now)
    report.check(f"{surface}: a downtime", is_true, f"{said}; its last gaps were {gaps[-2:]}")
    if (has_it := has_cause(facts, outage, now)) is not None:
        report.check(f"{surface}: its cause", has_it, f"{said} for the cause {outage.cause}")


def matches_disk(facts: Facts, outage: Outage, now: float) -> bool:
    guest, begin, end = outage.guest, outage.begin, end_of(outage, now)
    if outage.length is None:
        return facts.may_seem_down(guest, now - MAY_LAG, now)
    possible = [span for span in facts.maybe_down[guest] if span.meets(begin, end)]
    if outage.is_exact:
        possible = [span for span in possible if span.begin <= begin and end <= span.end]
    sure = [span for span in facts.surely_down[guest] if span.meets(begin, end)]
    return bool(possible) and all(begin <= span.begin and span.end <= end for span in sure)


def hosts_around(facts: Facts, outage: Outage, now: float) -> set[str]:
    period = outage.begin - MAY_LAG, end_of(outage, now)
    looks = facts.truth.history.looks_between(outage.guest, *period)
    return {node for look in looks for node in look.copies}


def has_cause(facts: Facts, outage: Outage, now: float) -> bool | None:
    """None: the torture cannot tell."""
    period, hosts = (outage.begin - MAY_LAG, end_of(outage, now)), hosts_around(facts, outage, now)
    if outage.cause in ("node", "quorum"):
        return facts.lacked_quorum(*period) or any(facts.has_failed(n, *period) for n in hosts)
    kinds = FAULTS_OF_CAUSES.get(outage.cause)
    if not kinds or (outage.cause == "storage" and outage.guest in facts.truth.history.on_ceph):
        return None
    return any(facts.had(one, *period, *kinds) for one in (outage.guest, *hosts))
