"""A whole rack: what the verbs of `./dev rack` do, as one class that the tests use too."""

from __future__ import annotations

import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path as FilePath

import bmcs
import boot_image
from laboratory import Output
from layout import CABLES, CARDS, SWITCHES, TRUNK, Port, check_leg, check_switch, node_names
from machine import SHARED_FILE, Machine, dial
from power import BINARIES
from record import MARK, marked_processes
from shell import LabError, UsageError, need
from state import FILE, FOLDER, NAME, Bmc, State, locked
from switches import CONTROL

SWITCHES_START_LIMIT = 30.0
SHARED_BYTES = 64 << 20
WAYS = ("in", "out")
DELAY_MAX = 10_000
# A full queue fails each send. One that holds its packets fills the senders' buffers first.
QUEUES = {"held": "tbf rate 8bit burst 1600 limit 100mb", "full": "pfifo limit 0"}
FLAP_SECONDS = 1.5  # the kernel reports at most one change of a carrier per second


class Rack:
    """The rack of this tree; it exists between `up` and `down`."""

    # -- life of the rack

    def up(self, nodes: int, programs: str = "") -> None:
        """Boots everything. On any failure, also Ctrl-C, nothing stays behind."""
        need("qemu-system-x86_64", "busybox", "tini", "ip", "ipmi_sim", "mkfs.ext4")
        if FILE.exists():
            raise LabError("a rack is already up: run './dev rack down' first")
        state = State(nodes, programs_folder(programs))
        names = node_names(nodes)
        if not os.access(FilePath(state.programs) / "inquestd", os.X_OK):
            raise LabError(f"inquestd is not in {state.programs}: run './dev build'")
        kernel = boot_image.kernel()
        self.down()
        try:
            FOLDER.mkdir(mode=0o700)
            (FOLDER / "first-files").write_bytes(boot_image.first_files(kernel))
            with (FOLDER / SHARED_FILE).open("wb") as disk:
                disk.truncate(SHARED_BYTES)
            start_switches(names)
            state.bmcs = {node: Bmc(bmcs.free_port()) for node in names}
            state.save()
            self._boot(state, names)
            power_bmcs(state)
            # They boot at the same time, whoever is waited for.
            for node in names:
                self.await_boot(node)
        except BaseException:
            self.down()
            raise

    def _boot(self, state: State, nodes: list[str]) -> None:
        kernel = boot_image.kernel() / "vmlinux"
        for node in nodes:
            machine = Machine(FOLDER, node)
            state.machines[node] = machine.power_on(kernel, FOLDER / "first-files", state.programs)
        state.save()
        for node in nodes:  # what it finds when it looks is how its cables are
            set_carriers(state, node)

    def await_boot(self, node: str) -> None:
        """Until the machine takes commands; its network is set up then."""
        process = State.load().machines[node]
        assert process
        Machine(FOLDER, node).await_boot(process)

    def down(self) -> None:
        """Ends everything that belongs to the rack, also when its state was lost."""
        left = marked_processes(NAME)
        while left:
            for process in left:
                process.kill()
            time.sleep(0.02)
            left = marked_processes(NAME)
        shutil.rmtree(FOLDER, ignore_errors=True)

    def state(self) -> State:
        return State.load()

    # -- power

    def power_off(self, node: str) -> None:
        """As if the cable was pulled: what the machine had in memory is gone."""
        state = self._with(node)
        process = state.machines[node]
        assert process
        process.kill()
        # Its first thread ends before the others, which still hold its sockets and disks.
        while process.alive() or len(glob.glob(f"/proc/{process.pid}/task/*")) > 1:
            time.sleep(0.01)

    def power_on(self, node: str) -> None:
        self.switch_on(node)
        self.await_boot(node)

    def switch_on(self, node: str) -> None:
        """Does not wait for its boot."""
        with locked():
            state = State.load()
            check_node(state, node)
            if state.is_on(node):
                raise LabError(f"{node} is on already")
            self._boot(state, [node])

    def panic(self, node: str) -> None:
        """Its kernel panics, and boots again."""
        self._with(node)
        # In a moment, for it must answer first.
        crash = "(sleep 0.5; echo c >/proc/sysrq-trigger) </dev/null >/dev/null 2>&1 &"
        self.must(node, "sh", "-c", f"echo 1 >/proc/sys/kernel/sysrq; {crash}")

    def freeze(self, node: str) -> None:
        """The machine stands still; its clocks go on, and it finds them ahead when it thaws."""
        process = self._with(node).machines[node]
        assert process
        process.signal(signal.SIGSTOP)

    def thaw(self, node: str) -> None:
        with locked():
            process = self._with(node).machines[node]
            assert process
            process.signal(signal.SIGCONT)
            set_carriers(State.load(), node)

    def bmc_dead(self, node: str) -> None:
        """The node's BMC has no power; the node runs on. `heal` mends it."""
        with locked():
            state = State.load()
            check_node(state, node)
            bmc = state.bmcs[node]
            if bmc.process:
                bmc.process.kill()
            bmc.process = None
            state.save()

    # -- cables and switches

    def unplug(self, node: str, leg: str) -> None:
        """The cable is out: both ends see it."""
        with cabling() as state:
            state.unplugged.add(port_of(state, node, leg))

    def plug(self, node: str, leg: str) -> None:
        with cabling() as state:
            state.unplugged.discard(port_of(state, node, leg))

    def swap(self, node: str) -> None:
        """The cables of the node's legs change places, so each leads to the other's switch."""
        with cabling() as state:
            check_node(state, node)
            state.swapped ^= {node}

    def deafen(self, node: str, leg: str) -> None:
        """The switch's port drops everything, and nobody sees it: the carrier stays."""
        with cabling() as state:
            state.deaf.add(port_of(state, node, leg))

    def narrow(self, node: str, leg: str) -> None:
        """The switch's port has a smaller MTU than the card, and drops longer frames silently."""
        with cabling() as state:
            state.narrow.add(port_of(state, node, leg))

    def stick(self, node: str, leg: str, queue: str = "held") -> None:
        """The card keeps its carrier and receives, but nothing leaves its transmit queue."""
        card = CARDS[check_leg(leg)]
        with cabling() as state:
            check_node(state, node)
            state.stuck.add((node, card))
        self.must(node, "tc", "qdisc", "replace", "dev", card, "root", *QUEUES[queue].split())

    def flap(self, node: str, leg: str, times: int = 5) -> None:
        """The carrier goes and comes. The call returns when it is back for the last time."""
        for change in (self.unplug, self.plug) * times:
            change(node, leg)
            time.sleep(FLAP_SECONDS)

    def cut_trunk(self) -> None:
        """Both switches work, but do not reach each other."""
        with cabling() as state:
            state.deaf |= {(switch, TRUNK) for switch in SWITCHES.values()}

    def prune(self, node: str, vlan: int) -> None:
        """The node's ports on all switches lack the VLAN."""
        with cabling() as state:
            check_node(state, node)
            state.pruned.add((node, vlan))

    def roughen(
        self, node: str, leg: str, loss: float = 0, delay: float = 0, ways: tuple[str, ...] = WAYS
    ) -> None:
        """Of what goes to the node on this leg ("in"), or comes from it ("out"), so many percent
        are lost, and the rest is so many milliseconds late; both zero: all is well there."""
        if not 0 <= loss <= 100 or not 0 <= delay <= DELAY_MAX:
            raise UsageError(f"loss is 0 to 100 percent, delay 0 to {DELAY_MAX} ms")
        with cabling() as state:
            for way in ways:
                where = (*port_of(state, node, leg), way)
                state.rough.pop(where, None)
                if loss or delay:
                    state.rough[where] = (loss, delay)

    def cut(self, switch: str) -> None:
        """The switch loses its power."""
        with cabling() as state:
            state.dead.add(check_switch(switch))

    def connect_only(self, nodes: list[str]) -> None:
        """Cables and switches are well, but each switch connects these nodes and nobody else."""
        with cabling() as state:
            state.unplugged.clear()
            state.rough.clear()
            apart = [TRUNK, *(set(state.node_names()) - set(nodes))]
            state.deaf = {(switch, port) for switch in SWITCHES.values() for port in apart}

    def learnt_by_switches(self) -> dict[str, list[list[str]]]:
        """Which address each switch has heard at which port since this was asked last."""
        return tell_switches({"learnt": None})

    def heal(self) -> None:
        """Every switch, port, cable, card and BMC is as it should be."""
        with cabling() as state:
            state.dead.clear()
            state.unplugged.clear()
            state.swapped.clear()
            state.deaf.clear()
            state.pruned.clear()
            state.rough.clear()
            state.narrow.clear()
            # A frozen machine takes no command, so its card waits for the next call.
            freed = {(node, card) for node, card in state.stuck if not state.is_frozen(node)}
            state.stuck -= freed
            power_bmcs(state)
        for node, card in freed:
            if state.is_on(node):
                self.run(node, "tc", "qdisc", "del", "dev", card, "root")

    # -- commands

    def run(self, node: str, *argv: str, timeout: float = 60, text: str = "") -> Output:
        """`text` is what the command finds on its standard input."""
        self._with(node)
        try:
            return Machine(FOLDER, node).run(list(argv), timeout, text)
        except OSError as failure:
            raise LabError(f"{node} does not answer: {failure}: it may still boot") from None

    def must(self, node: str, *argv: str, timeout: float = 60, text: str = "") -> Output:
        done = self.run(node, *argv, timeout=timeout, text=text)
        if done.code != 0:
            why = (done.err or done.out).strip() or f"exit code {done.code}"
            raise LabError(f"{node}: {' '.join(argv)}: {why}")
        return done

    def log(self, node: str) -> str:
        """All that the node's daemon has written since the test began."""
        try:
            return (Machine(FOLDER, node).share / "inquestd.log").read_text(errors="replace")
        except OSError:
            return ""

    def _with(self, node: str) -> State:
        """The state of a rack in which this node is on."""
        state = State.load()
        check_node(state, node)
        if not state.is_on(node):
            raise LabError(f"{node} is off: run './dev rack power-on {node}'")
        return state


def programs_folder(chosen: str) -> str:
    return str(FilePath(chosen or BINARIES).resolve())


def check_node(state: State, node: str) -> None:
    if node not in state.node_names():
        raise UsageError(f"no node {node}: this rack has {' '.join(state.node_names())}")


def start_switches(nodes: list[str]) -> None:
    with (FOLDER / "switches.log").open("wb") as log:
        subprocess.Popen(
            [sys.executable, str(FilePath(__file__).with_name("switches.py")), str(FOLDER), *nodes],
            env={MARK: NAME},
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
    deadline = time.monotonic() + SWITCHES_START_LIMIT
    while not (FOLDER / CONTROL).exists():
        if time.monotonic() > deadline:
            raise LabError(f"the switches do not start: {(FOLDER / 'switches.log').read_text()}")
        time.sleep(0.02)


def tell_switches(order: dict) -> dict:
    """Their answer; what was ordered holds then."""
    with dial(FOLDER / CONTROL, 30) as control, control.makefile("rw") as line:
        line.write(json.dumps(order) + "\n")
        line.flush()
        return json.loads(line.readline())


def power_bmcs(state: State) -> None:
    """Those without power get it."""
    for node, bmc in state.bmcs.items():
        if bmc.process is None or not bmc.process.alive():
            bmc.process = bmcs.start(FOLDER, node, bmc.port)
    state.save()


def port_of(state: State, node: str, leg: str) -> Port:
    check_node(state, node)
    return state.switch_of(node, check_leg(leg)), node


@contextlib.contextmanager
def cabling() -> Iterator[State]:
    """What is changed of the state in here holds in the switches and machines afterwards."""
    with locked():
        state = State.load()
        yield state
        state.save()
        # The switches first: a frame must not pass where the carrier is already gone.
        tell_switches(
            {
                "close": sorted(state.closed_ports()),
                "rough": state.rough_ways(),
                "swapped": sorted(state.swapped),
                "pruned": sorted(state.pruned),
                "narrow": sorted(state.narrow),
            }
        )
        for node in state.node_names():
            if state.is_on(node) and not state.is_frozen(node):
                set_carriers(state, node)


def set_carriers(state: State, node: str) -> None:
    for leg in CABLES:
        Machine(FOLDER, node).set_carrier(leg, state.has_carrier(node, leg))
