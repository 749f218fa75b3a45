"""A machine reads its own BMC: ipmi_sim behind QEMU's KCS interface, the kernel's ipmi_si, and the
real ipmitool. It is one machine beside the rack, and its cables lead nowhere."""

from __future__ import annotations

import contextlib
import re
import select
import shutil
import socket
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

import bmcs
import boot_image
import daemons
import pytest
from bmc import Bmc
from check import eventually, expect
from laboratory import Output
from layout import BMC_ADDRESS, BOND_PATH, address
from machine import SHARED_FILE, Machine
from stage import on

NODE = "n1"
PATIENCE = 600
OTHER_ADDRESS = "198.51.100.77"
# ipmi_sim asks this program for its LAN settings.
LAN_SETTINGS = """#!/bin/sh
shift
for name; do
    case $name in
        ip_addr) echo "$name:{}" ;;
        ip_addr_src) echo "$name:static" ;;
        *mac_addr) echo "$name:00:00:00:00:00:00" ;;
        *_ip_addr | subnet_mask) echo "$name:0.0.0.0" ;;
        *) echo "$name:0" ;;
    esac
done
"""
ANSWERS = f"""cluster = "rack"
paths = ["{BOND_PATH}={address(NODE)}@switches"]
timing = "slow"
watchdog = "none"
mend_bonds = false
[bmc]
address = "{BMC_ADDRESS}:{{}}"
user = "{bmcs.USER}"
password = "{bmcs.PASSWORD}"
"""
# The line between QEMU and ipmi_sim (hw/ipmi/ipmi_bmc_extern.c): a message is a number, the network
# function, the command, its data and a checksum. Three bytes are special, and escaped elsewhere.
END_OF_MESSAGE, END_OF_COMMAND, ESCAPE = b"\xa0", b"\xa1", b"\xaa"
GET_SYSTEM_GUID, ITS_ANSWER = b"\x18\x37", b"\x1c\x37\x00"


def unescaped(frame: bytes) -> bytes:
    return re.sub(ESCAPE + b"(.)", lambda found: bytes([found[1][0] & ~0x10]), frame)


def framed(message: bytes) -> bytes:
    whole = message + bytes([-sum(message) % 256])
    special = b"[" + END_OF_MESSAGE + END_OF_COMMAND + ESCAPE + b"]"
    return re.sub(special, lambda one: ESCAPE + bytes([one[0][0] | 0x10]), whole) + END_OF_MESSAGE


class BuiltInBmc(Bmc):
    """ipmi_sim answers Get System GUID only over the LAN. So a relay answers it on the host's line,
    and passes all else on."""

    def __init__(self) -> None:
        super().__init__(port=bmcs.free_port())
        self.host_line = self._folder / "host.sock"
        with socket.create_server((self.address, 0)) as probe:
            self._serial_port = probe.getsockname()[1]

    def report_address(self, reported: str) -> None:
        (self._folder / "settings").write_text(LAN_SETTINGS.format(reported))

    def plug_in(self) -> None:
        program, conf = self._folder / "settings", self._folder / "lan.conf"
        self.report_address(BMC_ADDRESS)
        program.chmod(0o700)
        text = conf.read_text().replace("endlan", f'  lan_config_program "{program}"\nendlan')
        conf.write_text(f"{text}serial 15 {self.address} {self._serial_port} codec VM\n")
        super().plug_in()
        door = socket.create_server(str(self.host_line), family=socket.AF_UNIX)
        threading.Thread(target=self._relay, args=(door,), daemon=True).start()

    def _relay(self, door: socket.socket) -> None:
        with (
            contextlib.suppress(ConnectionError), door, door.accept()[0] as host,
            socket.create_connection((self.address, self._serial_port)) as simulator,
        ):
            frame = b""
            while byte := (sender := select.select([simulator, host], [], [])[0][0]).recv(1):
                if sender is simulator:
                    host.sendall(byte)
                    continue
                frame += byte
                message = unescaped(frame)
                if byte == END_OF_MESSAGE and message[1:3] == GET_SYSTEM_GUID:
                    host.sendall(framed(message[:1] + ITS_ANSWER + bytes.fromhex(self.guid)))
                elif byte in (END_OF_MESSAGE, END_OF_COMMAND):
                    simulator.sendall(frame)
                else:
                    continue
                frame = b""


class Board(Machine):
    def __init__(self, folder: Path, bmc: BuiltInBmc) -> None:
        super().__init__(folder, NODE)
        self.bmc = bmc

    def command_line(self, kernel: Path, first_files: Path, programs: str) -> list[str]:
        return [
            *super().command_line(kernel, first_files, programs),
            *("-chardev", f"socket,id=ipmi,path={self.bmc.host_line},reconnect=1"),
            *("-device", "ipmi-bmc-extern,id=board,chardev=ipmi"),
            *("-device", "isa-ipmi-kcs,bmc=board"),
        ]

    def shell(self, script: str, text: str = "") -> Output:
        done = self.run(["sh", "-ec", script], PATIENCE, text)
        print(done.out, done.err)
        return done

    def set_up(self, more: str = "") -> tuple[int, str]:
        done = self.shell("inquest setup --answers - 2>&1", ANSWERS.format(self.bmc.port) + more)
        return done.code, " ".join(done.out.split())

    def load_drivers(self) -> None:
        for file in boot_image.load_order(boot_image.kernel(), ("ipmi_si", "ipmi_devintf")):
            shutil.copy(file, self.share)
            self.shell(f"/busybox insmod /share/{file.name}")
        eventually(lambda: self.shell("test -c /dev/ipmi0").code == 0, "ipmi_si finds the BMC")


@pytest.fixture
def board(binaries: Path) -> Iterator[Board]:
    kernel = boot_image.kernel()
    bmc = BuiltInBmc()
    with tempfile.TemporaryDirectory(prefix="inquest-board-") as place, bmc:
        machine = Board(Path(place), bmc)
        Path(place, SHARED_FILE).write_bytes(bytes(1 << 20))
        (first_files := Path(place, "first-files")).write_bytes(boot_image.first_files(kernel))
        process = machine.power_on(kernel / "vmlinux", first_files, str(binaries.resolve()))
        try:
            machine.await_boot(process)
            yield machine
        finally:
            process.kill()


@on(smoke=True)
def test_a_host_reads_its_own_bmc(board: Board) -> None:
    def logged() -> str:
        return board.shell("grep identity /var/lib/inquest/inquestd.log").out

    board.load_drivers()
    fenced = "setsid inquest-fenced </dev/null >/share/inquest-fenced.log 2>&1 &"
    board.shell(f"{daemons.COPY}; mkdir -p /run/inquest; {fenced}")

    board.bmc.report_address(OTHER_ADDRESS)
    code, said = board.set_up()
    expect(code != 0 and "reports another address" in said, "setup refuses it as a neighbour's")

    board.bmc.report_address(BMC_ADDRESS)
    # A busy emulated processor needs longer for fence_ipmilan than setup waits.
    code, said = board.set_up("keep_untested = true\n")
    expect(code == 0 and "reports another address" not in said, "setup takes the host's own BMC")
    # The other members compare what they read over the LAN with this.
    login = f"-H {BMC_ADDRESS} -p {board.bmc.port} -U {bmcs.USER} -P {bmcs.PASSWORD}"
    guid = "".join(board.shell(f"ipmitool -I lanplus -C 3 {login} raw 6 0x37").out.split())
    expect(len(guid) == 32, "it shows its identity over the LAN")
    eventually(lambda: f"this host's BMC is {guid}" in logged(), "inquestd reads the same", 180)
    expect(not board.bmc.switched, "nothing was switched")
