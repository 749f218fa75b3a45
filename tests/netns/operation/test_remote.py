"""The commands that reach other nodes, with a real sshd."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import power
import proxmox
from check import await_all, eventually, expect, needs, status
from console import Line
from guests import await_boot, hosts, ticks
from laboratory import Lab, Output
from sshd import Sshd
from upgrading import NODES, install, undisturbed_guests

SHARE = ("inquest", "notify", "secret", "chat", "--all")
URL = "https://chat.example.org/"
# It installs nothing, notes the content of its last argument, and fails while /run/broken exists.
APT = """#!/bin/sh
for file; do :; done
echo Reading package lists...
[ -e /run/installed ] || echo Inst inquest
[ "$2" != --yes ] || { [ ! -e /run/broken ] && cp "$file" /run/installed; }
"""
OFFLINE_APT = """#!/bin/sh
echo Reading package lists...
[ "$2" != --error-on=any ] || exit 100
"""


def having(lab: Lab, text: str, file: str = "/etc/inquest/notify") -> list[str]:
    return [node for node in NODES if lab.run(node, "grep", "-rF", text, file).code == 0]


def expect_refusal(done: Output, *parts: str) -> None:
    expect(done.code == 1 and all(part in done.err for part in parts), f"{parts}: {done}")


def at_terminal(lab: Lab, typed: str, *answers: tuple[str, str]) -> str:
    """Runs a command on n1, and returns its exit code."""
    line = Line()
    argv, env = lab.command("n1", ["script", "-qc", f"{typed}; echo END=$?", "/dev/null"])
    with line.ours, line.theirs:
        ends = line.theirs.fileno()
        with subprocess.Popen(argv, env=env, stdin=ends, stdout=ends) as terminal:
            try:
                for question, answer in answers:
                    line.wait_for(question)
                    line.send(answer)
                return line.wait_for(r"END=(\d+)\n")[1]
            finally:
                terminal.kill()


def await_unguarded_vm(lab: Lab) -> None:
    def rooms() -> list[dict]:
        return json.loads(lab.run("n1", "inquest", "vm", "list", "--json").out)["rooms"]

    eventually(lambda: all(room["ready"] for room in rooms()), "each guard reports")
    eventually(lambda: [room["unguarded_vms"] for room in rooms()] == [0, 1, 0], "n2 runs one")


@needs(nodes=3, members="ledger")
def test_a_secret_reaches_only_known_hosts(lab: Lab) -> None:
    ssh = Sshd(lab)
    lab.must("n1", "inquest", "notify", "add", "chat", "--webhook", "slack", text=URL + "first")
    for changed, piped in ((True, ""), (False, "\n")):
        done = lab.must("n1", *SHARE, "--json", text=piped)
        expect(json.loads(done.out) == {"changed": changed}, "its JSON")
    expect(having(lab, URL + "first") == NODES, "it was typed once")

    ssh.file("n1", "config").write_text("StrictHostKeyChecking no\n")
    ssh.change_host_key("n2")
    expect_refusal(lab.run("n1", *SHARE, text=URL + "second"), "has changed", "ssh-keygen -R n2")
    lab.must("n1", "ssh-keygen", "-R", "n2")
    expect_refusal(lab.run("n1", *SHARE), "n2: its host key is unknown")
    for answer, code, nodes in (("no", "1", ["n1", "n3"]), ("yes", "0", NODES)):
        answers = (("not shown", ""), (r"(?s)SHA256:.*\)\? ", answer))
        expect(at_terminal(lab, " ".join(SHARE), *answers) == code, f"{answer} gives {code}")
        expect(having(lab, URL + "second") == nodes, f"after {answer}, {nodes} have it")

    lab.cut("n2", "lan-a")
    lab.must("n1", *SHARE, text=URL + "third")
    expect(having(lab, URL + "third") == NODES, "one path is enough")
    lab.heal_all()

    ssh.stop("n2")
    lab.must("n3", "mount", "-t", "tmpfs", "tmpfs", power.BIN_INSIDE)
    expect_refusal(lab.run("n1", *SHARE), "n2: it is unreachable", "n3 cannot run inquest")
    lab.must("n3", "umount", power.BIN_INSIDE)
    lab.must("n1", "sed", "-i", "/ n2$/d; s/ n3$/ n3 n2/", "/etc/hosts")
    key = ssh.file("n3", "host_key.pub").read_text()
    ssh.file("n1", "known_hosts").write_text(f"n2,n3 {key}")
    expect_refusal(lab.run("n1", *SHARE), "ssh reaches n3 of the cluster")
    ssh.file("n3", "authorized_keys").unlink()
    expect_refusal(lab.run("n1", *SHARE), "n3: it does not admit root")


@needs(nodes=3, vms=2, members="ledger")
def test_guard_finds_the_node_on_libvirt(lab: Lab) -> None:
    Sshd(lab)
    name = "it's $HOME"
    for node in ("n1", "n2"):
        lab.must(node, "virsh", "define", "/etc/libvirt/vm1.xml")
    lab.must("n2", "virsh", "start", "vm1")
    await_boot(lab, "vm1", 1)
    await_unguarded_vm(lab)
    probes = ["192.0.2.201", "192.0.2.202"]
    done = lab.must("n1", *"inquest vm guard vm1 --json --priority 7".split(),
                    *(f"--probe={one}" for one in probes))
    expect(json.loads(done.out)["guarded"] == "vm1", f"{done}")
    vm = json.loads(lab.run("n2", "inquest", "vm", "show", "vm1", "--json").out)
    expect((vm["owner"], vm["priority"], vm["probes"]) == ("n2", 7, probes), f"{vm}")
    expect(hosts(lab, "vm1") == ["n2"] and ticks(lab, "vm1"), "the copy that runs is guarded")

    expect_refusal(lab.run("n1", "inquest", "vm", "guard", name), "is not guarded")
    for node in ("n2", "n3"):
        lab.must(node, "virsh", "define", "/etc/libvirt/vm2.xml")
        lab.must(node, "virsh", "domrename", "vm2", name)
    expect_refusal(lab.run("n1", "inquest", "vm", "guard", name), "n2 and n3 each have")
    lab.must("n2", "virsh", "undefine", name)
    expect(f"{name} is guarded" in lab.must("n1", "inquest", "vm", "guard", name).out, "from n3")


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_guard_finds_the_node_on_proxmox(lab: Lab) -> None:
    ssh = Sshd(lab)
    proxmox.place(lab.name, "vm1", "n2")
    ssh.change_host_key("n2")
    expect_refusal(lab.run("n1", "inquest", "vm", "guard", "vm1"), "is on n2", "pvecm updatecerts")
    ssh.publish_host_keys()
    code = at_terminal(lab, "inquest vm guard vm1", (r"watchdog to 101\? ", "n"))
    expect(code == "0", "n2 asks its question here, and guards the VM")
    expect("101" in lab.run("n2", "inquest", "vm", "list").out, "it is listed")


@needs(nodes=3, members="nobody")
def test_upgrade_all_leaves_out_a_witness_without_ssh(lab: Lab) -> None:
    lab.make_cluster(["n1", "n2"])
    placed = lab.record().plan.placed("n3")
    token = lab.must("n1", "inquest", "invite", "n3", "--role", "witness", *placed).out
    lab.must("n3", "inquest", "join", "-", text=token)
    Sshd(lab).stop("n3")
    lab.must("n2", "install", "/dev/stdin", "/tmp/offline", text=OFFLINE_APT)
    for node, apt in (("n1", "/bin/echo"), ("n2", "/tmp/offline")):
        lab.must(node, "mount", "--bind", apt, "/usr/bin/apt-get")
    done = lab.must("n1", "inquest", "upgrade", "--all")
    expect("apt on n2 cannot read" in done.err and "apt on n1" not in done.err, f"{done}")
    expect("witness n3 is left out" in done.err and "Node 2 of 2: n1" in done.err, f"{done}")


@needs(nodes=3, vms=2, members="ledger", slow=True, bound=600)
def test_upgrade_all_stops_and_continues(lab: Lab) -> None:
    ssh = Sshd(lab)
    upgrade = ("env", "-C", "/tmp", "inquest", "upgrade", "--all", "--json", "--restart",
               "new one.deb")
    with undisturbed_guests(lab):
        for node in NODES:
            install(lab, node, Path(lab.record().plan.binaries))
            lab.must(node, "install", "/dev/stdin", f"{power.BIN_INSIDE}/apt-get", text=APT)
        lab.must("n1", "tee", "/tmp/new one.deb", text="newer")
        ssh.stop("n3")
        expect_refusal(lab.run("n1", *upgrade), "n3: it is unreachable")
        expect(not having(lab, "newer", "/run/installed"), "no node has begun")
        ssh.start("n3")

        lab.must("n3", "touch", "/run/broken")
        done = lab.run("n1", *upgrade, timeout=300)
        expect_refusal(done, "apt-get failed", "stopped at n3. Done: n2. Not begun: n1.")
        expect(having(lab, "newer", "/run/installed") == ["n2"], "n1 is untouched")
        await_all(lab, "alive")

        lab.must("n3", "rm", "/run/broken")
        done = lab.run("n1", *upgrade, timeout=300)
        expect(done.code == 0 and json.loads(done.out)["next"] == [], f"it ends: {done}")
        expect("Node 1 of 3: n3" in done.err and done.err.count("[4/6]") == 2, f"not n2: {done}")
        expect(having(lab, "newer", "/run/installed") == NODES, "each has the package")
        for node in NODES:
            expect(not status(lab, node)["maintenance"], f"{node} is back")
            expect("inquest-packages" not in lab.must(node, "ls", "/tmp").out, "no copy stays")
