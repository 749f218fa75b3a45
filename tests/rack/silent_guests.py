"""Guests of n1 that send nothing unasked, and a client on n2 that times their outages.

The client is on the other switch, and needs no ARP, like a router with a long cache. So after n1
has changed legs, that switch sends to the old place until a frame leaves with the guest's address.
"""

from __future__ import annotations

import itertools
import time

import daemons
from check import expect
from kernel_modules import load_modules
from layout import BOND, address, mac
from rack import Rack

HOST, CLIENT = "n1", "n2"
MACVTAP = "02:1b:00:00:50:99"
BRIDGES = f"""
echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
ip -batch - <<END
address flush dev {BOND}
link add br0 address {mac(HOST, "leg-a")} up type bridge vlan_filtering 1
link set {BOND} master br0
address add {address(HOST)}/24 dev br0
link add br30 up type bridge
link add link {BOND} name {BOND}.30 up master br30 type vlan id 30
link add link {BOND} name {BOND}.40 up type vlan id 40
link add link {BOND}.40 name macvtap0 address {MACVTAP} up type macvtap
END
bridge vlan add dev {BOND} vid 2-4094
"""
#: By VLAN: the guest's bridge, and the address of the client there. The guest's is one higher.
GUESTS = {0: ("br0", 129), 20: ("br0", 133), 30: ("br30", 137)}
TARGETS = {"host": address(HOST)} | {
    f"VLAN {vlan}" if vlan else "guest": f"192.0.2.{at + 1}" for vlan, (_, at) in GUESTS.items()
}
# Each answer to a full-size ping leaves its time in a file.
PING = """
(busybox ping -i {1} -s 1472 {0} | while read -r line; do
    case $line in *from*) read -r now _ </proc/uptime; echo $now ;; esac
done) </dev/null >>/tmp/answers-{0} 2>&1 &
"""


def add_guest(rack: Rack, vlan: int) -> None:
    bridge, at = GUESTS[vlan]
    name, own = f"guest{vlan}", f"02:1b:00:00:50:{vlan:02}"
    script = f"""
ip netns add {name}
ip netns exec {name} sh -c 'echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6'
ip link add {name} up master {bridge} type veth peer name eth0 address {own} netns {name}
ip -n {name} -batch - <<END
link set eth0 up
address add 192.0.2.{at + 1}/30 dev eth0
neigh add 192.0.2.{at} lladdr {mac(CLIENT, "leg-a")} dev eth0
END
"""
    if vlan and bridge == "br0":
        script += f"bridge vlan del dev {name} vid 1\n"
        script += f"bridge vlan add dev {name} vid {vlan} pvid untagged\n"
    rack.must(HOST, "sh", "-ec", script)
    link = f"{BOND}.{vlan}" if vlan else BOND
    lines = f"link add link {BOND} name {link} up type vlan id {vlan}\n" if vlan else ""
    lines += f"address add 192.0.2.{at}/30 dev {link}\n"
    lines += f"neigh add 192.0.2.{at + 1} lladdr {own} dev {link}\n"
    rack.must(CLIENT, "ip", "-batch", "-", text=lines)


def build(rack: Rack) -> None:
    """Only a boot removes what this adds."""
    load_modules(rack, [HOST, CLIENT], ("8021q", "bridge", "veth", "macvtap"))
    rack.must(HOST, "sh", "-ec", BRIDGES)
    for vlan in GUESTS:
        add_guest(rack, vlan)


def start_client(rack: Rack, interval: float) -> None:
    rack.must(CLIENT, "sh", "-c", "".join(PING.format(one, interval) for one in TARGETS.values()))


def restore(rack: Rack) -> None:
    """Heals the rack, and puts the host on sw-a and the client on sw-b."""
    rack.heal()
    daemons.use_leg(rack, HOST, "leg-a")
    daemons.use_leg(rack, CLIENT, "leg-b")
    rack.learnt_by_switches()
    Outages(rack).expect_over()


class Outages:
    """The gaps between the client's answers, from now on."""

    def __init__(self, rack: Rack) -> None:
        self.rack = rack
        self.began = self.now()

    def now(self) -> float:
        return float(self.rack.must(CLIENT, "cat", "/proc/uptime").out.split()[0])

    def longest(self, bound: float) -> dict[str, float | None]:
        """Waits until every target answers again. None: it has not within `bound` seconds."""
        settled = self.now() + 1
        script = "".join(f"cat /tmp/answers-{one}; echo /;" for one in TARGETS.values())
        while True:
            time.sleep(2)
            files = self.rack.must(CLIENT, "sh", "-c", script).out.split("/")
            found = {name: self.gap(text, settled) for name, text in zip(TARGETS, files)}
            if None not in found.values() or self.now() > settled + bound:
                return found

    def gap(self, text: str, settled: float) -> float | None:
        times = [self.began, *(one for one in map(float, text.split()) if one > self.began)]
        if times[-1] < settled:
            return None
        return round(max(after - before for before, after in itertools.pairwise(times)), 1)

    def expect_over(self) -> dict[str, float | None]:
        found = self.longest(60)
        expect(None not in found.values(), f"the host and its guests answer: {found}")
        return found
