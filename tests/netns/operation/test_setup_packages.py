"""`inquest setup` installs what other nodes lack, with the real apt and a small package."""

from __future__ import annotations

import power
from check import expect, needs
from console import CTRL_C
from lab_steps.setup import at_terminal
from laboratory import Lab
from sshd import Sshd

# The node gets an empty package database and its own /usr. The package, of version $0, links to
# the lab's program.
EMPTY_NODE = f"""stage=/run/layers; {power.overlaid("/usr")}
for folder in /etc/apt /var/cache /var/lib/apt /var/lib/dpkg; do mount -t tmpfs tmpfs $folder; done
mkdir -p /run/programs /var/log/apt /var/cache/apt /etc/apt/apt.conf.d /etc/apt/sources.list.d
touch /var/lib/dpkg/status
mount --bind {power.BIN_INSIDE} /run/programs
mount -t tmpfs tmpfs {power.BIN_INSIDE}
rm -f /usr/bin/inquest /usr/sbin/inquest-guardd
mkdir -p /tmp/tree /tmp/source; cd /tmp/tree
mkdir -p DEBIAN etc usr/bin
ln -s /run/programs/inquest usr/bin
install -D {power.TREE_INSIDE}/packaging/debian/repack usr/share/inquest/repack
echo data >usr/share/inquest/data
echo shipped >etc/inquest.conf
echo /etc/inquest.conf >DEBIAN/conffiles
printf '#!/bin/sh\\ntouch /run/configured\\n' | install /dev/stdin DEBIAN/postinst
printf '%s\\n' 'Package: inquest' "Version: $0" 'Architecture: all' 'Description: test' \\
    'Maintainer: Test <test@example.org>' >DEBIAN/control
dpkg-deb --build . /tmp/source/inquest.deb
"""
ADD_SOURCE = """cd /tmp/source
dpkg-deb --field inquest.deb >Packages
printf '%s\\n' 'Filename: ./inquest.deb' "Size: $(wc -c <inquest.deb)" \\
    "SHA256: $(sha256sum <inquest.deb | cut -c-64)" >>Packages
echo 'deb [trusted=yes] file:/tmp/source ./' >/etc/apt/sources.list
"""


def offer(lab: Lab, nodes: str) -> str:
    return at_terminal(lab, "n1", {"The other nodes": nodes, "try again": CTRL_C}, flags="")


@needs(nodes=4, members="nobody")
def test_from_a_source_or_as_a_copy(lab: Lab) -> None:
    for node in lab.record().plan.node_names():
        lab.must(node, "sh", "-ec", EMPTY_NODE, "1.0+deb12" if node == "n1" else "1.0+deb99")
    Sshd(lab)
    lab.must("n1", "dpkg", "--install", "/tmp/source/inquest.deb")
    lab.must("n3", "sh", "-ec", ADD_SOURCE)
    lab.must("n4", "tee", "-a", "/etc/os-release", text="VERSION_ID=99\n")

    lab.must("n1", "tee", "/usr/share/inquest/data", text="damaged\n")
    expect("data on this node differs from its package" in offer(lab, "n2"), "no damage spreads")
    lab.must("n1", "tee", "/usr/share/inquest/data", text="data\n")

    expect("not debian 99" in offer(lab, "n2 n3 n4"), "another Debian gets no copy")
    for node, version in (("n2", "1.0+deb12"), ("n3", "1.0+deb99")):
        state = lab.must(node, "dpkg-query", "--status", "inquest").out
        expect(f"Version: {version}" in state and "/etc/inquest.conf" in state, f"{node}: {state}")
        lab.must(node, "sh", "-ec", "inquest --version; test -e /run/configured")
        expect("inquest-packages" not in lab.must(node, "ls", "/tmp").out, "no copy stays")
