"""The real QEMU guest agent, inside a guest with Linux: its health check, and a shutdown."""

from __future__ import annotations

import json
import time
from typing import Any

import linux_guest
import proxmox
from check import ask, eventually, expect, needs
from chores import must
from guests import await_boot, expect_no_twins, hosts
from laboratory import Lab

GUEST = "vm1"
PATIENCE = 240
HEALTH_TIMEOUT = 10
# The guest writes on for a while without its agent, and then hangs.
FAILURE = "sleep 2; kill -STOP $(pidof qemu-ga); sleep 45; touch /run/hangs"
SEND = """import socket, sys
with socket.socket(socket.AF_UNIX) as line:
    line.connect(sys.argv[1])
    line.sendall(sys.argv[2].encode() + b"\\n")
    while b'"pid"' not in (answer := line.recv(4096)):
        assert answer
"""


def run_in_guest(lab: Lab, node: str, script: str) -> None:
    arguments = {"path": "/bin/sh", "arg": ["-c", script]}
    command = json.dumps({"execute": "guest-exec", "arguments": arguments})
    if lab.record().plan.proxmox:
        channel = f"/run/qemu-server/{proxmox.vm_id(GUEST)}.qga"
        lab.must(node, "/usr/bin/python3", "-c", SEND, channel, command)
    else:
        must(lab, node, "qemu-agent-command", GUEST, command)


def shown(lab: Lab) -> Any:
    (vm,) = ask(lab, "n3", "vm", "list")["vms"]
    return vm


def remarks(lab: Lab) -> str:
    return " ".join(one["what"] for one in shown(lab)["findings"])


def await_healthy(lab: Lab, boot: int) -> None:
    """Only a check that has not passed for its timeout is shown."""
    await_boot(lab, GUEST, boot, PATIENCE)
    time.sleep(2 * HEALTH_TIMEOUT)
    eventually(lambda: not remarks(lab), "its agent passes", PATIENCE, lambda: remarks(lab))


def check_fail_over_and_shut_down(lab: Lab) -> None:
    await_boot(lab, GUEST, 1, PATIENCE)
    terms = f"--nodes n1,n2 --prefer n1 --health agent --health-timeout {HEALTH_TIMEOUT}s"
    lab.must("n1", "inquest", "vm", "guard", GUEST, *terms.split())
    await_healthy(lab, 1)

    run_in_guest(lab, "n1", FAILURE)
    eventually(lambda: "may still be at work" in remarks(lab), "a guest that writes runs on")
    await_healthy(lab, 2)
    (failure,) = shown(lab)["failures"]
    expect("its guest agent does not answer" in failure["why"], f"it was hung: {failure}")

    (host,) = hosts(lab, GUEST)
    lab.kill(host)
    await_healthy(lab, 3)

    expect(not linux_guest.shutdown_arguments(lab, GUEST), "no shutdown so far")
    lab.must("n3", "inquest", "vm", "stop", GUEST)
    expect("-P" in linux_guest.shutdown_arguments(lab, GUEST), "the agent has powered it off")
    expect(not hosts(lab, GUEST), "its QEMU has ended")
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", bound=900)
def test_the_real_agent_on_libvirt(lab: Lab) -> None:
    linux_guest.install(lab, GUEST)
    must(lab, "n1", "define", f"/etc/libvirt/{GUEST}.xml")
    must(lab, "n1", "start", GUEST)
    check_fail_over_and_shut_down(lab)


@needs(nodes=3, vms=1, proxmox=True, members="ledger", bound=900)
def test_the_real_agent_on_proxmox(lab: Lab) -> None:
    linux_guest.install(lab, GUEST)
    lab.must("n1", "qm", "start", proxmox.vm_id(GUEST))
    check_fail_over_and_shut_down(lab)
