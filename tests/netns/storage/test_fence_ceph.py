"""The agent fence_ceph against a real Ceph."""

from __future__ import annotations

import os
import signal
from datetime import timedelta

import ceph_lab
import ceph_line
from ceph_fencing import addresses, block, blocked, make_key, unblock
from check import eventually, expect, needs
from laboratory import Lab, Output

NINE_YEARS = timedelta(days=9 * 365)


def agent(lab: Lab, node: str, action: str, **options: str) -> Output:
    """Asks about n2, unless the options say otherwise."""
    usual = {"nodename": "n2", "plug": ",".join(addresses(lab, "n2")), "action": action}
    text = "".join(f"{name}={value}\n" for name, value in (usual | options).items())
    return lab.run(node, "fence_ceph", text=text)


def ends(done: Output, code: int, words: str = "") -> None:
    expect(done.code == code and words in done.err, f"exit code {code} with {words!r}: {done}")
    expect(done.err.count("\n") == (code == 1), f"one line for a failure, else none: {done}")


@needs(nodes=2, vms=1, members="nobody", ceph="apart")
def test_it_cuts_whole_and_lifts_what_it_has_cut(lab):
    key = make_key(lab)
    first, second = addresses(lab, "n2")
    ends(agent(lab, "n1", "monitor", key=key), 0)
    ends(agent(lab, "n1", "status", key=key), 0)
    block(lab, first, 3600)
    block(lab, second, 3600)
    ends(agent(lab, "n1", "status", key=key), 0)
    ends(agent(lab, "n1", "off", key=key), 0)
    left = blocked(lab)
    expect(min(left[first], left[second]) > NINE_YEARS, f"short entries are made long: {left}")
    ends(agent(lab, "n1", "status", key=key), 2)
    unblock(lab, second)
    ends(agent(lab, "n1", "status", key=key), 0)
    ends(agent(lab, "n1", "off", key=key, plug=f"{first} {second},2001:DB8::0:2"), 0)
    expect(set(blocked(lab)) == {first, second, "2001:db8::2"}, f"all three: {blocked(lab)}")

    block(lab, "203.0.113.9")
    ends(agent(lab, "n2", "on", key=key, plug=first), 0)
    expect(set(blocked(lab)) == {"203.0.113.9"}, f"it lifts its cut, not its plug: {blocked(lab)}")
    block(lab, first)
    ends(agent(lab, "n2", "on", key=key), 1, "blocked for another reason")
    unblock(lab, first)

    ends(agent(lab, "n2", "status", key=key, plug=second), 1, f"reaches Ceph from {first}")
    ends(agent(lab, "n1", "off", key=key, plug=second), 1, f"reaches Ceph from {first}")
    lab.must("n1", *"ip address add 192.0.2.31/26 dev eth0".split())
    lab.must("n1", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind")
    for own in ("192.0.2.1", "192.0.2.31"):
        ends(agent(lab, "n1", "off", key=key, plug=f"{first},{own}"), 1, f"{own} belongs to this")
    expect(first not in agent(lab, "n1", "off", key=key, plug=f"{first},{own}").err, "n2's is not")
    expect(set(blocked(lab)) == {"203.0.113.9"}, f"refusals block nothing: {blocked(lab)}")

    def osd() -> dict[str, int]:
        return dict(ceph_line.command(lab.name, "osd dump")["osds"][0])

    host = {"nodename": "n9", "plug": ceph_lab.switch_address(lab.record().plan), "key": key}
    ends(agent(lab, "n1", "off", **host), 0)
    marked = eventually(lambda: osd()["up"] and osd()["down_at"], "its living OSD comes back")
    unblock(lab, host["plug"])
    ends(agent(lab, "n1", "off", **host), 0)
    expect(osd()["down_at"] == marked, "a repeated cut marks no OSD down")


@needs(nodes=2, vms=1, members="nobody", ceph="apart")
def test_a_missing_route_does_not_hide_an_incomplete_plug(lab: Lab) -> None:
    key = make_key(lab)
    first, second = addresses(lab, "n2")
    note = "inquest/client.inquest/uses/n2"
    ceph_line.command(lab.name, "config-key set", key=note, val=f"{first} {second}")
    # The agent looks routes up for port 9. Only those look-ups fail, so the monitor still answers.
    lab.must("n2", *"ip rule add dport 9 unreachable".split())
    ends(agent(lab, "n2", "status", key=key, plug=first), 1, f"reaches Ceph from {second}")
    ends(agent(lab, "n1", "off", key=key, plug=first), 1, f"reaches Ceph from {second}")
    lab.must("n2", *"ip rule del dport 9 unreachable".split())
    ends(agent(lab, "n2", "status", key=key, plug=first), 0)


@needs(nodes=2, vms=1, members="nobody", ceph="apart")
def test_a_removed_machine_and_its_successor_are_told_apart(lab: Lab) -> None:
    key = make_key(lab)
    own, old = set(addresses(lab, "n2")), "203.0.113.9"
    ends(agent(lab, "n1", "off", key=key, nodename="gone"), 0)
    ends(agent(lab, "n2", "on", key=key), 1, "action=on and nodename=gone")
    expect(set(blocked(lab)) == own, f"a new name lifts no cut: {blocked(lab)}")
    ends(agent(lab, "n1", "on", key=key, nodename="gone"), 0)
    expect(not blocked(lab), f"the remedy works: {blocked(lab)}")

    ends(agent(lab, "n1", "off", key=key, plug=old), 0)
    ends(agent(lab, "n2", "status", key=key), 0)
    unblock(lab, old)
    ends(agent(lab, "n1", "off", key=key, plug=old), 0)
    expect(set(blocked(lab)) == {old}, f"the old machine's cut is renewed: {blocked(lab)}")
    ends(agent(lab, "n1", "off", key=key, plug="203.0.113.10"), 1, "reaches Ceph from")


@needs(nodes=2, vms=1, members="nobody", ceph="apart")
def test_it_fails_in_one_line_and_by_its_deadline(lab):
    key = make_key(lab)
    (reader,) = ceph_line.command(
        lab.name, "auth get-or-create", entity="client.reader", caps=["mon", "allow r"]
    )
    for words, options in {
        "write the node's IP addresses": {"plug": "n2.example.org"},
        "from 1 to 600": {"timeout": "30s"},
        "cannot log in": {"key": reader["key"]},
        "check its key": {"key": "not-a-key"},
        "may not change the blocklist": {"username": "reader", "key": reader["key"]},
    }.items():
        done = agent(lab, "n1", "off", **{"key": key, **options})
        ends(done, 1, words)
        expect(key not in done.err and reader["key"] not in done.err, "it prints no key")
    ends(lab.run("n1", "fence_ceph", "--wrong"), 1, "see --help")

    monitor = ceph_lab.monitor_id(lab.name)
    os.kill(monitor, signal.SIGSTOP)
    for action in ("off", "on", "status", "monitor"):
        ends(agent(lab, "n1", action, key=key, timeout="1"), 1, "do not answer within 1 s")
    os.kill(monitor, signal.SIGCONT)
    expect(not blocked(lab), f"nothing is blocked: {blocked(lab)}")
