"""The judges of `./dev torture`.

Pure: a history goes in, and a report comes out. Causes, reasons and bounds are those of the
simulator's judges (tests/sim/README.md), as far as the torture's faults can bring them about.
"""

from __future__ import annotations

import itertools

from torture_account import judge_accounts
from torture_bounds import PRECISION
from torture_circumstances import Circumstances
from torture_facts import Facts
from torture_harm import judge_boots, judge_cut, judge_power_loss
from torture_health import judge_health
from torture_helps import judge_migrations, judge_power_ons
from torture_history import By, Gap, History, Kind
from torture_messages import judge_message
from torture_report import Report
from torture_runs import judge_detour, judge_gap, judge_lost_uplinks
from torture_truth import is_alert_due, judge_alert, judge_claim, judge_findings, last_gap
from torture_wishes import judge_wishes


def judge(history: History, since: float = 0.0) -> Report:
    """Leaves out the outages and the answers that had ended before `since`."""
    report, truth = Report(), Circumstances(history)
    gaps = {guest: history.gaps(guest) for guest in history.looks}
    for outage in itertools.chain(*gaps.values()):
        if outage.end < since:
            continue
        judge_gap(truth, outage, report)
        judge_detour(truth, outage, report)
        judge_boots(truth, outage, report)
        judge_wishes(truth, outage, report)
    for guest in history.looks:
        judge_migrations(truth, guest, report)
        judge_lost_uplinks(truth, guest, since, report)
    judge_power_ons(truth, report)
    for loss in history.power_losses:
        if loss.by is not By.TORTURE:
            judge_power_loss(truth, loss, report)
    for fault in history.faults:
        if fault.kind is Kind.BLOCKLISTED:
            judge_cut(truth, fault, report)
    alerts_due: set[tuple[str, Gap]] = set()
    for answer in (one for one in history.answers if one.time >= since):
        for claim in answer.claims:
            gap = last_gap(gaps[claim.guest], answer.time + PRECISION)
            judge_claim(truth, answer, claim, gaps[claim.guest], report)
            judge_findings(truth, answer, claim, report)
            # The alert ends when QEMU runs, before the first tick; judge_claim judges that claim.
            if gap and claim.state != "running" and is_alert_due(truth, answer, gap):
                alerts_due.add((answer.node, gap))
                judge_alert(answer, claim, gap, report)
    report.alerts_due = len(alerts_due)
    judge_statements(Facts(truth, gaps), since, report)
    return report


def judge_statements(facts: Facts, since: float, report: Report) -> None:
    history = facts.truth.history
    seen_until = min(looks[-1].time if looks else 0.0 for looks in history.looks.values())
    for answer in (one for one in history.answers if since <= one.time <= seen_until):
        judge_health(facts, answer, report)
    for accounts in (one for one in history.accounts if one and one[0].end >= since):
        judge_accounts(facts, accounts, report)
    for message in (one for one in history.messages if one.time >= since):
        judge_message(facts, message, report)
