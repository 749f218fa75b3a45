"""The stand-in does what three real nodes of Proxmox VE 9 were seen to do."""

from __future__ import annotations

import signal

import hypervisor
from check import eventually, expect, needs
from guests import await_boot, hosts
from laboratory import Lab

VMS = "/etc/pve/nodes/{}/qemu-server"
ASSERTION = "/etc/systemd/system/101.scope.d"
# Node, command, whether it succeeds, and a part of what it says.
Row = tuple[str, str, bool, str]
WITH_QUORUM = [
    ("n2", "qm start 101", False, "Configuration file 'nodes/n2/qemu-server/101.conf' does not"),
    ("n2", f"echo >{VMS.format('n2')}/101.conf", False, "File exists"),
    ("n1", "ln -s a /etc/pve/b || chmod 777 /etc/pve/storage.cfg", False, ""),
    ("n1", "qm set 101 --lock backup --hookscript local:x; qm start 101", False, "locked (backup)"),
    ("n1", "qm unlock 101; qm start 101", False, "hookscript error"),
    ("n1", f"mkdir {ASSERTION}; echo AssertPathExists=/run/%N >{ASSERTION}/a.conf", True, ""),
    ("n1", "qm set 101 --delete hookscript; qm start 101", False, "systemd job failed"),
    ("n1", "touch /run/101; qm start 101; qm start 101", False, "VM 101 already running"),
    ("n1", "qm migrate 101 n3 --online", True, "starting migration of VM"),
    ("n3", "qm status 101", True, "status: running"),
]
WITHOUT_QUORUM = [
    ("n3", "echo >/etc/pve/x", False, "Permission denied"),
    ("n3", "cat /etc/pve/.vmlist", True, '"node": "n3"'),
    ("n3", "qm stop 101 && qm stop 101", True, ""),
    ("n3", "qm start 101", False, "cluster not ready - no quorum?"),
    ("n1", f"mv {VMS.format('n3')}/101.conf {VMS.format('n1')}", True, ""),
    ("n1", "ha-manager add vm:101; qm start 101", True, "Requesting HA start"),
]


def compare(lab: Lab, rows: list[Row]) -> None:
    for node, command, succeeds, words in rows:
        said = lab.run(node, "sh", "-c", command)
        expect((said.code == 0) == succeeds and words in said.out + said.err, f"{command}: {said}")


@needs(nodes=3, vms=1, proxmox=True, members="nobody")
def test_as_seen(lab):
    compare(lab, WITH_QUORUM)
    lab.cut("n3", "lan-a")
    eventually(lambda: '"quorate": 0' in lab.must("n3", "cat", "/etc/pve/.members").out, "n3 knows")
    compare(lab, WITHOUT_QUORUM)
    await_boot(lab, "vm1", 2)
    lab.must("n1", "sh", "-ec", "ha-manager remove vm:101; qm shutdown 101")
    expect(not hosts(lab, "vm1"), "qmeventd has ended its QEMU")
    lab.must("n3", "sh", "-ec", "pvecm expected 1; echo >/etc/pve/x")
    hypervisor.send(lab.record(), "n1", "pmxcfs", signal.SIGKILL)
    eventually(lambda: "not connected" in lab.run("n1", "ls", "/etc/pve").err, "ENOTCONN")
