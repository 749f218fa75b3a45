"""Shows the torture's judges passing and failing where a host lives and a service is down."""

from __future__ import annotations

import math
import unittest
from dataclasses import replace

from torture_history import By, Claim, Fault, History, Kind, PowerLoss
from torture_judges import judge
from torture_report import Downtime, Reason
from torture_samples import (
    answered,
    broken,
    everywhere,
    failover,
    fenced,
    power_cycled,
    history_of,
    migrated,
    on_share,
    power_cut,
    restarted,
    stalled,
    with_faults,
)

HELPS = "acts-where-it-helps"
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

    def test_a_remedy_waits_only_while_all_other_nodes_have_just_reconnected(self) -> None:
        others = everywhere(Kind.STORAGE_HANGS, 50, 90)[1:]
        self.assertEqual(broken(restarted(60, FAILS, *others)), [])
        self.assertEqual(broken(restarted(60, FAILS, others[0])), ["runs"])
        self.assertEqual(broken(restarted(80, FAILS, *others)), ["runs"])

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
        history = power_cycled(restarted(30, HANGS), 125, "n1")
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
            history = power_cycled(restarted(35, HANGS), 130, "n1")
            history.looks["vm2"] = neighbour.looks["vm1"]
            return history

        live = judge(with_neighbour(migrated((125, "n3"))))
        self.assertEqual((live.violations, live.migrations), ([], {Reason.STORAGE_HUNG: 1}))
        booted = history_of(("n1", 0, 130), ("n3", 135, math.inf))
        self.assertEqual(broken(with_neighbour(booted)), ["no-harm"])
        self.assertEqual(broken(with_neighbour(migrated((110, "n3")))), [HELPS])

    def test_a_hang_must_end_in_a_fence_unless_the_host_is_needed(self):
        history = stalled(300, HANGS)
        self.assertEqual(broken(history), ["runs"])
        vote_needed = with_faults(history, Fault(Kind.UNHEARD, "n3", 90, 400))
        self.assertEqual(broken(vote_needed), [])
        self.assertEqual(judge(vote_needed).downtime[Downtime.HOST_NEEDED], 300)
        rebooted = replace(history, power_losses=[PowerLoss(10, "n1", By.TORTURE)])
        self.assertEqual(broken(replace(rebooted, boots=[(20, "n1")])), ["runs"])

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
        self.assertEqual(broken(with_faults(history, switch)), ["runs"], "a path is left")
        self.assertEqual(broken(replace(history, containers=("vm2",))), [])

    def test_no_fence_relies_on_the_vote_of_a_node_in_maintenance(self):
        closed = Fault(Kind.MAINTENANCE, "n3", 50, 400)
        self.assertEqual(broken(fenced(restarted(30, HANGS, closed), (125, "n1"))), ["no-harm"])
        self.assertEqual(broken(stalled(300, HANGS, closed)), [])

    def test_an_owner_that_has_never_had_the_guest_is_no_cause(self):
        def given_to_n3(fault: Fault) -> list[str]:
            history = with_faults(on_share(power_cut(200)), fault)
            return broken(answered(history, 105, Claim("vm1", "starting", "n3")))

        for kind in (Kind.STORAGE_HANGS, Kind.NO_HYPERVISOR):
            self.assertEqual(given_to_n3(Fault(kind, "n3", 90, 295)), ["runs"], kind)
            self.assertEqual(given_to_n3(Fault(kind, "n3", 106, 295)), [], "it may have begun")


class Uplink(unittest.TestCase):
    def test_a_guest_without_it_is_down(self):
        report = judge(with_faults(migrated(), *everywhere(Kind.NO_UPLINK, 100, 200)))
        self.assertEqual(report.downtime, {Downtime.NO_BETTER_NODE: 100})

    def test_faults_without_a_move_use_up_none(self):
        short = [Fault(Kind.NO_UPLINK, "n1", begin, begin + 10) for begin in (10, 30, 50)]
        self.assertEqual(broken(with_faults(migrated(), *short, NO_UPLINK)), ["runs"])

    def test_only_a_guest_that_cannot_migrate_is_restarted(self):
        history = with_faults(failover(5), replace(NO_UPLINK, begin=68))
        self.assertEqual(broken(history), ["no-harm"])
        self.assertEqual(broken(replace(history, containers=("vm1",))), [])

    def test_a_short_loss_is_no_reason_for_a_boot(self):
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
        self.assertEqual(broken(history), ["runs"])
        switch = Fault(Kind.SWITCH_DEAD, "sw-a", 90, 400)
        self.assertEqual(broken(with_faults(history, switch)), ["runs"])
        self.assertEqual(broken(with_faults(migrated(), replace(NO_UPLINK, end=125))), [])
        self.assertEqual(broken(with_faults(migrated(), *everywhere(Kind.NO_UPLINK, 100, 400))), [])
        closed = everywhere(Kind.MAINTENANCE, 90, 400)[1:]
        self.assertEqual(broken(with_faults(history, *closed)), [])

    def test_the_fourth_move_within_an_hour_is_one_too_many(self):
        hosts = ("n1", "n2", "n1", "n2")
        faults = [Fault(Kind.NO_UPLINK, n, 100 * i, 100 * i + 80) for i, n in enumerate(hosts, 1)]
        moves = [(108, "n2"), (208, "n1"), (308, "n2"), (408, "n1")]
        self.assertEqual(broken(with_faults(migrated(*moves[:2]), *faults[:3])), ["runs"])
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
        history = stalled(300, HUNG)
        self.assertEqual(broken(replace(history, passes=[(99, "vm1", "n1")])), ["runs"])
        self.assertEqual(broken(replace(history, passes=[(99, "vm1", "n2")])), [])

    def test_a_hung_container_has_its_time_to_shut_down(self):
        self.assertEqual(broken(replace(restarted(210, HUNG), containers=("vm1",))), [])
        self.assertEqual(broken(replace(restarted(230, HUNG), containers=("vm1",))), ["runs"])

    def test_a_container_may_obey_its_button_just_after_its_hang(self):
        def hung(begin: int, end: int, *containers: str) -> list[str]:
            history = with_faults(failover(5), replace(HUNG, begin=begin, end=end))
            return broken(replace(history, containers=containers))

        self.assertEqual(hung(75, 98, "vm1"), [])
        self.assertEqual(hung(75, 98), ["no-harm"])
        self.assertEqual(hung(75, 99), [])
        self.assertEqual(hung(90, 98, "vm1"), ["no-harm"])
        self.assertEqual(hung(50, 75, "vm1"), ["no-harm"])

    def test_no_restart_is_due_while_the_guest_that_it_needs_is_down(self):
        history = stalled(300, HUNG, replace(STOPPED, subject="vm2", end=400))
        history.looks["vm2"] = history.looks["vm1"]
        self.assertEqual(broken(history), ["runs"])
        self.assertEqual(broken(replace(history, after={"vm1": "vm2"})), [])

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
            state = "unknown" if finding == "qemu-silent" else "running"
            claim = Claim("vm1", state, "n1", findings=frozenset())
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

    def test_a_host_that_has_returned_may_lose_its_power_again(self):
        history = self.powered(self.silent_at(100), "n3", 120)
        history.power_losses.append(PowerLoss(135, "n3", By.TORTURE))
        self.assertEqual(broken(history), [])

    def test_a_host_that_was_found_off_stays_off(self):
        self.assertEqual(broken(self.powered(power_cut(20), "n1", 140)), [HELPS])

    def test_a_host_that_was_fenced_for_its_storage_returns(self):
        hung = fenced(restarted(30, HANGS), (125, "n1"))
        self.assertEqual(broken(self.powered(hung, "n1", 150)), [])
        self.assertEqual(broken(hung), [HELPS])

    def test_a_host_that_was_cut_off_in_its_boot_may_return_a_second_time(self):
        history = self.powered(self.silent_at(100, 450), "n3", 120, 470)
        history = replace(history, boots=[*history.boots, (445.0, "n3")])
        self.assertEqual(broken(history), [HELPS], "it was not off before that boot")
        history = with_faults(history, Fault(Kind.OFF, "n3", 430, 445))
        history.power_losses.append(PowerLoss(430, "n3", By.TORTURE))
        self.assertEqual(broken(history), [])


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
