"""The watchdog behind the leases of real daemons: who is reset, who is not, and what the others
may conclude from it and when."""

from __future__ import annotations

import json
import os
import signal
from contextlib import suppress
from datetime import datetime

import power
from check import (
    ask,
    await_all,
    await_verdict,
    eventually,
    events,
    expect,
    failed_checks,
    needs,
    stays,
    status,
)
from fault_points import Point, admit
from lab_steps.condemnations import (
    MEMBERS,
    agreed,
    await_acquitted,
    await_condemned,
    condemned,
    cut_off,
)
from lab_steps.keeper import agree_on, crash
from lab_steps.watchdog import CLIENT, DEVICE, enforcing, terms, watchdog
from laboratory import Lab
from watchdog import guard_of, name_watchdog

RESET_MS = int(1000 * (2 * CLIENT + 2 * DEVICE + 1))


def receipt_time(lab: Lab, observer: str, node: str) -> float:
    """When the observer learnt that the node runs nothing any more, by the clock of day."""
    for event in events(lab, observer):
        if event["event"] == "agreed" and f"{node} has self-fenced" in event["reason"]:
            return datetime.fromisoformat(event["time"].replace("Z", "+00:00")).timestamp()
    raise AssertionError(f"{observer} knows of no proof for {node}")


@needs(**MEMBERS)
def test_guests_do_not_outlive_their_lease(lab: Lab) -> None:
    with enforcing(lab, "n3") as muxes:
        said = terms(lab, "n1", "n3")
        wanted = {
            "watchdog": "shared",
            "trusted": True,
            "reset_within_ms": RESET_MS,
            "lease_ms": 5000,
        }
        expect(said == wanted, f"n3 says what it goes by: {said}")
        guard = guard_of(lab, "n3", "some")
        eventually(lambda: guard.duty and guard.duty.lease_ms > 0, "the guard learns of its lease")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")
        cut_off(lab, "n3")
        await_condemned(lab, "n3", "n1", "n2")
        safe = next(p for p in status(lab, "n1")["peers"] if p["name"] == "n3")
        expect(safe["self_fence_left_ms"] > 0, f"n1 says when it is safe: {safe}")
        text = lab.must("n1", "inquest", "explain", "n3").out
        expect("run out at most" in text, f"and explains it: {text}")
        mux = muxes["n3"]
        eventually(lambda: mux.cut_at is not None, "the watchdog resets n3", bound=60)
        expect(not mux.problem, mux.problem)
        eventually(
            lambda: (condemned(lab, "n1", "n3") or {}).get("receipt") == "self_fence_elapsed",
            "n1 takes it for off",
            bound=60,
        )
        await_verdict(lab, ["n1", "n2"], "n3", "fenced")
        expect(
            mux.cut_at < receipt_time(lab, "n1", "n3"),
            f"but only after the reset: {mux.cut_at} and {receipt_time(lab, 'n1', 'n3')}",
        )
    lab.heal_all()
    lab.start("n3")
    await_acquitted(lab, "n3", "n1", "n2")
    await_all(lab, "alive")


@needs(**MEMBERS)
def test_nobody_without_guests_is_reset(lab: Lab) -> None:
    with enforcing(lab, "n3") as muxes:
        mux = muxes["n3"]
        cut_off(lab, "n3")
        await_condemned(lab, "n3", "n1", "n2")
        eventually(
            lambda: (condemned(lab, "n1", "n3") or {}).get("receipt") == "self_fence_elapsed",
            "n1 takes it for off: it runs nothing",
            bound=90,
        )
        expect(mux.cut_at is None and mux.starved_at is None, "n3 feeds its watchdog all along")
        expect(status(lab, "n3")["lease_remaining_ms"] == 0, "though it has no lease")
        lab.heal_all()
        await_acquitted(lab, "n3", "n1", "n2")
        await_all(lab, "alive")
        # Its daemon dies, and the next one has the same watchdog.
        crash(lab, "n3", signal.SIGKILL)
        await_all(lab, "alive")
        eventually(lambda: watchdog(lab, "n3")["open"], "the next daemon has the watchdog")
        before = mux.feeds
        eventually(lambda: mux.feeds > before + 2, "and feeds it")
        expect(mux.starved_at is None, "the holder has held it meanwhile")
        lab.stop_daemon("n3")
        eventually(lambda: mux.left_in_peace, "told to stop, it switches the watchdog off")
        stays(lab, DEVICE + 1, lambda: mux.cut_at is not None, "and nobody resets n3")


@needs(**MEMBERS)
def test_unknown_guests_count_as_some(lab: Lab) -> None:
    with enforcing(lab, "n3") as muxes:
        mux = muxes["n3"]
        guard = guard_of(lab, "n3", "none")
        eventually(lambda: guard.duty, "the first guard is spoken to")
        second = guard_of(lab, "n3", "some")
        eventually(lambda: second.left, "a second one, which could contradict it, is turned away")
        expect(not guard.left and status(lab, "n3")["guests"] == "none", "the first one stays")
        second.die()
        guard.die()
        eventually(lambda: status(lab, "n3")["guests"] == "unknown", "nobody knows what runs")
        cut_off(lab, "n3")
        eventually(lambda: mux.cut_at is not None, "so n3 is reset with its lease", bound=60)
        await_condemned(lab, "n3", "n1", "n2")


@needs(**MEMBERS)
def test_a_daemon_told_to_stop_leaves_no_guest_behind(lab: Lab) -> None:
    with enforcing(lab, "n3") as muxes:
        mux = muxes["n3"]
        guard_of(lab, "n3", "some")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")
        lab.stop_daemon("n3")
        eventually(lambda: mux.cut_at is not None, "its guests end with it", bound=60)
        expect(not mux.left_in_peace, "the watchdog was left armed")


@needs(**MEMBERS)
def test_whose_watchdog_cannot_keep_the_time(lab: Lab) -> None:
    """A slow mux concerns its own node only; what is open must not be overtaken by a push."""
    await_all(lab, "alive")
    name_watchdog(lab, "n3", "60s", "10s")
    answer = lab.run("n3", "inquest", "config", "check")
    expect(answer.code == 0, f"the cluster's timing may be shorter: {answer}")
    lab.must("n3", "sed", "-i", "/^.watchdog/,$d", "/etc/inquest/node.toml")
    with enforcing(lab, "n3"):
        lab.must("n1", "sh", "-c", "inquest config show > /etc/inquest/wanted.toml")
        lab.must("n1", "sed", "-i", 's/^watchdog = .*/watchdog = "9s"/', "/etc/inquest/wanted.toml")
        answer = lab.run("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
        expect(answer.code == 1, f"n3 could not keep it: {answer}")
        checks = {c["name"]: c for c in ask(lab, "n3", "doctor")["checks"]}
        expect("watchdog-mux" in checks["watchdog"]["what"], f"doctor names it: {checks}")
        expect("n3 " in checks["self-fence"]["what"], f"and what it is worth: {checks}")
    told = [entry for entry in agreed(lab, "n1") if "has registered its" in entry]
    expect(told, f"it was told to people: {told}")
    lab.must("n1", "inquest", "disarm")
    lab.kill("n3")
    lab.start("n3")
    eventually(lambda: not terms(lab, "n1", "n3"), "its new boot has opened no watchdog")
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")


@needs(**MEMBERS)
def test_a_crash_loop_ends_in_the_watchdog(lab: Lab) -> None:
    """No daemon lives so long that it holds a lease: nobody feeds, and nobody knows what runs."""
    with enforcing(lab, "n3") as muxes:
        mux = muxes["n3"]

        guard_of(lab, "n3", "some")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")

        def dies_again() -> bool:
            for pid in power.daemon_ids(lab.record(), "n3") if mux.cut_at is None else []:
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return mux.cut_at is not None

        eventually(dies_again, "n3 is reset", bound=60)
        expect(not mux.left_in_peace, "by its watchdog")
    lab.start("n3")
    await_all(lab, "alive")


def holders(lab: Lab, node: str) -> list[int]:
    return power.program_ids(lab.record(), node, "inquest-holder")


@needs(**MEMBERS)
def test_a_dead_holder_is_replaced(lab: Lab) -> None:
    with enforcing(lab, "n3") as muxes:
        mux = muxes["n3"]
        guard = guard_of(lab, "n3", "some")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")
        (first,) = holders(lab, "n3")
        os.kill(first, signal.SIGKILL)
        eventually(lambda: set(holders(lab, "n3")) - {first}, "the keeper starts another")
        guard.die()
        lab.stop_daemon("n3")
        lab.start("n3")
        eventually(lambda: watchdog(lab, "n3")["fed"], "the next daemon gets the watchdog from it")
        expect(mux.starved_at is None and mux.cut_at is None, "and n3 is not reset")


@needs(**MEMBERS)
def test_the_holder_feeds_while_a_leaving_daemon_waits_for_its_disk(lab: Lab) -> None:
    admit(lab, ["n3"])
    with enforcing(lab, "n3") as muxes:
        mux = muxes["n3"]
        agree_on(lab, {"lease": "30s"})
        eventually(lambda: status(lab, "n3")["lease_remaining_ms"] > 20_000, "the lease is long")
        guard_of(lab, "n3", "some")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")
        hang = Point(lab, "n3", "inquestd", "hold before write /var/lib/inquest")
        hang.set()
        os.kill(power.keeper_ids(lab.record(), "n3")[0], signal.SIGTERM)
        stays(lab, CLIENT + 2, lambda: mux.starved_at is not None, "the watchdog is fed")
        expect(power.daemon_ids(lab.record(), "n3"), "although the daemon has not ended")
        hang.take_away()


@needs(**MEMBERS)
def test_a_frozen_daemon_is_restarted_and_its_host_is_not_reset(lab: Lab) -> None:
    with enforcing(lab, "n3") as muxes:
        mux = muxes["n3"]
        agree_on(lab, {"lease": "30s", "condemn_after": "10s"})
        eventually(lambda: status(lab, "n3")["lease_remaining_ms"] > 20_000, "the lease is long")
        guard_of(lab, "n3", "some")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")
        frozen = power.daemon_ids(lab.record(), "n3")[0]
        os.kill(frozen, signal.SIGSTOP)
        stays(lab, CLIENT + 3, lambda: mux.starved_at is not None, "the watchdog is fed")
        expect(frozen not in power.daemon_ids(lab.record(), "n3"), "the frozen daemon is gone")
        eventually(lambda: watchdog(lab, "n3")["fed"], "and its successor feeds")
        expect("inquestd has hung for" in lab.log("n3"), "the log says why")


@needs(**MEMBERS)
def test_a_holder_that_is_not_replaced_is_reported(lab: Lab) -> None:
    with enforcing(lab, "n3") as muxes:
        mux = muxes["n3"]
        os.kill(power.keeper_ids(lab.record(), "n3")[0], signal.SIGSTOP)
        os.kill(holders(lab, "n3")[0], signal.SIGKILL)
        eventually(lambda: watchdog(lab, "n3")["holder_error"], "n3 misses its holder")
        shown = lab.run("n3", "inquest", "status")
        expect(shown.code == 3 and "n3 has no holder" in shown.out, f"status says so: {shown}")
        failed = failed_checks(lab, "n3")
        expect("holder" in failed, f"so does doctor: {failed}")
        eventually(lambda: any(e["to"] == "no-holder" for e in events(lab, "n3")), "and an event")
        os.kill(power.keeper_ids(lab.record(), "n3")[0], signal.SIGKILL)
        eventually(lambda: not power.daemon_ids(lab.record(), "n3"), "its daemon dies with it")
        lab.start("n3")
        trouble = eventually(lambda: watchdog(lab, "n3")["trouble"], "the next one may not open it")
        expect("opened before in this boot" in trouble, f"and says so: {trouble}")
        eventually(lambda: mux.cut_at is not None, "the machine is reset", bound=60)


# Stands in for systemd: rt_sigqueueinfo(2) sends a SIGTERM in the name of the first process.
SIGTERM_OF_INIT = """
import ctypes, platform, struct, sys
call = {"x86_64": 129, "aarch64": 138}[platform.machine()]
info = struct.pack("iiiii108x", 15, 0, -1, 0, 1)
sys.exit(ctypes.CDLL(None).syscall(call, int(sys.argv[1]), 15, info))
"""


@needs(**MEMBERS)
def test_a_holder_that_cannot_tell_a_shutdown_stays(lab: Lab) -> None:
    with enforcing(lab, "n3"):
        holder = lab.must("n3", "pgrep", "-x", "inquest-holder").out.strip()
        (first,) = holders(lab, "n3")

        def has_ended() -> bool:
            """The daemon starts another holder."""
            return first not in holders(lab, "n3")

        lab.must("n3", "mount", "--bind", "/dev/null", "/proc/1/comm")
        lab.must("n3", "python3", "-c", SIGTERM_OF_INIT, holder)
        stays(lab, 1, has_ended, "it stays while /proc/1/comm says nothing")
        lab.must("n3", "umount", "/proc/1/comm")
        lab.must("n3", "python3", "-c", SIGTERM_OF_INIT, holder)
        eventually(has_ended, "it ends when the first process is not systemd")


@needs(**MEMBERS)
def test_a_damaged_mark_does_not_make_a_node_idle(lab: Lab) -> None:
    with enforcing(lab, "n3") as muxes:
        guard = guard_of(lab, "n3", "some")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")
        guard.die()
        lab.must("n3", "truncate", "--size=0", "/var/lib/inquest/guard.boot")
        crash(lab, "n3", signal.SIGKILL)
        await_all(lab, "alive")
        guests = status(lab, "n3")["guests"]
        expect(guests == "unknown", f"the next daemon does not know what runs: {guests}")
        cut_off(lab, "n3")
        eventually(lambda: muxes["n3"].cut_at is not None, "n3 is reset with its lease", bound=60)
    lab.heal_all()
    lab.start("n3")
    eventually(lambda: status(lab, "n3")["guests"] == "none", "the next boot is idle")


@needs(**MEMBERS)
def test_reset_node_refuses_without_a_daemon_while_guests_may_run(lab: Lab) -> None:
    with enforcing(lab, "n3"):
        guard_of(lab, "n3", "some")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")
        lab.stop_daemon("n3")
        answer = lab.run("n3", "inquest", "reset-node", "--yes")
        expect(answer.code == 1 and "armed watchdog" in answer.err, f"it refuses: {answer}")
        ledger = power.home(lab.record(), "n3") / "state/ledger.db"
        expect(ledger.exists(), "and deletes nothing")


@needs(**MEMBERS)
def test_a_feed_that_fails_is_reported(lab: Lab) -> None:
    with enforcing(lab, "n3"):
        expect(watchdog(lab, "n3")["fed"], "it is fed while watchdog-mux runs")
    eventually(lambda: not watchdog(lab, "n3")["fed"], "it is not fed once that has ended")
    shown = lab.run("n3", "inquest", "status")
    expect(shown.code == 3 and "the write fails" in shown.out, f"status says so: {shown}")
    checks = json.loads(lab.run("n3", "inquest", "doctor", "--json").out)["checks"]
    (found,) = (check for check in checks if check["name"] == "watchdog")
    expect(found["state"] == "failed" and "write fails" in found["what"], f"doctor too: {found}")


@needs(**MEMBERS)
def test_an_open_watchdog_gets_a_longer_promise_while_guests_run(lab: Lab) -> None:
    """As in an upgrade from 0.4: the next daemon counts the same open watchdog twice."""
    with enforcing(lab, "n3") as muxes:
        guard = guard_of(lab, "n3", "some")
        eventually(lambda: status(lab, "n3")["guests"] == "some", "n3 learns of its guests")
        lab.must("n3", "sh", "-ec", """
            mkdir -p /run/class/watchdog/watchdog0
            echo wdat_wdt >/run/class/watchdog/watchdog0/identity
            cp -a /sys/class/net /run/class
            mount --bind /run/class /sys/class""")
        lab.stop_daemon("n3")
        lab.start("n3")
        eventually(lambda: status(lab, "n3"), "the next daemon answers")
        guard = guard_of(lab, "n3", "some")
        eventually(
            lambda: (terms(lab, "n1", "n3") or {})["reset_within_ms"] == RESET_MS + 2000 * DEVICE,
            "the others wait for the doubled timeout",
        )
        eventually(lambda: guard.duty and guard.duty.lease_ms > 0, "the guests have their lease")
        expect(muxes["n3"].starved_at is None, "the watchdog was fed all the while")
        expect(not muxes["n3"].left_in_peace, "and has stayed open")
