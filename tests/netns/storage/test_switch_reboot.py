"""The only switch reboots, under a cluster on Ceph that the wizard has set up."""

from __future__ import annotations

import tomllib

import guarding
from bmc import Bmc
from ceph_fencing import await_ready, blocked
from check import await_all, eventually, expect, needs, status, stays
from guests import expect_no_twins, hosts, start_guarded, ticks
from lab_steps.setup import Answers, at_terminal, bmcs_on_a_switch, inviting, login, wizard
from laboratory import Lab
from service_lab import on_switch
from ticker import last_tick

NODES = ("n1", "n2", "n3")
HOMES = {"vm1": "n1", "vm2": "n3"}
# The wizard would propose its slow timing in a container.
BARE_METAL = """mount -t tmpfs tmpfs /usr/local/sbin
    ln -s /bin/true /usr/local/sbin/systemd-detect-virt"""


def set_up(lab: Lab, bmcs: dict[str, Bmc]) -> None:
    lab.must("n1", "sh", "-ec", BARE_METAL)
    first: Answers = {"Create": "create", "share one switch": "yes"}
    tokens = wizard(lab, "n1", {**first, **login(bmcs["n1"]), **inviting(lab, "n2", "n3")})
    wizard(lab, "n2", {"Create": "join", "Token": tokens[0], **login(bmcs["n2"])})
    last: Answers = {"Create": "join", "Token": tokens[1], **login(bmcs["n3"]), "Apply": "10"}
    screen = at_terminal(lab, "n3", last)
    expect("may answer on the network that long" in screen, "the wizard says the price")
    expect(status(lab, "n3")["armed"], "Enter arms the cluster")
    agreed = tomllib.loads(lab.must("n3", "inquest", "config", "show").out)
    timing, recovery = agreed["timing"], agreed["recovery"]
    expect((timing["lease"], timing["condemn_after"]) == ("4m", "10s"), f"{timing}")
    expect(recovery["on_storage_loss"] == recovery["on_network_loss"] == "recover", f"{recovery}")
    await_ready(lab)


def set_ports(lab: Lab, node: str, state: str) -> None:
    """The lab has a bridge for each network. Here they stand for two VLANs of one switch."""
    plan = lab.record().plan
    on_switch(lab, *(f"link set {plan.port(node, path)} {state}" for path in plan.path_list()))


@needs(nodes=3, vms=2, members="nobody", ceph="apart", watchdog="mux", live_moves=True,
       on_request=True, bound=900)
def test_a_reboot_of_the_only_switch_restarts_no_guest(lab: Lab) -> None:
    with bmcs_on_a_switch(lab) as bmcs:
        set_up(lab, bmcs)
        for guest, node in HOMES.items():
            start_guarded(lab, node, guest)

        def harm() -> list[object]:
            gone = [guest for guest, node in HOMES.items() if hosts(lab, guest) != [node]]
            off = [node for node, bmc in bmcs.items() if bmc.switched]
            return [*gone, *off, *guarding.resets(lab.name)]

        for node in NODES:
            set_ports(lab, node, "down")
        stays(lab, 120, harm, "the guests run while the switch is away")
        expect(not ticks(lab, "vm1"), "Ceph lies behind the switch")
        for node in NODES:
            set_ports(lab, node, "up")
            stays(lab, 30, harm, f"the ports of {node} are back")
        stays(lab, 120, harm, "nothing follows, also once the cluster's patience has ended")

        await_all(lab, "alive")
        eventually(lambda: all(ticks(lab, guest) for guest in HOMES), "the guests write again")
        boots = [tick and tick.boot for tick in (last_tick(lab.name, guest) for guest in HOMES)]
        expect(boots == [1, 1] and not harm(), f"no guest has restarted: {boots}, {harm()}")
        expect(not blocked(lab), f"Ceph blocks nobody: {blocked(lab)}")
        expect_no_twins(lab)
