"""./dev test arm64: the arm64 package is the witness of two nodes of this machine's kind.

QEMU emulates its processor, with the libraries of the root in which it was built. The kernel is
this machine's. So this shows that both kinds agree on tokens, heartbeats and the ledger.
"""

from __future__ import annotations

import platform
import shutil
from pathlib import Path

import pytest

import power
from agreed import voters
from check import await_all, await_verdict, eventually, expect, needs, status
from laboratory import Lab, start_daemon_surely
from shell import need, run

BUILD = Path(__file__).resolve().parents[3] / "build"
PLATFORM = f"debian{platform.freedesktop_os_release().get('VERSION_ID')}-arm64"
WITNESS = "n3"
PATIENCE = 300
# QEMU's user mode refuses this one option. The daemon also works without its stamps.
SHIM = "/opt/no-timestamps.so"
SHIM_SOURCE = """
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
int setsockopt(int socket, int level, int name, const void* value, socklen_t size) {
    if (level == SOL_SOCKET && name == SO_TIMESTAMPNS) return 0;
    return syscall(SYS_setsockopt, socket, level, name, value, size);
}
"""


def install(lab: Lab) -> None:
    """Wrappers take the place of the node's programs, which spares this machine binfmt_misc."""
    (package,) = (BUILD / f"packages-{PLATFORM}").glob("inquest_*_arm64.deb")
    folder = power.home(lab.record(), WITNESS) / "log/arm64"
    run(["dpkg-deb", "--extract", str(package), str(folder)])
    root = str(BUILD / "roots" / PLATFORM)
    compiler = "/usr/bin/aarch64-linux-gnu-gcc -shared -fPIC -x c - -o".split()
    run(["chroot", root, *compiler, SHIM], stdin=SHIM_SOURCE)
    options = f"-cpu cortex-a72 -L {power.TREE_INSIDE}/build/roots/{PLATFORM} -E LD_PRELOAD={SHIM}"
    lab.must(WITNESS, "mount", "-t", "tmpfs", "tmpfs", power.BIN_INSIDE)
    for program in map(Path, ("usr/bin/inquest", "usr/sbin/inquestd")):
        # The lab finds a daemon by the name of its process.
        (folder / program.name).symlink_to(str(shutil.which("qemu-aarch64")))
        emulator = f"/var/log/arm64/{program.name} {options}"
        wrapper = f'#!/bin/sh\nexec {emulator} /var/log/arm64/{program} "$@"\n'
        place = f"{power.BIN_INSIDE}/{program.name}"
        lab.must(WITNESS, "install", "/dev/stdin", place, text=wrapper)


def join(lab: Lab) -> None:
    lab.slow_down()
    addresses = lab.record().plan.placed(WITNESS)
    token = lab.must("n1", "inquest", "invite", WITNESS, "--role", "witness", *addresses).out
    lab.must(WITNESS, "inquest", "join", "-", "--timeout", "170s", text=token)
    await_all(lab, "alive", bound=PATIENCE)
    eventually(lambda: WITNESS in voters(lab, "n1"), "the witness votes", PATIENCE)
    daemon = power.daemon_ids(lab.record(), WITNESS)[0]
    expect("aarch64-linux-gnu/libknet" in Path(f"/proc/{daemon}/maps").read_text(), "it is arm64")


def make_the_quorum(lab: Lab) -> None:
    lab.kill("n2")
    await_verdict(lab, ["n1", WITNESS], "n2", "lost", PATIENCE)
    lab.stop_daemon(WITNESS)
    start_daemon_surely(lab.record(), WITNESS)
    lab.must(WITNESS, "inquest", "remove", "n2", "--timeout", "170s")
    eventually(lambda: len(status(lab, "n1")["peers"]) == 1, "n1 has its change", PATIENCE)
    shown = [lab.must(node, "inquest", "config", "show").out for node in ("n1", WITNESS)]
    expect(shown[0] == shown[1], f"both have the same configuration: {shown}")


@pytest.mark.arm64
@needs(nodes=3, members="nobody", bound=1800.0)
def test_an_arm64_witness_votes(lab: Lab) -> None:
    need("qemu-aarch64")
    install(lab)
    lab.make_cluster(["n1", "n2"])
    join(lab)
    print(lab.run(WITNESS, "inquest", "status").out)
    make_the_quorum(lab)
