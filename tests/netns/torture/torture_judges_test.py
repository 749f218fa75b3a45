"""Shows each judge of the torture passing and failing on made-up histories. It needs no lab."""

from __future__ import annotations

import math
import unittest
from dataclasses import replace

from torture_history import By, Claim, Fault, History, Kind, Look, PowerLoss, host_among
from torture_judges import judge
from torture_report import Downtime, Reason
from torture_samples import LENGTH, answered, broken, failover, history_of, power_cut, with_faults

UNKNOWN = Claim("vm1", "unknown", "n1")


class Runs(unittest.TestCase):
    def test_a_dead_host_costs_at_most_29_seconds(self):
        self.assertEqual(broken(power_cut(29)), [])
        self.assertEqual(broken(power_cut(31)), ["runs"])
        self.assertAlmostEqual(judge(power_cut(29)).downtime[Downtime.WITHIN_BOUND], 28.9)

    def test_a_guest_that_never_returns_is_found(self):
        self.assertEqual(broken(power_cut(LENGTH)), ["runs"])

    def test_a_late_look_is_no_gap(self):
        history = history_of(("n1", 0, math.inf))
        del history.looks["vm1"][100:200]
        self.assertEqual(judge(history).gaps, 0)

    def test_a_cause_counts_only_while_it_is_true(self):
        lost = Fault(Kind.UNHEARD, "n2", 100, 200)
        report = judge(with_faults(power_cut(110), lost))
        self.assertEqual((report.violations, report.downtime[Downtime.NO_QUORUM]), ([], 100))
        self.assertEqual(broken(with_faults(power_cut(140), lost)), ["runs"])

    def test_one_dead_switch_is_no_cause(self):
        switch = Fault(Kind.SWITCH_DEAD, "sw-a", 120, 200)
        self.assertEqual(broken(with_faults(power_cut(40), switch)), ["runs"])

    def test_no_node_fits_only_while_each_is_full_or_in_maintenance(self):
        history = with_faults(power_cut(100), Fault(Kind.MAINTENANCE, "n2", 50, 190))
        history.looks["vm2"] = history_of(("n3", 0, math.inf)).looks["vm1"]
        report = judge(replace(history, places=1))
        self.assertEqual((report.violations, report.downtime[Downtime.NO_NODE_FITS]), ([], 90))
        self.assertEqual(broken(replace(history, places=2)), ["runs"])

    def test_only_a_revert_may_set_the_ticks_back(self):
        history = history_of(("n1", 0, math.inf))
        looks = history.looks["vm1"]
        looks[100:] = [replace(look, count=look.count - 500) for look in looks[100:]]
        self.assertEqual(broken(history), ["runs"])
        self.assertEqual(broken(with_faults(history, Fault(Kind.REVERT, "vm1", 50, 101))), [])

    def test_a_hold_is_a_persons_turn_only_for_a_true_reason(self):
        def held_after_a_fence_at(time: float) -> History:
            history = history_of(("n1", 0, 400), ("n2", 500, math.inf))
            history.faults = [Fault(Kind.PAUSED, "n1", 400), Fault(Kind.PAUSED, "n2", 0, time)]
            history.power_losses = [PowerLoss(time, "n2", By.FENCE), PowerLoss(499, "n1", By.FENCE)]
            history.boots = [(time + 5, "n2"), (505, "n1")]
            return answered(history, 411, UNKNOWN, held=frozenset({"n1"}))

        report = judge(held_after_a_fence_at(300))
        self.assertEqual((report.violations, report.downtime[Downtime.PERSONS_TURN]), ([], 88))
        self.assertEqual(broken(held_after_a_fence_at(50)), ["runs"])

    def test_only_a_guest_that_fails_again_may_rest(self):
        def kill(node: str, time: float) -> Fault:
            return Fault(Kind.GUESTS_KILLED, node, time, time + 0.1)

        self.assertEqual(broken(with_faults(failover(40), kill("n1", 100))), ["runs"])
        twice = history_of(("n1", 0, 80), ("n1", 82, 100), ("n2", 140, math.inf))
        self.assertEqual(broken(with_faults(twice, kill("n1", 80), kill("n1", 100))), [])
        booting = with_faults(failover(35), kill("n1", 100), kill("n1", 103))
        self.assertEqual(broken(booting), ["runs"], "the second kill found no guest")
        unseen = replace(kill("n1", 103), victims=("vm1",))
        self.assertNotIn("runs", broken(with_faults(failover(35), kill("n1", 100), unseen)))
        booting.looks["vm1"][103] = replace(booting.looks["vm1"][103], host="n1", copies=("n1",))
        self.assertNotIn("runs", broken(booting))
        late = with_faults(failover(35), kill("n1", 100), kill("n1", 133))
        late.looks["vm1"][133] = replace(late.looks["vm1"][133], host="n1", copies=("n1",))
        self.assertIn("runs", broken(late), "the bound had passed before the second kill")


class NoHarm(unittest.TestCase):
    def test_a_boot_needs_a_fault_of_its_own_host(self):
        self.assertEqual(judge(power_cut(5)).boots, {Reason.HOST_LOST_POWER: 1})
        self.assertEqual(broken(failover(5)), ["no-harm"])
        elsewhere = replace(failover(5), power_losses=[PowerLoss(100, "n3", By.TORTURE)])
        self.assertEqual(broken(elsewhere), ["no-harm"])

    def test_a_dead_daemon_guard_or_hypervisor_is_no_reason(self):
        for kind in (Kind.DAEMON_KILLED, Kind.NO_GUARD, Kind.NO_HYPERVISOR, Kind.LOSSY):
            history = with_faults(failover(5), Fault(kind, "n1", 50, 102))
            self.assertEqual(broken(history), ["no-harm"], kind)

    def test_a_stuck_card_is_no_reason(self):
        history = with_faults(failover(5), Fault(Kind.CARD_STUCK, "n1", 50, 102))
        self.assertEqual(broken(history), ["no-harm"])

    def test_one_reason_pays_for_one_boot(self):
        history = history_of(("n1", 0, 100), ("n2", 102.2, 102.8), ("n3", 105, math.inf))
        history.power_losses = [PowerLoss(100, "n1", By.TORTURE)]
        self.assertEqual(broken(history), ["no-harm"])

    def test_a_second_boot_needs_a_fault_of_a_node_that_had_the_guest(self):
        history = history_of(("n1", 0, 100), ("n2", 102.2, 102.8), ("n3", 105, math.inf))
        history.power_losses = [PowerLoss(100, "n1", By.TORTURE)]
        kill = Fault(Kind.GUESTS_KILLED, "n2", 102.8, 102.9)
        self.assertEqual(broken(with_faults(history, kill)), ["no-harm"])
        self.assertEqual(broken(with_faults(history, replace(kill, victims=("vm1",)))), [])

    def test_a_lease_lasts_for_its_whole_length(self):
        def deaf_since(time: float) -> History:
            return with_faults(failover(5), Fault(Kind.DEAF, "n1", time, 103))

        self.assertEqual(judge(deaf_since(70)).boots, {Reason.LEASE_ENDED: 1})
        self.assertEqual(broken(deaf_since(85)), ["no-harm"])

    def test_a_fence_needs_a_long_and_recent_silence(self):
        def fenced_after(begin: float, end: float) -> History:
            history = with_faults(failover(5), Fault(Kind.UNHEARD, "n1", begin, end))
            return replace(history, power_losses=[PowerLoss(100, "n1", By.FENCE)])

        self.assertEqual(judge(fenced_after(89, 101)).hosts_ended, {Reason.CONDEMNED: 1})
        self.assertEqual(broken(fenced_after(95, 101)), ["no-harm"])
        self.assertEqual(broken(fenced_after(40, 60)), ["no-harm"])

    def test_an_idle_host_is_not_reset(self):
        def reset(history: History, node: str) -> History:
            history.power_losses = [PowerLoss(100, node, By.WATCHDOG)]
            return with_faults(history, Fault(Kind.DEAF, node, 40, 101))

        self.assertEqual(broken(reset(failover(5), "n1")), [])
        self.assertEqual(broken(reset(history_of(("n1", 0, math.inf)), "n3")), ["no-harm"])

    def test_a_lost_target_is_a_reason_only_if_the_guest_had_migrated(self):
        def target_lost_at(time: int) -> History:
            history = replace(failover(5), power_losses=[PowerLoss(time, "n3", By.TORTURE)])
            looks = history.looks["vm1"]
            looks[90:time] = [replace(look, copies=("n1", "n3")) for look in looks[90:time]]
            return history

        self.assertEqual(judge(target_lost_at(101)).boots, {Reason.HOST_LOST_POWER: 1})
        self.assertEqual(broken(target_lost_at(97)), ["no-harm"])

    def test_a_migration_may_fall_between_two_looks(self):
        def first_seen_on_target_at(time: int) -> History:
            history = replace(failover(5), power_losses=[PowerLoss(103, "n3", By.TORTURE)])
            looks = history.looks["vm1"]
            looks[time] = replace(looks[time], copies=("n3",))
            return history

        self.assertEqual(judge(first_seen_on_target_at(101)).boots, {Reason.HOST_LOST_POWER: 1})
        self.assertEqual(broken(first_seen_on_target_at(102)), ["no-harm"])

    def test_a_target_without_a_guard_is_awaited_for_a_minute(self):
        def restarted_after(seconds: int) -> History:
            history = with_faults(failover(seconds), Fault(Kind.NO_GUARD, "n3", 100, 400))
            looks = history.looks["vm1"]
            looks[90:101] = [replace(look, copies=("n1", "n3")) for look in looks[90:101]]
            waiting = slice(101, 100 + seconds)
            looks[waiting] = [replace(look, copies=("n3",)) for look in looks[waiting]]
            return history

        self.assertEqual(broken(restarted_after(12)), ["no-harm"])
        self.assertEqual(broken(restarted_after(65)), [])
        self.assertEqual(broken(restarted_after(100)), ["runs"])

    def test_on_proxmox_a_network_fault_may_cut_off_the_end_of_a_migration(self):
        def restarted_after(seconds: int, *faults: Fault, switch: str = "sw-a") -> History:
            history = replace(with_faults(failover(seconds), *faults), corosync_switch=switch)
            looks = history.looks["vm1"]
            looks[90:101] = [replace(look, copies=("n1", "n2")) for look in looks[90:101]]
            return answered(history, 101, Claim("vm1", "unknown", "n2"))

        loss = Fault(Kind.LOSSY, "n2", 99, 103)
        self.assertEqual(judge(restarted_after(35, loss)).boots, {Reason.MEMORY_LOST: 1})
        self.assertEqual(broken(restarted_after(35, loss)), [])
        self.assertEqual(broken(restarted_after(12, loss)), ["no-harm"])
        self.assertEqual(broken(restarted_after(70, loss)), ["runs"])
        self.assertEqual(broken(restarted_after(35)), ["runs", "no-harm"])
        self.assertEqual(broken(restarted_after(35, loss, switch="")), ["runs", "no-harm"])

    def test_buttons_explain_only_a_boot_of_their_own_time(self):
        def after(kind: Kind, end: float) -> list[str]:
            return broken(with_faults(failover(5), Fault(kind, "vm1", 95, end)))

        self.assertEqual(after(Kind.BUTTONS, 107), [])
        self.assertEqual(after(Kind.BUTTONS, 101), ["no-harm"])
        self.assertEqual(after(Kind.HALT, 107), ["no-harm"])

    def test_a_revert_is_no_reason(self):
        history = with_faults(failover(5), Fault(Kind.REVERT, "vm1", 95, 105))
        self.assertEqual(broken(history), ["no-harm"])


class Truth(unittest.TestCase):
    def test_running_needs_a_recent_tick_on_that_node(self):
        running = Claim("vm1", "running", "n1")
        self.assertEqual(broken(answered(power_cut(25), 108, running)), [])
        self.assertEqual(broken(answered(power_cut(25), 112, running)), ["truth"])
        self.assertEqual(broken(answered(power_cut(25), 200, running)), ["truth"])

    def test_unknown_and_stopping_need_a_cause(self):
        for claim in (UNKNOWN, replace(UNKNOWN, state="stopping")):
            self.assertEqual(broken(answered(power_cut(25), 115, claim)), [])
            late = answered(power_cut(25), 200, claim)
            self.assertEqual(broken(late), ["truth"])
            self.assertEqual(broken(with_faults(late, Fault(Kind.NO_GUARD, "n2", 190))), [])

    def test_a_guest_runs_while_its_bios_starts(self):
        history, running = power_cut(25), Claim("vm1", "running", "n2")
        self.assertEqual(broken(answered(history, 122, running)), ["truth"])
        looks = history.looks["vm1"]
        looks[110:125] = [replace(look, copies=("n2",)) for look in looks[110:125]]
        self.assertEqual(broken(answered(history, 122, running)), [])
        self.assertEqual(broken(answered(history, 112, running)), ["truth"])

    def test_a_first_tick_may_be_dated_before_the_last_look_without_one(self):
        history = power_cut(25)
        looks = history.looks["vm1"]
        first = next(i for i, look in enumerate(looks) if look.boot > looks[0].boot)
        looks[110:first] = [replace(look, copies=("n2",)) for look in looks[110:first]]
        looks[first:] = [replace(look, count=look.count + 30) for look in looks[first:]]
        running = Claim("vm1", "running", "n2")
        self.assertEqual(broken(answered(history, looks[first - 1].time, running)), [])

    def test_a_host_may_stand_still_just_after_a_first_tick(self):
        history = power_cut(25)
        looks = history.looks["vm1"]
        looks[110:125] = [replace(look, copies=("n2",)) for look in looks[110:125]]
        looks[125:] = [replace(look, count=max(look.count - 70, 1)) for look in looks[125:]]
        history = with_faults(history, Fault(Kind.PAUSED, "n2", 125, 132))
        self.assertEqual(broken(answered(history, 124, Claim("vm1", "running", "n2"))), [])

    def test_a_fault_may_end_a_qemu_before_its_first_tick(self):
        history, running = power_cut(29), Claim("vm1", "running", "n3")
        looks = history.looks["vm1"]
        looks[112:116] = [replace(look, copies=("n3",)) for look in looks[112:116]]
        self.assertEqual(broken(answered(history, 114, running)), ["truth"])
        history = with_faults(history, Fault(Kind.GUESTS_KILLED, "n3", 115.5, 115.6))
        self.assertEqual(broken(answered(history, 114, running)), [])
        self.assertEqual(broken(answered(history, 127, running)), ["truth"])

    def test_a_round_is_judged_without_those_before(self):
        history = answered(failover(5), 200, UNKNOWN)
        found = [len(judge(history, since).violations) for since in (103, 150, 250)]
        self.assertEqual(found, [2, 1, 0])

    def test_an_alert_ends_while_the_bios_starts(self):
        history = with_faults(power_cut(200), Fault(Kind.UNHEARD, "n2", 100, 290))
        running = Claim("vm1", "running", "n2")
        self.assertEqual(broken(answered(history, 297, running)), ["truth"])
        looks = history.looks["vm1"]
        looks[295:300] = [replace(look, copies=("n2",)) for look in looks[295:300]]
        self.assertEqual(broken(answered(history, 297, running)), [])

    def test_any_other_state_needs_a_recent_gap(self):
        waiting = Claim("vm1", "waiting")
        self.assertEqual(broken(answered(power_cut(5), 112, waiting)), [])
        self.assertEqual(broken(answered(power_cut(5), 118, waiting)), ["truth"])

    def test_a_guest_that_stays_down_raises_an_alert(self):
        down = with_faults(power_cut(LENGTH), Fault(Kind.UNHEARD, "n2", 100))
        alerted = replace(UNKNOWN, has_alerted=True)
        self.assertEqual(broken(answered(down, 250, UNKNOWN)), [])
        self.assertEqual(broken(answered(down, 290, UNKNOWN)), ["truth"])
        self.assertEqual(broken(answered(down, 290, alerted)), [])
        self.assertEqual(broken(answered(down, 290, alerted, is_well=True)), ["truth"])
        self.assertEqual(judge(answered(down, 290, alerted)).alerts_due, 1)


class Hosts(unittest.TestCase):
    def test_a_new_boot_is_not_that_of_a_qemu_that_was_left_behind(self):
        both = ("n1", "n2")
        stranded = [Look(0, 1, 50, "n2", ("n2",)), Look(60, 1, 50, "n2", both)]
        self.assertEqual(host_among(both, 1, stranded), "n2")
        self.assertEqual(host_among(both, 2, stranded), "n1")
        moves_at_its_start = [Look(0, 1, 50, ""), *stranded]
        self.assertEqual(host_among(both, 2, moves_at_its_start), "n2")
