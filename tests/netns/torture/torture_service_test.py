"""Shows the torture's judges passing and failing where a host lives and a service is down."""

from __future__ import annotations

import math
import unittest
from dataclasses import replace

from torture_history import By, Claim, Fault, History, Kind, PowerLoss
from torture_judges import judge
from torture_report import Downtime, Reason
from torture_samples import answered, broken, failover, history_of, power_cut, with_faults

NODES = ("n1", "n2", "n3")
HELPS = "acts-where-it-helps"


def on_share(history: History) -> History:
    history.looks["vm1"] = [replace(look, uses_share=True) for look in history.looks["vm1"]]
    return history


def with_qemu(history: History, begin: int, end: int) -> History:
    """The QEMU of vm1 stays on n1 in this time, although it does not tick."""
    looks = history.looks["vm1"]
    looks[begin:end] = [replace(look, host="n1", copies=("n1",)) for look in looks[begin:end]]
    return history


def restarted(took: int, *faults: Fault) -> History:
    """vm1 stops ticking on n1 at 100 s. Its QEMU ends 2 s before its next boot."""
    return with_faults(on_share(with_qemu(failover(took), 100, 98 + took)), *faults)


def stalled(seconds: int, *faults: Fault) -> History:
    """vm1 stops ticking on n1 at 100 s, and the same boot goes on there."""
    history = history_of(("n1", 0, math.inf))
    history.looks["vm1"] = [
        replace(look, count=look.count - 10 * min(max(int(look.time) - 100, 0), seconds))
        for look in history.looks["vm1"]
    ]
    return with_faults(on_share(history), *faults)


def migrated(*moves: tuple[int, str]) -> History:
    """One boot of vm1 begins on n1, and reaches each node at that second."""
    history = history_of(("n1", 0, math.inf))
    looks = history.looks["vm1"]
    for time, node in moves:
        looks[time:] = [replace(look, host=node, copies=(node,)) for look in looks[time:]]
    return history


def everywhere(kind: Kind, begin: float, end: float) -> list[Fault]:
    return [Fault(kind, node, begin, end) for node in NODES]


def fenced(history: History, *losses: tuple[float, str]) -> History:
    return replace(history, power_losses=[PowerLoss(at, node, By.FENCE) for at, node in losses])


FAILS = Fault(Kind.STORAGE_FAILS, "n1", 100, 400)
HANGS = Fault(Kind.STORAGE_HANGS, "n1", 100, 400)
HUNG = Fault(Kind.GUEST_HUNG, "vm1", 100, 400)
STOPPED = Fault(Kind.QEMU_STOPPED, "vm1", 100, 200)
NO_UPLINK = Fault(Kind.NO_UPLINK, "n1", 100, 400)


class Storage(unittest.TestCase):
    def test_errors_are_a_reason_only_after_the_timeout(self):
        self.assertEqual(judge(restarted(25, FAILS)).boots, {Reason.STORAGE_FAILED: 1})
        self.assertEqual(broken(restarted(25, FAILS)), [])
        self.assertEqual(broken(restarted(12, FAILS)), ["no-harm"])
        self.assertEqual(broken(restarted(25, replace(FAILS, end=115))), ["no-harm"])

    def test_a_fault_of_all_nodes_is_no_reason(self):
        errors = everywhere(Kind.STORAGE_FAILS, 100, 130)
        self.assertEqual(broken(restarted(35, *errors)), ["no-harm"])
        hangs = everywhere(Kind.STORAGE_HANGS, 100, 130)
        self.assertEqual(broken(fenced(restarted(35, *hangs), (129, "n1"))), ["no-harm"])

    def test_the_other_node_must_have_read_throughout(self):
        others = everywhere(Kind.STORAGE_HANGS, 100, 115)[1:]
        self.assertEqual(broken(restarted(25, FAILS, *others)), ["no-harm"])
        self.assertEqual(broken(restarted(40, FAILS, *others)), [])

    def test_a_guest_with_another_disk_has_no_reason(self):
        self.assertEqual(broken(with_faults(failover(10), replace(FAILS, begin=70))), ["no-harm"])

    def test_errors_must_end_in_a_recovery(self):
        self.assertEqual(broken(restarted(45, FAILS)), ["runs"])
        self.assertEqual(broken(stalled(300, FAILS)), ["runs"])

    def test_a_fault_of_all_nodes_is_a_cause_while_it_lasts(self):
        hangs = everywhere(Kind.STORAGE_HANGS, 100, 200)
        report = judge(stalled(105, *hangs))
        self.assertEqual((report.violations, report.downtime[Downtime.NO_BETTER_NODE]), ([], 100))
        self.assertEqual(broken(stalled(120, *hangs)), ["runs"])

    def test_only_a_long_hang_is_a_reason_to_fence(self):
        history = fenced(restarted(30, HANGS), (125, "n1"))
        self.assertEqual(judge(history).hosts_ended, {Reason.STORAGE_HUNG: 1})
        self.assertEqual(broken(history), [])
        self.assertEqual(broken(fenced(restarted(20, HANGS), (115, "n1"))), ["no-harm"])
        self.assertEqual(broken(fenced(restarted(30, FAILS), (125, "n1"))), ["no-harm"])
        self.assertEqual(broken(restarted(30, HANGS)), ["no-harm"], "its writes have not ended")

    def test_a_host_without_a_hung_guest_is_not_fenced(self):
        idle = with_faults(on_share(migrated()), replace(HANGS, subject="n3"))
        self.assertEqual(broken(fenced(idle, (125, "n3"))), ["no-harm"])

    def test_a_healthy_guest_leaves_live_before_the_fence(self):
        def with_neighbour(neighbour: History) -> History:
            history = fenced(restarted(35, HANGS), (130, "n1"))
            history.looks["vm2"] = neighbour.looks["vm1"]
            return history

        live = judge(with_neighbour(migrated((125, "n3"))))
        self.assertEqual((live.violations, live.migrations), ([], {Reason.STORAGE_HUNG: 1}))
        booted = history_of(("n1", 0, 130), ("n3", 135, math.inf))
        self.assertEqual(broken(with_neighbour(booted)), ["no-harm"])
        self.assertEqual(broken(with_neighbour(migrated((110, "n3")))), [HELPS])

    def test_a_hang_must_end_in_a_fence_unless_the_manual_forbids_it(self):
        history = stalled(300, HANGS)
        self.assertEqual(broken(history), ["runs"])
        vote_needed = with_faults(history, Fault(Kind.UNHEARD, "n3", 90, 400))
        self.assertEqual(broken(vote_needed), [])
        self.assertEqual(judge(vote_needed).downtime[Downtime.LIMIT], 300)
        rebooted = replace(history, power_losses=[PowerLoss(10, "n1", By.TORTURE)])
        self.assertEqual(broken(replace(rebooted, boots=[(20, "n1")])), [])

    def test_the_limit_on_fencing_is_a_cause_only_within_its_window(self):
        def hung_until(end: int) -> History:
            silent = Fault(Kind.UNHEARD, "n3", 0, 20)
            history = fenced(stalled(end - 100, replace(HANGS, end=end), silent), (15, "n3"))
            return replace(history, boots=[(25, "n3")])

        self.assertEqual(broken(hung_until(300)), [])
        self.assertEqual(broken(hung_until(400)), ["runs"])

    def test_a_neighbour_that_cannot_leave_keeps_the_host(self):
        history = stalled(300, HANGS)
        history.looks["vm2"] = migrated().looks["vm1"]
        self.assertEqual(broken(history), ["runs"])
        switch = Fault(Kind.SWITCH_DEAD, "sw-a", 100, 400)
        self.assertEqual(broken(with_faults(history, switch)), [])


class Uplink(unittest.TestCase):
    def test_it_is_never_a_reason_for_a_boot(self):
        lost = replace(NO_UPLINK, begin=90)
        self.assertEqual(broken(with_faults(failover(5), lost)), ["no-harm"])

    def test_a_migration_needs_a_lost_uplink_and_a_better_target(self):
        def moved_at(time: int, *faults: Fault) -> list[str]:
            return broken(with_faults(migrated((time, "n2")), *faults))

        self.assertEqual(moved_at(108, NO_UPLINK), [])
        self.assertEqual(moved_at(108), [HELPS])
        self.assertEqual(moved_at(101, NO_UPLINK), [HELPS])
        self.assertEqual(moved_at(108, replace(NO_UPLINK, end=102)), [HELPS])
        self.assertEqual(moved_at(108, *everywhere(Kind.NO_UPLINK, 100, 400)), [HELPS])
        self.assertEqual(moved_at(122, *everywhere(Kind.NO_UPLINK, 100, 120)), [HELPS])

    def test_a_request_is_a_reason_only_for_its_own_target(self):
        history = migrated((105, "n2"))
        self.assertEqual(broken(with_faults(history, Fault(Kind.MOVE, "vm1", 100, 110, "n2"))), [])
        other = Fault(Kind.MOVE, "vm1", 100, 110, "n3")
        self.assertEqual(broken(with_faults(history, other)), [HELPS])

    def test_the_guest_must_leave_if_it_can(self):
        history = with_faults(migrated(), NO_UPLINK)
        self.assertEqual(broken(history), [HELPS])
        self.assertEqual(broken(with_faults(migrated(), replace(NO_UPLINK, end=125))), [])
        self.assertEqual(broken(with_faults(migrated(), *everywhere(Kind.NO_UPLINK, 100, 400))), [])
        closed = everywhere(Kind.MAINTENANCE, 90, 400)[1:]
        self.assertEqual(broken(with_faults(history, *closed)), [])

    def test_the_fourth_move_within_an_hour_is_one_too_many(self):
        hosts = ("n1", "n2", "n1", "n2")
        faults = [Fault(Kind.NO_UPLINK, n, 100 * i, 100 * i + 80) for i, n in enumerate(hosts, 1)]
        moves = [(108, "n2"), (208, "n1"), (308, "n2"), (408, "n1")]
        self.assertEqual(broken(with_faults(migrated(*moves[:2]), *faults[:3])), [HELPS])
        self.assertEqual(broken(with_faults(migrated(*moves[:3]), *faults)), [])
        self.assertEqual(broken(with_faults(migrated(*moves), *faults)), [HELPS])


class Guest(unittest.TestCase):
    def test_a_hang_is_a_reason_only_after_the_health_timeout(self):
        self.assertEqual(judge(restarted(22, HUNG)).boots, {Reason.UNHEALTHY: 1})
        self.assertEqual(broken(restarted(22, HUNG)), [])
        self.assertEqual(broken(restarted(12, HUNG)), ["no-harm"])
        self.assertEqual(broken(restarted(22, replace(HUNG, end=108))), ["no-harm"])

    def test_a_check_counts_for_nothing_without_the_uplink_or_the_disk(self):
        for kind in (Kind.NO_UPLINK, Kind.STORAGE_HANGS):
            history = restarted(22, HUNG, *everywhere(kind, 102, 130))
            self.assertEqual(broken(history), ["no-harm"], kind)

    def test_a_hung_guest_must_be_restarted_if_it_has_passed_on_that_node(self):
        self.assertEqual(broken(restarted(50, HUNG)), ["runs"])
        history = stalled(300, HUNG, Fault(Kind.MOVE, "vm1", 90, 400, "n1"))
        self.assertEqual(broken(history), ["runs"])
        looks = history.looks["vm1"]
        looks[:99] = [replace(look, host="n2", copies=("n2",)) for look in looks[:99]]
        self.assertEqual(broken(history), [])

    def test_a_qemu_that_stands_still_is_a_cause_and_no_reason(self):
        report = judge(stalled(100, STOPPED))
        self.assertEqual((report.violations, report.downtime[Downtime.PERSONS_TURN]), ([], 100))
        self.assertEqual(broken(stalled(120, STOPPED)), ["runs"])
        self.assertEqual(broken(restarted(40, STOPPED)), ["no-harm"])

    def test_it_is_no_cause_on_a_lost_host(self):
        lost = Fault(Kind.UNHEARD, "n1", 105, 200)
        self.assertEqual(broken(stalled(100, STOPPED, lost)), ["runs"])


class Truth(unittest.TestCase):
    def test_a_qemu_that_stands_still_is_not_running_for_long(self):
        history, running = stalled(100, STOPPED), Claim("vm1", "running", "n1")
        self.assertEqual(broken(answered(history, 120, running)), [])
        self.assertEqual(broken(answered(history, 130, running)), ["truth"])
        for target, expected in (("n2", []), ("n1", ["truth"])):
            moving = with_faults(history, Fault(Kind.MOVE, "vm1", 95, 200, target))
            self.assertEqual(broken(answered(moving, 130, running)), expected)

    def test_a_guest_that_errors_have_paused_is_not_running_in_between(self):
        history = stalled(100, *everywhere(Kind.STORAGE_FAILS, 100, 200))
        running = Claim("vm1", "running", "n1")
        self.assertEqual(broken(answered(history, 130, running)), [])
        paused = answered(history, 120, replace(running, state="paused"))
        self.assertEqual(broken(answered(paused, 130, running)), ["truth"])

    def test_the_alert_counts_from_the_last_report_of_a_running_qemu(self):
        history = stalled(400, replace(STOPPED, end=500))
        unknown = Claim("vm1", "unknown", "n1")
        self.assertEqual(broken(answered(history, 290, unknown)), [])
        self.assertEqual(broken(answered(history, 300, unknown)), ["truth"])

    def test_each_lasting_fault_has_its_finding(self):
        for finding, history in (
            ("storage-lost", stalled(100, *everywhere(Kind.STORAGE_HANGS, 100, 200))),
            ("no-uplink", with_faults(migrated(), *everywhere(Kind.NO_UPLINK, 100, 200))),
            ("qemu-silent", stalled(100, STOPPED)),
        ):
            claim = Claim("vm1", "unknown", "n1", findings=frozenset())
            self.assertEqual(broken(answered(history, 110, claim)), [], finding)
            self.assertEqual(broken(answered(history, 140, claim)), ["truth"], finding)
            shown = replace(claim, findings=frozenset({finding}))
            self.assertEqual(broken(answered(history, 140, shown)), [], finding)


class PowerOn(unittest.TestCase):
    @staticmethod
    def silent_at(*times: int) -> History:
        faults = [Fault(Kind.UNHEARD, "n3", time - 11, time + 5) for time in times]
        return fenced(with_faults(migrated(), *faults), *((time, "n3") for time in times))

    @staticmethod
    def powered(history: History, node: str, *times: int) -> History:
        ons = [(float(time), node) for time in times]
        return replace(history, power_ons=ons, boots=ons)

    def test_a_host_that_was_fenced_for_silence_returns_once(self):
        self.assertEqual(broken(self.powered(self.silent_at(100), "n3", 120)), [])
        self.assertEqual(broken(self.silent_at(100)), [HELPS])
        self.assertEqual(broken(self.powered(self.silent_at(100), "n3", 105)), [HELPS])
        self.assertEqual(broken(self.powered(self.silent_at(100, 450), "n3", 120)), [])
        self.assertEqual(broken(self.powered(self.silent_at(100, 450), "n3", 120, 470)), [HELPS])

    def test_a_host_that_was_found_off_or_lost_its_storage_stays_off(self):
        self.assertEqual(broken(self.powered(power_cut(20), "n1", 140)), [HELPS])
        hung = fenced(restarted(30, HANGS), (125, "n1"))
        self.assertEqual(broken(self.powered(hung, "n1", 150)), [HELPS])


class Wishes(unittest.TestCase):
    def test_a_guest_waits_for_another_and_no_longer_than_its_timeout(self):
        def both_return(first: int, second: int) -> History:
            history = power_cut(first)
            history.looks["vm2"] = failover(second).looks["vm1"]
            return replace(history, after={"vm2": "vm1"})

        self.assertEqual(broken(both_return(25, 35)), [])
        self.assertEqual(broken(both_return(25, 20)), ["wishes"])
        self.assertEqual(broken(both_return(12, 55)), ["runs"])
        self.assertEqual(broken(replace(both_return(25, 35), after={})), ["runs"])

    def test_a_failover_goes_to_the_preferred_node_if_that_fits(self):
        self.assertEqual(broken(replace(power_cut(20), prefer={"vm1": "n2"})), [])
        history = replace(power_cut(20), prefer={"vm1": "n3"})
        self.assertEqual(broken(history), ["wishes"])
        self.assertEqual(broken(with_faults(history, Fault(Kind.NO_GUARD, "n3", 90, 130))), [])
        for end, objections in ((130, []), (95, ["wishes"])):
            move = Fault(Kind.MOVE, "vm1", 90, end, target="n2")
            self.assertEqual(broken(with_faults(history, move)), objections)
