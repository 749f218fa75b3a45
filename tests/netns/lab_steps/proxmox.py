"""Guards VMs on the stand-in for Proxmox VE, and waits for them."""

from __future__ import annotations

from check import ask, eventually, expect, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.output import await_words, said
from laboratory import Lab

HOLD = "/run/hold-before-rename"
FILE = "cat /etc/pve/qemu-server/{}.conf"


def await_fit(lab: Lab, node: str) -> None:
    eventually(lambda: node in ask(lab, "n2", "vm", "show", "101")["fits"], f"{node} fits")


def guard(lab: Lab, node: str, *terms: str) -> None:
    start_guarded(lab, node, "vm1", *terms)
    await_words(lab, node, "cat /etc/pve/qemu-server/101.conf", "snippets/inquest")


def settled(lab: Lab, boot: int) -> str:
    """The node on which it runs, and has its file without a lock."""

    def node() -> str:
        where = hosts(lab, "vm1")
        text = said(lab, where[0], "cat /etc/pve/qemu-server/101.conf") if len(where) == 1 else ""
        if "memory" not in text or "lock" in text or not ticks(lab, "vm1"):
            return ""
        vm = ask(lab, where[0], "vm", "show", "101")
        return where[0] if vm["state"] == "running" and not vm["moving_to"] else ""

    found = eventually(node, "vm1 settles", 120, lambda: said(lab, "n2", "inquest vm list"))
    await_boot(lab, "vm1", boot)
    expect_no_twins(lab)
    return str(found)


def allow(lab: Lab, node: str, way: str) -> None:
    lab.must(node, "sh", "-c", f"printf '[proxmox]\n{way} = true\n' >>/etc/inquest/node.toml")


def expect_stays_off(lab: Lab) -> None:
    def shown() -> str:
        return str(ask(lab, "n2", "vm", "show", "101")["state"])

    eventually(lambda: shown() == "stopped", "the cluster takes it as stopped", seen=shown)
    stays(lab, 1, lambda: hosts(lab, "vm1"), "it stays off")


def expect_no_failure(lab: Lab) -> None:
    events = said(lab, "n2", "inquest events")
    expect("crashed" not in events and "could not be" not in events, f"nothing failed: {events}")
