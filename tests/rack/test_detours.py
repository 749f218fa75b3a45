"""A real bond and a network for RDMA stand in for each other (docs/reference/detours.md)."""

from __future__ import annotations

import itertools
from functools import partial

import daemons
import founding
from check import eventually, path_states, stays, verdicts
from evidence import expect_nobody_condemned
from layout import BOND, BOND_PATH, CABLES, IB, IB_CARD, SWITCHES, address, ib_address
from rack import Rack
from service_cluster import powered_off_afterwards
from stage import on

DEAD_SECONDS = 15
#: A detour outlasts its fault by 30 s, and for longer after a stall of an emulated machine.
RETURN_BOUND = 300.0
SERVER = """
import socket, sys
line = socket.create_server((sys.argv[1], 7000)).accept()[0]
while data := line.recv(65536):
    line.sendall(data)
"""
#: Sends full-size frames, and prints the time of each answer.
CLIENT = """
import socket, sys, time
line = socket.create_connection((sys.argv[1], 7000))
answers = line.makefile("rb")
while line.sendall(bytes(4000)) or answers.read(4000):
    print(time.monotonic(), flush=True)
    time.sleep(0.1)
"""


class Connection:
    """From n1 to that address of n2."""

    def __init__(self, rack: Rack, to: str) -> None:
        self.rack, self.log = rack, f"/tmp/answers-{to}"
        launch = f'setsid python3 -c "$0" {to} </dev/null >{self.log} 2>/dev/null &'
        rack.must("n2", "sh", "-c", launch, SERVER)
        eventually(lambda: f"{to}:7000" in rack.must("n2", "ss", "-ltn").out, "n2 listens")
        rack.must("n1", "sh", "-c", launch, CLIENT)
        self.judged = len(eventually(self.answers, "n2 answers")) - 1

    def answers(self) -> list[float]:
        return [*map(float, self.rack.run("n1", "cat", self.log).out.split("\n")[:-1])]

    def expect_answers(self, when: str) -> None:
        """Prints the longest pause since the last call. `./dev bench detours` has its goal."""
        count = len(self.answers())
        eventually(lambda: len(self.answers()) > count, f"{when}: the connection goes on")
        times = self.answers()[self.judged:]
        self.judged += len(times) - 1
        pause = max(later - earlier for earlier, later in itertools.pairwise(times))
        # TCP skips a retransmission while the card still holds the first copy.
        skipped = self.rack.must("n1", "nstat", "-z", "TcpExtTCPSpuriousRtxHostQueues").out
        print(f"      {when}: a pause of {pause:.1f} s, "
              f"{skipped.split()[-2]} retransmissions skipped", flush=True)


def card_towards(rack: Rack, node: str, to: str) -> str:
    return rack.must(node, "ip", "route", "get", to).out.partition(" dev ")[2].split()[0]


def lose_network(rack: Rack, path: str) -> None:
    place, switches, own, other = {
        IB: (ib_address, [CABLES[IB]], IB_CARD, BOND),
        BOND_PATH: (address, [*SWITCHES.values()], BOND, IB_CARD),
    }[path]

    def cards() -> set[str]:
        return {card_towards(rack, "n1", place("n2")), card_towards(rack, "n2", place("n1"))}

    def is_fresh() -> bool:
        return path_states(rack, "n1", "n2")[path] == "fresh"

    eventually(lambda: cards() == {own}, f"{path} carries its own traffic", RETURN_BOUND, cards)
    connection = Connection(rack, place("n2"))
    for switch in switches:
        rack.cut(switch)
    eventually(lambda: cards() == {other}, f"both ends go round {path}", seen=cards)
    stays(rack, DEAD_SECONDS, is_fresh, f"no heartbeat of {path} takes the detour")
    connection.expect_answers(f"{path} dies")
    rack.heal()
    eventually(is_fresh, f"{path} recovers")
    eventually(lambda: cards() == {own}, "the routes go", RETURN_BOUND, cards, pause=2)
    connection.expect_answers(f"{path} returns")
    eventually(lambda: {*verdicts(rack, "n1").values()} == {"alive"}, "all are alive")


@on(daemons.make_bare)
def test_a_connection_outlives_each_network(rack: Rack) -> None:
    with powered_off_afterwards(rack):
        for node in rack.state().node_names():
            rack.must(node, "sh", "-c", "echo 2 >/proc/sys/net/ipv4/conf/all/rp_filter")
        founding.found(rack, {}, founding.over_bond_and_ib, founding.RESTART_TIMING)
        recovery = f'[recovery]\nmend_bonds = true\ndetour_over = ["{BOND_PATH}", "{IB}"]\n'
        founding.agree_on(rack, "n1", lambda shown: f"{shown}\n{recovery}")
        quicken = partial(founding.with_timing, timing=founding.HARDWARE_TIMING)
        founding.agree_on(rack, "n1", quicken)
        for path in (IB, BOND_PATH):
            lose_network(rack, path)
        expect_nobody_condemned(rack, "n1")
