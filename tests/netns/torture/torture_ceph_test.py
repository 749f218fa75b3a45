"""Shows the torture's judges passing and failing with Ceph, disarming and a container."""

from __future__ import annotations

import unittest
from dataclasses import replace

from torture_history import CLUSTER, Claim, Fault, History, Kind
from torture_judges import judge
from torture_report import Downtime, Reason
from torture_samples import (
    NODES,
    SETTINGS,
    answered,
    broken,
    everywhere,
    failover,
    fenced,
    power_cycled,
    history_of,
    migrated,
    power_cut,
    restarted,
    stalled,
    with_faults,
)

LOST = Fault(Kind.NO_CEPH, "n1", 100, 400)
DISARMED = Fault(Kind.DISARMED, CLUSTER, 50, 400, victims=NODES)


def on_ceph(history: History) -> History:
    return replace(history, on_ceph=("vm1",), corosync_switch="sw-a")


class Ceph(unittest.TestCase):
    def test_a_node_that_loses_it_must_be_fenced_and_not_too_soon(self):
        self.assertEqual(broken(on_ceph(stalled(300, LOST))), ["runs"])
        report = judge(on_ceph(power_cycled(restarted(70, LOST), 160, "n1")))
        self.assertEqual((report.violations, report.hosts_ended), ([], {Reason.STORAGE_HUNG: 1}))
        self.assertEqual(broken(on_ceph(fenced(restarted(20, LOST), (110, "n1")))), ["no-harm"])

    def test_an_unanswered_order_uses_up_the_limit(self) -> None:
        def after_silence(end: int) -> list[str]:
            faults = (Fault(kind, "n3", 40, end) for kind in (Kind.UNHEARD, Kind.NO_BMC))
            return broken(on_ceph(stalled(200, LOST, *faults)))

        self.assertEqual(after_silence(52), [])
        self.assertEqual(after_silence(48), ["runs"])

    def test_it_needs_two_of_three_nodes(self):
        two = everywhere(Kind.NO_CEPH, 100, 400)[:2]
        report = judge(on_ceph(stalled(300, *two)))
        self.assertEqual((report.violations, report.downtime[Downtime.NO_BETTER_NODE]), ([], 300))
        self.assertEqual(broken(on_ceph(fenced(restarted(305, *two), (160, "n1")))), ["no-harm"])

    def test_no_fence_for_another_storage_takes_a_node_that_it_needs(self):
        history = power_cycled(restarted(30, Fault(Kind.STORAGE_HANGS, "n1", 100)), 125, "n1")
        history.looks["vm2"] = migrated((0, "n2")).looks["vm1"]
        history.on_ceph = ("vm2",)
        self.assertEqual(broken(history), [])
        self.assertEqual(broken(with_faults(history, replace(LOST, subject="n3"))), ["no-harm"])

    def test_the_loss_of_another_node_stalls_only_its_guests_and_not_for_long(self):
        other = replace(LOST, subject="n3")
        self.assertEqual(broken(on_ceph(stalled(60, other))), [])
        self.assertEqual(broken(on_ceph(stalled(90, other))), ["runs"])
        self.assertEqual(broken(stalled(60, other)), ["runs"])
        self.assertEqual(broken(on_ceph(restarted(30, other))), ["no-harm"])

    def test_it_is_no_cause_once_it_was_seen_whole(self):
        history = on_ceph(stalled(40, Fault(Kind.NO_CEPH, "n3", 60, 80)))
        self.assertEqual(broken(history), [])
        self.assertEqual(broken(replace(history, ceph_whole=[95])), ["runs"])

    def test_a_killed_guest_waits_for_tcp_only_if_an_osd_is_lost(self):
        def killed(took: int, *faults: Fault, resets: bool = False) -> list[str]:
            kill = Fault(Kind.GUESTS_KILLED, "n1", 100, 100.1)
            history = replace(failover(took), settings=replace(SETTINGS, resets_sockets=resets))
            return broken(on_ceph(with_faults(history, kill, *faults)))

        self.assertEqual(killed(110, replace(LOST, subject="n3")), [])
        self.assertEqual(killed(130, replace(LOST, subject="n3")), ["runs"])
        self.assertEqual(killed(110, replace(LOST, subject="n3"), resets=True), ["runs"])
        self.assertEqual(killed(30), ["runs"])

    def test_a_killed_guest_waits_for_its_watch_only_if_no_guard_could_end_that(self) -> None:
        def killed(age: int, took: int, *faults: Fault) -> list[str]:
            boots = ("n1", 0, 98 - age), ("n1", 100 - age, 100), ("n1", 100 + took, 600)
            reboot = Fault(Kind.BUTTONS, "vm1", 97 - age, 101 - age)
            kill = Fault(Kind.GUESTS_KILLED, "n1", 100, 100.1)
            return broken(on_ceph(with_faults(history_of(*boots), reboot, kill, *faults)))

        self.assertEqual(killed(2, 35), [])
        self.assertEqual(killed(2, 50), ["runs"])
        self.assertEqual(killed(10, 35), ["runs"])
        self.assertEqual(killed(10, 35, Fault(Kind.NO_GUARD, "n1", 98, 103)), [])
        self.assertEqual(killed(10, 35, Fault(Kind.NO_GUARD, "n2", 98, 103)), ["runs"])

    def test_its_loss_has_a_finding(self):
        history = on_ceph(stalled(300, *everywhere(Kind.NO_CEPH, 100, 400)))
        claim = Claim("vm1", "running", "n1", findings=frozenset())
        self.assertEqual(broken(answered(history, 200, claim)), ["truth"])
        shown = replace(claim, findings=frozenset({"storage-lost"}))
        self.assertEqual(broken(answered(history, 200, shown)), [])

    def test_the_blocklist_needs_the_reason_of_a_fence(self):
        history = on_ceph(with_faults(migrated(), Fault(Kind.BLOCKLISTED, "n3", 115)))
        self.assertEqual(broken(history), ["no-harm"])
        report = judge(with_faults(history, Fault(Kind.UNHEARD, "n3", 100)))
        self.assertEqual((report.violations, report.cuts), ([], {Reason.CONDEMNED: 1}))

    def test_the_blocklist_is_no_reason_against_a_later_boot_or_a_guest_that_serves(self):
        faults = Fault(Kind.UNHEARD, "n3", 100, 120), Fault(Kind.BLOCKLISTED, "n3", 115)
        idle = fenced(with_faults(migrated(), *faults), (300, "n3"))
        self.assertEqual(broken(idle), [])
        self.assertEqual(broken(replace(idle, boots=[(200, "n3")])), ["no-harm"])
        self.assertEqual(broken(replace(idle, looks=migrated((0, "n3")).looks)), ["no-harm"])

    def test_a_fence_is_due_only_if_all_hung_guests_find_room(self):
        history = replace(on_ceph(stalled(300, LOST)), on_ceph=("vm1", "vm2"), places=1)
        history.looks["vm2"] = history.looks["vm1"]
        self.assertEqual(broken(history), ["runs", "runs"])
        history.looks["vm3"] = migrated((0, "n3")).looks["vm1"]
        self.assertEqual(broken(history), [])

    def test_without_a_bmc_only_other_disks_wait_for_the_watchdog(self):
        def down_for(seconds: int) -> History:
            history = with_faults(power_cut(seconds), Fault(Kind.NO_BMC, "n1", 100))
            return replace(history, settings=replace(SETTINGS, self_wait=171))

        self.assertEqual(broken(down_for(180)), [])
        self.assertEqual(broken(down_for(220)), ["runs"])
        self.assertEqual(broken(on_ceph(down_for(180))), ["runs"])


class Detours(unittest.TestCase):
    SWITCH = Fault(Kind.SWITCH_DEAD, "sw-a", 100, 400)

    def paused_for(self, seconds: int, *faults: Fault) -> list[str]:
        history = on_ceph(stalled(seconds, self.SWITCH, *faults))
        return sorted({*broken(replace(history, has_detours=True))})

    def test_a_dead_network_costs_only_a_short_pause(self) -> None:
        self.assertEqual(self.paused_for(3), [])
        self.assertEqual(self.paused_for(8), ["runs"])
        self.assertEqual(broken(on_ceph(stalled(300, self.SWITCH))), [])

    def test_it_is_no_cause_beside_another_fault(self) -> None:
        self.assertEqual(self.paused_for(60, replace(LOST, subject="n3")), [])
        self.assertEqual(self.paused_for(90, replace(LOST, subject="n3")), ["runs"])

    def test_they_need_the_other_network_and_an_armed_cluster(self) -> None:
        self.assertEqual(self.paused_for(300, replace(self.SWITCH, subject="sw-b")), [])
        self.assertEqual(self.paused_for(300, DISARMED), [])


class Disarmed(unittest.TestCase):
    def test_it_is_a_cause_until_the_cluster_is_armed(self):
        report = judge(with_faults(power_cut(310), DISARMED))
        self.assertEqual((report.violations, report.downtime[Downtime.DISARMED]), ([], 300))
        self.assertEqual(broken(with_faults(power_cut(350), DISARMED)), ["runs"])

    def test_only_an_order_from_just_before_may_fence(self):
        history = on_ceph(fenced(restarted(70, LOST), (160, "n1")))
        self.assertEqual(broken(with_faults(history, DISARMED)), ["no-harm"])
        self.assertEqual(broken(with_faults(history, replace(DISARMED, begin=155))), [])

    def test_only_a_node_that_has_missed_it_enforces_its_lease(self):
        history = with_faults(failover(5), Fault(Kind.DEAF, "n1", 70, 103))
        self.assertEqual(broken(with_faults(history, DISARMED)), ["no-harm"])
        self.assertEqual(broken(with_faults(history, replace(DISARMED, victims=NODES[1:]))), [])

    def test_no_guest_is_restarted_or_moved(self):
        hung = restarted(22, Fault(Kind.GUEST_HUNG, "vm1", 100, 400), DISARMED)
        self.assertEqual(broken(hung), ["no-harm"])
        moved = with_faults(migrated((108, "n2")), Fault(Kind.NO_UPLINK, "n1", 100), DISARMED)
        self.assertEqual(broken(moved), ["acts-where-it-helps"])


class Container(unittest.TestCase):
    def test_only_its_move_may_cost_a_boot(self):
        history = with_faults(failover(5), Fault(Kind.MOVE, "vm1", 95, 110, "n2"))
        self.assertEqual(broken(history), ["no-harm"])
        self.assertEqual(broken(replace(history, containers=("vm1",))), [])
        self.assertEqual(broken(replace(failover(5), containers=("vm1",))), ["no-harm"])

    def test_a_hung_one_is_stopped_for_its_lost_uplink(self) -> None:
        def ended_after(seconds: int) -> History:
            faults = Fault(Kind.GUEST_HUNG, "vm1", 100, 400), Fault(Kind.NO_UPLINK, "n1", 103, 400)
            return replace(restarted(seconds, *faults), containers=("vm1",))

        stopping = Claim("vm1", "stopping", "n1")
        self.assertEqual(broken(answered(ended_after(100), 160, stopping)), [])
        self.assertEqual(broken(ended_after(20)), ["no-harm"])
