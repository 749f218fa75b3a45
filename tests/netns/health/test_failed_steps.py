"""A background step that fails is an item on every node, and the item ends with its cause."""

from __future__ import annotations

import proxmox
from check import ask, eventually, expect, needs
from lab_steps.health import Item, health, items_of
from lab_steps.migration_tls import set_up
from laboratory import Lab

READ_ONLY = "mount --bind /etc/pki /etc/pki; mount -o remount,bind,ro /etc/pki"
QDEVICE = """quorum {
  device {
    model: net
    net {
      algorithm: lms
      host: 192.0.2.9
    }
  }
}
"""
# The rows of corosync-quorumtool 3.1.7, with corosync-qnetd alive and dead.
VOTES = "         1          1    A,V,NMW 192.0.2.1 (local)"
NO_VOTE = "         1          1   A,NV,NMW 192.0.2.1 (local)"


def await_item(lab: Lab, name: str, saying: str) -> Item:
    def item() -> Item:
        return items_of(health(lab, "n1")).get(name, {})

    eventually(lambda: saying in str(item()), f"n1 lists {name}", 90, item)
    print(lab.run("n1", "inquest", "health").out)
    return item()


def await_end(lab: Lab, name: str) -> None:
    eventually(lambda: name not in items_of(health(lab, "n1")), f"{name} ends", 60)


@needs(nodes=2, vms=1, members="ledger", bound=420)
def test_a_certificate_and_a_filter_for_migrations(lab: Lab) -> None:
    name = "step-failed n2/inquest-migration"
    set_up(lab, "n2")
    lab.must("n2", "sh", "-ec", READ_ONLY + "; mount --bind /bin/false /usr/sbin/nft")
    lab.must("n1", "inquest", "rekey")
    await_item(lab, name, "cannot filter port 16514")
    item = await_item(lab, name, "cannot renew the certificate")
    expect("/etc/pki" in item["cause"], f"it names the file: {item}")
    lab.must("n2", "sh", "-ec", "mount -o remount,bind,rw /etc/pki; umount /usr/sbin/nft")
    await_end(lab, name)


def let_corosync_say(lab: Lab, row: str) -> None:
    script = "cat >/tmp/tool; chmod +x /tmp/tool; mv /tmp/tool /usr/sbin/corosync-quorumtool"
    lab.must("n1", "sh", "-ec", script, text=f"#!/bin/sh\necho '{row}'\n")


@needs(nodes=3, vms=1, proxmox=True, members="ledger", ipmi=True, bound=300)
def test_a_dead_qdevice(lab: Lab) -> None:
    def is_hopeless() -> bool:
        return "corosync has no quorum without it" in str(ask(lab, "n1", "capacity")["forecast"])

    let_corosync_say(lab, NO_VOTE)
    with (proxmox.store(lab.name) / "corosync.conf").open("a") as file:
        file.write(QDEVICE)
    await_item(lab, "qdevice-no-vote n1", "192.0.2.9, so no VM would start")
    print(lab.run("n1", "inquest", "capacity").out)
    expect(is_hopeless(), "the forecast knows it")
    let_corosync_say(lab, VOTES)
    await_end(lab, "qdevice-no-vote n1")
    eventually(lambda: not is_hopeless(), "the forecast recovers")
