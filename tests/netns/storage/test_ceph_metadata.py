"""fence_ceph against real metadata servers of CephFS."""

from __future__ import annotations

import time
from typing import Any

import ceph_line
import power
from ceph_fencing import addresses, make_key
from check import eventually, expect, needs
from lab_steps.cephfs import await_server, make_file_system, servers, start_server
from laboratory import Lab

CAPS_OF_0_5 = (
    'allow r, allow command "osd blocklist", allow command "osd down", '
    'allow command "config-key dump" with key prefix inquest/, '
    'allow command "config-key set" with key prefix inquest/'
)
# It keeps its session, as a node's mount does.
MOUNT = """import cephfs, time
files = cephfs.LibCephFS(conffile="/etc/ceph/ceph.conf")
files.mount()
files.mkdir("/isos", 0o755)
open("/run/mounted", "w").close()
time.sleep(3600)
"""


def fence(lab: Lab, node: str, action: str, **options: str) -> None:
    usual = {"nodename": node, "plug": ",".join(addresses(lab, node)), "action": action}
    text = "".join(f"{name}={value}\n" for name, value in (usual | options).items())
    lab.must("n1", "fence_ceph", text=text)


@needs(nodes=3, vms=1, members="nobody", ceph="apart")
def test_a_standby_replaces_the_server_of_a_fenced_node(lab: Lab) -> None:
    def ceph(prefix: str, **arguments: Any) -> Any:
        return ceph_line.command(lab.name, prefix, **arguments)

    # So only the agent can have replaced a server.
    ceph("config set", who="global", name="mds_beacon_grace", value="600")
    make_file_system(lab)
    start_server(lab, "n2a", "up:active")
    start_server(lab, "n2b", "up:standby")
    start_server(lab, "n3a", "up:standby")
    lab.must("n2", "tee", "/run/mount.py", text=MOUNT)
    power.launch(lab.record(), "n2", "/usr/bin/python3 /run/mount.py", "/var/log/mount.log")
    eventually(lambda: lab.run("n2", "test", "-e", "/run/mounted").code == 0, "n2 mounts it", 60)
    key, before = make_key(lab), servers(lab)
    (old,) = ceph("auth get-or-create", entity="client.old", caps=["mon", CAPS_OF_0_5])
    lab.kill("n2")
    now = str(int(time.time()))
    for action in ("off", "mark-dead", "on"):
        fence(lab, "n2", action, username="old", key=old["key"], started_before=now)
    expect(servers(lab) == before, f"the agent fails no server without the right: {servers(lab)}")

    fence(lab, "n2", "off", key=key)
    expect(set(servers(lab)) == {"n3a"}, f"both servers of n2 are gone: {servers(lab)}")
    # Ceph would wait 45 s for the mount of n2, if that were not blocked.
    await_server(lab, "n3a", "up:active", 30)

    start_server(lab, "n1a", "up:standby")
    lab.kill("n3")
    fence(lab, "n3", "mark-dead", key=key, started_before=now)
    expect("n3a" in servers(lab), f"a server that has become active since stays: {servers(lab)}")
    fence(lab, "n3", "mark-dead", key=key, started_before=str(int(time.time()) + 1))
    await_server(lab, "n1a", "up:active", 30)
