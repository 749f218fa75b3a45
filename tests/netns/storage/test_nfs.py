"""A failover on NFS. A lab has no NFS, so its guards read mount tables that call the shared folder
one, and a process holds the dead node's lock. tests/rack/test_nfs.py has the real server."""

from __future__ import annotations

import re
import shutil
from typing import Any

import power
import ticker
from check import ask, eventually, expect, needs, stays
from chores import on_source, shown, source_of
from guests import await_boot, expect_no_twins, start_guarded
from laboratory import Lab

IMAGE = "/srv/vm1.img"
# As Linux 6.1 prints them, without the other options and the counters.
MOUNTINFO = "nfs4 192.0.2.9:/vms rw,vers=4.2,local_lock=none,addr=192.0.2.9"
NFS_4 = (
    "device 192.0.2.9:/vms mounted on /srv with fstype nfs4 statvers=1.1\n"
    "\topts:\trw,vers=4.2,local_lock=none\n"
    "\tnfsv4:\tsessions,pnfs=not configured,lease_time=600,lease_expired=0\n"
)
NFS_3 = (
    "device 192.0.2.9:/vms mounted on /srv with fstype nfs statvers=1.1\n"
    "\topts:\trw,vers=3,local_lock=none\n"
)
HOLDER = f"qemu-io -f raw -c 'sleep 9999999' {IMAGE}"


def show_as_nfs(lab: Lab, node: str) -> None:
    table = lab.must(node, "cat", "/proc/self/mountinfo").out
    table = re.sub(r"( /srv .* - )fuse.*", rf"\g<1>{MOUNTINFO}", table)
    for name, text in (("mountinfo", table), ("mountstats", NFS_4)):
        cover = f"mount --bind /run/{name} /proc/$(pidof inquest-guardd)/{name}"
        lab.must(node, "sh", "-ec", f"cat >/run/{name}; {cover}", text=text)


def lock_check(lab: Lab, word: str) -> Any:
    def found() -> Any:
        checks = ask(lab, "n2", "doctor")["checks"]
        return [one for one in checks if one["name"] == "NFS locks" and word in str(one)]

    return eventually(found, f"doctor says {word!r}", 120)[0]


@needs(nodes=3, vms=1, members="ledger")
def test_a_vm_waits_for_a_dead_clients_lock_and_says_so(lab: Lab) -> None:
    def vm() -> Any:
        return shown(lab, "n3", "vm1")

    shutil.copy(ticker.disk_file(lab.name, "vm1"), ticker.shared_folder(lab.name) / "vm1.img")
    definition = power.home(lab.record(), "n1") / "libvirt/etc/vm1.xml"
    definition.write_text(on_source("vm1", *source_of(IMAGE)))
    for node in ("n1", "n2", "n3"):
        show_as_nfs(lab, node)
    start_guarded(lab, "n1", "vm1", "--nodes", "n1,n2")
    check = lock_check(lab, "about 10m00s")
    expect(check["state"] == "ok" and "nfs:192.0.2.9:/vms" in str(check), f"{check}")

    holder = power.launch(lab.record(), "n2", HOLDER, "/dev/null")
    eventually(lambda: " 100 101" in lab.must("n2", "cat", "/proc/locks").out, "it is locked")
    lab.kill("n1")
    eventually(lambda: vm()["state"] == "vetoed", "the VM waits on n2", 120, vm)
    reason = "frees a dead node's lock about 10m00s after"
    stays(lab, 5, lambda: reason not in vm()["why"] and vm(), "its reason names the wait")
    explained = " ".join(lab.run("n3", "inquest", "explain", "vm1").out.split())
    expect(reason in explained, f"so does `inquest explain`: {explained}")

    lab.must("n2", "sh", "-c", "cat >/run/mountstats", text=NFS_3)
    expect(lock_check(lab, "uses NFS 3")["state"] == "warning", "doctor warns of NFS 3")
    eventually(lambda: "boot that node" in vm()["why"], "the reason has the remedy", seen=vm)

    lab.must("n2", "kill", str(holder))
    await_boot(lab, "vm1", 2)
    expect(not vm()["failures"], f"the wait has cost it no restart: {vm()}")
    expect_no_twins(lab)
