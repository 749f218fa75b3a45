"""The short election of fence_ceph, with five real monitors on the loopback of one node."""

from __future__ import annotations

import json
from typing import Any

from check import eventually, expect, needs, stays
from laboratory import Lab

OPTION = "mon_election_timeout"
ENDLESS = 3600
# mon.1 is the leader, and gets lost. The agent finds only the socket of mon.2.
SOCKET = "/run/ceph/ceph-mon.2.asok"
MONITORS = f"""set -e; mkdir /run/five; cd /run/five
cat >ceph.conf <<END
[global]
fsid = 00000000-0000-4000-a000-000000000005
mon host = 127.0.0.2
auth cluster required = none
auth service required = none
auth client required = none
run dir = /run/five
mon data = /run/five/\\$name
log file = ""
mon cluster log file = ""
mon data avail crit = 0
mon lease = {ENDLESS}
[mon.2]
{OPTION} = {ENDLESS}
admin socket = {SOCKET}
END
monmaptool --create --fsid 00000000-0000-4000-a000-000000000005 map \\
    $(for i in 1 2 3 4 5; do echo --addv $i v2:127.0.0.$i:3300; done)
for i in 1 2 3 4 5; do
    ceph-mon -c ceph.conf --mkfs -i $i --monmap map
    ceph-mon -c /run/five/ceph.conf -i $i --pid-file /run/five/$i.pid </dev/null >$i.out 2>&1
done
"""
KILLED_AGENT = f"""
import itertools, os, signal, socket, sys
sys.path.insert(0, "/usr/sbin/ceph.d")
import ceph_admin_socket
requests, sent = ceph_admin_socket.short_election("{SOCKET}"), itertools.count(1)
def send_and_die(line, request):
    line.send(request)
    if next(sent) == int(sys.argv[1]):
        os.kill(os.getpid(), signal.SIGKILL)
socket.socket.sendall = send_and_die
ceph_admin_socket.ask_in_order("{SOCKET}", requests)
"""


def tell(lab: Lab, command: str) -> str:
    return lab.must("n1", "ceph", "--admin-daemon", SOCKET, *command.split()).out


def status(lab: Lab) -> Any:
    return json.loads(tell(lab, "mon_status"))


def setting(lab: Lab) -> Any:
    """The value from each of its sources."""
    return json.loads(tell(lab, "config diff"))["diff"][OPTION]


def start_monitors(lab: Lab) -> None:
    """If mon.2 misses the first election, its endless timeout never lets it call another one."""
    def has_all() -> bool:
        lab.must("n1", "sleep", "2")
        said = status(lab)
        if said["state"] == "electing":
            tell(lab, "quorum enter")
        return len(said["quorum"]) == 5

    lab.must("n1", "sh", "-c", MONITORS)
    eventually(has_all, "all five have a quorum", 120, seen=lambda: status(lab))


def elect(lab: Lab) -> None:
    """Only a short election can end. On a slow machine it may lack a vote, and is repeated."""
    def has_won() -> bool:
        lab.must("n1", "fence_ceph", "--action=elect", "--plug=127.0.0.1")
        lab.must("n1", "sleep", "1.5")
        return bool(status(lab)["quorum"] == [1, 2, 3, 4])

    eventually(has_won, "the other four have a quorum", 120, seen=lambda: status(lab))


def expect_long_election(lab: Lab) -> None:
    tell(lab, "quorum enter")
    stays(lab, 3, lambda: status(lab)["state"] != "electing", "the next election is long again")


@needs(nodes=2, vms=1, members="nobody", ceph="apart", bound=420)
def test_one_election_is_short_and_the_timeout_is_restored(lab: Lab) -> None:
    start_monitors(lab)
    from_file = setting(lab)
    lab.must("n1", "sh", "-c", "kill -STOP $(cat /run/five/1.pid)")
    elect(lab)
    expect(setting(lab) == from_file, f"no runtime value is left: {setting(lab)}")
    expect_long_election(lab)

    for count in "123":
        done = lab.run("n1", "/usr/bin/python3", "-Bc", KILLED_AGENT, count)
        expect(done.code not in (0, 1), f"it is killed after {count} requests: {done}")
        expect(setting(lab) == from_file, f"it leaves nothing after {count}: {setting(lab)}")
    expect_long_election(lab)

    tell(lab, f"config set {OPTION} {ENDLESS + 0.5}")
    at_runtime = setting(lab)
    elect(lab)
    expect(setting(lab) == at_runtime, f"the administrator's runtime value stays: {setting(lab)}")
    expect_long_election(lab)
