"""The wizard and the real ufw, firewalld and nftables, each inside a node."""

from __future__ import annotations

import re

import power
from check import eventually, expect, needs
from lab_steps.migration_tls import wizard
from lab_steps.setup import address
from laboratory import Lab
from unpacked import unpacked

INSTALL = f"""stage=/run/firewall; {power.overlaid("/usr")}
cp -r "$0/usr" "$0/etc" /
[ ! -d "$0/lib" ] || cp -r "$0/lib" /usr
"""
START_UFW = """for tool in iptables ip6tables iptables-restore ip6tables-restore; do
    ln -sf xtables-nft-multi /usr/sbin/$tool
done
cp /usr/share/ufw/ufw.conf /usr/share/ufw/*.rules /etc/ufw
sed -i /^IPT_SYSCTL/d /etc/default/ufw
ufw logging off
ufw --force enable
"""
START_FIREWALLD = """grep -q ^messagebus: /etc/passwd || useradd --system messagebus
policy=/usr/share/polkit-1/actions/org.fedoraproject.FirewallD1
ln -sf $policy.server.policy.choice $policy.policy
mkdir -p /run/dbus
dbus-daemon --system --fork
firewall-offline-cmd --zone=dmz --add-interface=eth0
firewalld
"""
CHAIN = "inet filter input"
LISTEN = """import socket
own = socket.socket(type=socket.SOCK_DGRAM)
own.bind(("", 7742))
own.settimeout(1)
own.recv(1)
"""
SEND = 'while sleep 0.1; do echo >/dev/udp/"$0"/7742; done </dev/null >/dev/null 2>&1 &'
OPEN = "live_migration = true\nfirewall = true"


def begin(lab: Lab) -> None:
    """n2 is no member yet, and sends to the port for panic messages."""
    lab.make_cluster(["n1"])
    lab.must("n2", "bash", "-c", SEND, address(lab, "n1"))


def hears(lab: Lab, port: int = 7742) -> bool:
    return lab.run("n1", "/usr/bin/python3", "-c", LISTEN.replace("7742", str(port))).code == 0


def expect_detours_to_pass(lab: Lab, *bound_to_eth0: str) -> None:
    """n2 sends to n1's address on lan-a, by way of lan-b."""
    lab.must("n1", *bound_to_eth0)
    own, other = address(lab, "n1"), address(lab, "n1", 1)
    lab.must("n2", "ip", "route", "add", own, "via", other, "src", address(lab, "n2"))
    lab.must("n2", "bash", "-c", SEND.replace("7742", "3300"), own)
    expect(not hears(lab, 3300), "the rule is bound to its interface")
    for is_first in (True, False):
        said = wizard(lab, "n1", f"{OPEN}\ndetours = true")
        expect(("for detours" in said) == is_first, f"it adds the rules once: {said}")
    eventually(lambda: hears(lab, 3300), "the detour passes")
    lab.must("n2", "ip", "route", "del", own)


def expect_opened_when_asked(lab: Lab, reload: str, listing: str, bound_rule: str) -> None:
    begin(lab)
    expect("need these rules" in wizard(lab, "n1", "") and not hears(lab), "unasked, it stays shut")
    wizard(lab, "n1", OPEN)
    eventually(lambda: hears(lab), "a coming node is heard")
    lab.must("n1", *reload.split())
    expect("16514" in lab.must("n1", *listing.split()).out, "migrations pass too")
    expect("need these rules" not in wizard(lab, "n1", OPEN), "the rules have been stored")
    expect_detours_to_pass(lab, *bound_rule.split())
    lab.join("n1", "n2")


@needs(nodes=2, vms=1, members="nobody", bound=600, slow=True)
def test_ufw(lab: Lab) -> None:
    lab.must("n1", "sh", "-ec", INSTALL + START_UFW, unpacked("ufw"))
    expect_opened_when_asked(lab, "ufw reload", "ufw status",
                             "ufw allow in on eth0 to any port 3300 proto udp")


@needs(nodes=2, vms=1, members="nobody", bound=900, slow=True)
def test_firewalld(lab: Lab) -> None:
    lab.must("n1", "sh", "-ec", INSTALL + START_FIREWALLD, unpacked("firewalld"))
    eventually(lambda: lab.run("n1", "firewall-cmd", "--state").code == 0, "firewalld runs", 60)
    expect_opened_when_asked(lab, "firewall-cmd --reload", "firewall-cmd --zone=dmz --list-all",
                             "firewall-cmd --zone=dmz --add-port=3300/udp")


@needs(nodes=2, vms=1, members="nobody", bound=600)
def test_nftables(lab: Lab) -> None:
    begin(lab)
    lab.must("n1", "nft", f"""add table inet filter
        add chain {CHAIN} {{ type filter hook input priority filter; }}
        add rule {CHAIN} iif lo accept; add rule {CHAIN} tcp dport 23 drop""")
    expect("nftables" not in wizard(lab, "n1", ""), "an open chain needs no rules")
    lab.must("n1", "nft", f"add rule {CHAIN} counter drop")
    expect("nftables" in wizard(lab, "n1", ""), "a last rule closes it")
    lab.must("n1", "nft", f"""flush chain {CHAIN}; add rule {CHAIN} iif lo accept
        add chain {CHAIN} {{ policy drop; }}""")
    rules = re.findall("ip6? saddr .*? accept", wizard(lab, "n1", OPEN))
    expect(any("16514" in rule for rule in rules) and not hears(lab), f"it only shows {rules}")
    for rule in rules:
        lab.must("n1", "nft", f"insert rule {CHAIN} {rule}")
    eventually(lambda: hears(lab), "they work")
    lab.join("n1", "n2")
