"""Full-size probes find a switch port with too small an MTU, on a UDP path and on one of frames."""

from __future__ import annotations

import subprocess

import wires
from check import accusations, ask, await_all, eventually, expect, needs
from lab_steps.frame_path import LEG, found_with_frames
from lab_steps.health import await_items
from laboratory import Lab
from service_lab import on_switch, switch

# A rule drops the frames, because a veth with a smaller MTU would tell the sender. Each port is
# one byte too narrow, in one direction.
NARROW = """table bridge narrow { chain f { type filter hook forward priority 0;
    iifname a-n2 meta length > 1499 drop; oifname b-n3 meta length > 8999 drop; }; }"""


@needs(nodes=3, paths=2, members="nobody", bound=300)
def test_health_names_a_port_that_drops_full_size_frames(lab: Lab) -> None:
    for node in lab.record().plan.node_names():
        on_switch(lab, f"link set b-{node} mtu 9000")
        lab.must(node, "ip", "link", "set", "eth1", "mtu", "9000")
    # A node with a larger MTU than its peers raises no alarm.
    lab.must("n1", "ip", "link", "set", "eth0", "mtu", "9000")
    names = found_with_frames(lab)
    await_all(lab, "alive", names)
    subprocess.run([*wires.inside(switch(lab)), "nft", NARROW], check=True)

    def says(command: str) -> str:
        return " ".join(lab.run("n1", "inquest", command).out.split())

    eventually(
        lambda: all(part in says("health") for part in ("port eth0 of n2", "port eth1 of n3")),
        "health names both ports", 90, seen=lambda: says("health"),
    )
    await_items(lab, names, "path-mtu lan-a", f"path-mtu {LEG}")
    doctor = says("doctor")
    expect("full MTU (9000 bytes) to or from n3" in doctor, f"doctor warns too: {doctor}")
    expect("469" not in doctor, f"what knet has not measured is no MTU: {doctor}")
    expect(not accusations(lab, "n1"), "no verdict follows")
    refused = ask(lab, "n1", "doctor")["refused"]
    expect(not {"magic", "oversized"} & set(refused), f"no probe is a bad datagram: {refused}")
