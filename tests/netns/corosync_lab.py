"""A real corosync in the nodes of a lab, its QDevice, and what its log says."""

from __future__ import annotations

import datetime
import re
import shutil
import signal
import time
from pathlib import Path as FilePath

import hypervisor
import power
import proxmox
from check import eventually
from laboratory import Lab
from plan import Plan, number
from shell import need
from unpacked import unpacked

WHOLE_BOUND = 120.0
CONFIGURATION = """\
totem {{
  version: 2
  cluster_name: bench
  transport: knet
  crypto_cipher: aes256
  crypto_hash: sha256
{totem}}}
nodelist {{
{nodes}}}
quorum {{
  provider: corosync_votequorum
}}
system {{
  move_to_root_cgroup: no
}}
logging {{
  to_stderr: no
  to_syslog: no
  to_logfile: yes
  logfile: /var/log/{log}.log
  timestamp: hires
}}
"""
PROVIDER = "  provider: corosync_votequorum\n"
# As pvecm writes it for an even number of nodes, but without TLS.
QDEVICE = """\
  device {{
    model: net
    net {{
      algorithm: ffsplit
      host: {}
      tls: off
    }}
    votes: 1
  }}
"""


def configuration(plan: Plan, totem: str = "", log: str = "corosync", paths: str = "*") -> str:
    """`totem`: more lines of that section. Each of the `paths` carries a link."""
    nodes = ""
    for node in plan.node_names():
        rings = "".join(
            f"    ring{link}_addr: {plan.address(node, path)}\n"
            for link, path in enumerate(plan.match_paths(paths))
        )
        nodes += f"  node {{\n    name: {node}\n    nodeid: {number(node)}\n{rings}  }}\n"
    return CONFIGURATION.format(totem=totem, nodes=nodes, log=log)


def logged(log: FilePath, words: str) -> list[tuple[float, str]]:
    """When corosync wrote each line with these words, and the rest of that line."""
    year = time.localtime().tm_year
    found = []
    for line in log.read_text(errors="replace").splitlines() if log.exists() else []:
        stamp = re.match(r"\w{3} \d\d \d\d:\d\d:\d\d\.\d+", line) if words in line else None
        if stamp:
            when = datetime.datetime.strptime(f"{year} {stamp[0]}", "%Y %b %d %H:%M:%S.%f")
            found.append((when.timestamp(), line.partition(words)[2]))
    return found


def start(lab: Lab, node: str, conf: str) -> None:
    need("corosync")
    script = (
        "mkdir -p /etc/corosync /var/lib/corosync; cat > /etc/corosync/corosync.conf; "
        "umask 077; head -c 256 /dev/zero > /etc/corosync/authkey"
    )
    lab.must(node, "sh", "-ec", script, text=conf)
    power.launch(lab.record(), node, "corosync -f", "/dev/null")


def await_whole(lab: Lab) -> None:
    nodes = lab.record().plan.node_names()

    def is_whole() -> bool:
        said = [lab.run(node, "corosync-quorumtool", "-s").out for node in nodes]
        return all(re.search(rf"Nodes:\s+{len(nodes)}\b", one) for one in said)

    eventually(is_whole, "corosync has all its members", WHOLE_BOUND, pause=0.2)


def start_on(lab: Lab, path: str) -> None:
    """In all nodes, with one link and the default timers."""
    plan = lab.record().plan
    for node in plan.node_names():
        start(lab, node, configuration(plan, paths=path))
    await_whole(lab)


def times_of(lab: Lab, node: str, words: str, since: float) -> list[float]:
    log = power.home(lab.record(), node) / "log/corosync.log"
    return [at for at, _ in logged(log, words) if at >= since]


def membership_changes(lab: Lab, since: float) -> int:
    """Of the node that has seen most. A lost token counts even if the same members return."""
    nodes = lab.record().plan.node_names()
    return max(len(times_of(lab, node, "A new membership", since)) for node in nodes)


def add_qdevice(lab: Lab, hosts: list[str], arbiter: str) -> None:
    """Leaves only `hosts` in the stand-in's cluster, which then follows a real corosync, with the
    QDevice that `pvecm qdevice setup` adds. `arbiter` becomes a machine without Proxmox VE."""
    record, files = lab.record(), proxmox.store(lab.name)
    path = record.plan.path_list()[0]
    device = QDEVICE.format(record.plan.address(arbiter, path))
    conf = configuration(Plan(nodes=len(hosts), paths=1))
    for program in ("inquest-guardd", "qmeventd", "pve-ha-lrm"):
        hypervisor.send(record, arbiter, program, signal.SIGKILL)
    for node in (*hosts, arbiter):
        hypervisor.end(record, node)
    lab.must(arbiter, "sh", "-ec", "umount -lc /etc/pve; rmdir /etc/pve")
    shutil.rmtree(files / "nodes" / arbiter)
    (files / "corosync.conf").write_text(conf.replace(PROVIDER, PROVIDER + device))
    start_qnetd(lab, arbiter)
    for node in hosts:
        proxmox.start(record, node)
        start_with_qdevice(lab, node)


def start_qnetd(lab: Lab, node: str) -> None:
    lab.must(node, "mkdir", "-p", "/run/corosync-qnetd")
    program = f"{unpacked('corosync-qnetd')}/usr/bin/corosync-qnetd"
    power.launch(lab.record(), node, f"{program} -f -s off", "/var/log/qnetd.log")


def start_with_qdevice(lab: Lab, node: str) -> None:
    """Also after each boot of the node."""
    start(lab, node, (proxmox.store(lab.name) / "corosync.conf").read_text())
    eventually(lambda: lab.run(node, "corosync-cmapctl", "quorum").code == 0, "corosync answers")
    lab.must(node, "mkdir", "-p", "/run/corosync-qdevice")
    program = f"{unpacked('corosync-qdevice')}/usr/sbin/corosync-qdevice"
    power.launch(lab.record(), node, f"{program} -f", "/var/log/qdevice.log")


def await_votes(lab: Lab, node: str, votes: int) -> None:
    def said() -> str:
        return lab.run(node, "corosync-quorumtool", "-s").out

    wanted = rf"Total votes:\s+{votes}\b"
    eventually(lambda: re.search(wanted, said()), f"{node} has {votes} votes", WHOLE_BOUND, said)
