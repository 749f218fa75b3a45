"""A VM starts without a missing medium, and waits for a missing need without using a restart."""

from __future__ import annotations

import re

import proxmox
from check import ask, eventually, expect, needs
from guests import await_boot, start_guarded
from lab_steps.output import said
from laboratory import Lab

SNIPPETS = "/var/lib/vz/snippets"
FILES_OF_N1 = f"""install -D /bin/true {SNIPPETS}/own; echo users: >{SNIPPETS}/user.yaml
install -D /dev/null /var/lib/vz/template/iso/tools.iso"""
KEYS = """cicustom: user=local:snippets/user.yaml
hookscript: local:snippets/own
ide0: local:101/vm-101-cloudinit.raw,media=cdrom
ide2: local:iso/tools.iso,media=cdrom
"""
#: `files` is mounted, and `late` is not yet. Stopping the file server makes `files` silent.
STORAGES = """
dir: files\n\tpath /run/files\n\tcontent iso\n\tshared 1\n\tis_mountpoint 1\n
dir: late\n\tpath /run/late\n\tcontent iso\n\tshared 1\n\tis_mountpoint 1\n
dir: sound\n\tpath /run/served\n\tcontent iso\n\tshared 1\n\tis_mountpoint 1
"""
SERVE = """mkdir -p /run/served/template/iso /run/files /run/late
truncate -s 1M /run/served/template/iso/a.iso /run/served/template/iso/gone.iso
setsid bindfs -f /run/served /run/files </dev/null >/dev/null 2>&1 & echo $! >/run/files.pid
until [ -e /run/files/template ]; do sleep 0.05; done"""
#: Each key is the name that the event gives to its medium.
MEDIA = {
    "/run/gone.iso": "type='file'><source file='/run/gone.iso'/><target dev='hda'/>",
    "isos/gone": "type='volume'><source pool='isos' volume='gone'/><target dev='hdb'/>",
    "nbd gone": "type='network'><source protocol='nbd' name='gone'>"
    "<host transport='unix' socket='/run/gone.sock'/></source><target dev='hdc'/>",
}


def await_words(lab: Lab, node: str, command: str, *words: str) -> None:
    def said() -> str:
        return " ".join(lab.run(node, "inquest", *command.split()).out.split())

    eventually(lambda: all(map(said().count, words)), f"{command} says {words}", 60, seen=said)


def expect_no_restart_used(lab: Lab, guest: str) -> None:
    failures = ask(lab, "n2", "vm", "show", guest)["failures"]
    expect({one["uses_restart"] for one in failures} == {False}, f"all were free: {failures}")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", on_request=True)
def test_proxmox_waits_for_snippets_and_not_for_a_medium(lab: Lab) -> None:
    lab.must("n1", "sh", "-ec", FILES_OF_N1)
    file = proxmox.file_of(lab.name, "vm1")
    file.write_text(file.read_text() + KEYS)
    start_guarded(lab, "n1", "vm1", "--shutdown-timeout", "2s")
    await_words(lab, "n2", "doctor", "own (hookscript)", "user.yaml (cicustom)", "tools.iso")

    lab.must("n1", "inquest", "vm", "stop", "101")
    lab.must("n1", "sh", "-ec", f"rm {SNIPPETS}/own /var/lib/vz/template/iso/tools.iso")
    lab.run("n1", "inquest", "vm", "start", "101", "--timeout", "2s")
    await_words(lab, "n2", "vm show 101", "for its start on n1", "for its start on n2")
    expect("tools.iso" in proxmox.file_of(lab.name, "vm1").read_text(), "it keeps its medium")

    lab.must("n1", "install", "/bin/true", f"{SNIPPETS}/own")
    await_boot(lab, "vm1", 2)
    await_words(lab, "n2", "vm show 101", "this node lacks local:iso/tools.iso")
    expect_no_restart_used(lab, "101")

    lab.must("n1", "qm", "set", "101", "--cores", "4096")
    await_words(lab, "n2", "doctor", "it has 4096 processors")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", on_request=True)
def test_proxmox_gets_back_a_medium_that_was_only_out_of_reach(lab: Lab) -> None:
    lab.must("n1", "sh", "-ec", SERVE)
    lab.must("n1", "tee", "-a", "/etc/pve/storage.cfg", text=STORAGES)
    silent, unmounted = "ide0: files:iso/a.iso,media=cdrom\n", "ide1: late:iso/a.iso,media=cdrom\n"
    file = proxmox.file_of(lab.name, "vm1")
    file.write_text(f"{file.read_text()}{silent}{unmounted}ide2: sound:iso/gone.iso,media=cdrom\n")
    lab.must("n1", "inquest", "vm", "guard", "101")
    lab.must("n1", "sh", "-ec", "rm /run/served/*/iso/gone.iso; kill -STOP $(cat /run/files.pid)")

    def await_media(current: list[str], pending: list[str]) -> None:
        def found() -> list[list[str]]:
            parts = file.read_text().partition("[PENDING]")[::2]
            return [sorted(re.findall(r"ide\d: \w+:iso.*\n", part)) for part in parts]

        eventually(lambda: found() == [current, pending], f"{current}, {pending}", 60, found)

    try:
        lab.run("n1", "inquest", "vm", "start", "101", "--timeout", "2s")
        await_boot(lab, "vm1", 1)
        await_media([], [silent, unmounted])
        lab.must("n1", "touch", "/run/hold-set")
    finally:
        lab.must("n1", "sh", "-ec", "kill -CONT $(cat /run/files.pid)")
    lab.must("n1", "mount", "--bind", "/run/served", "/run/late")
    eventually(lambda: "cannot insert a VM's medium" in said(lab, "n1", "inquest doctor"),
               "a `qm set` that hangs is ended and reported", 90)
    lab.must("n1", "rm", "/run/hold-set")
    await_media([silent, unmounted], [])


@needs(nodes=2, vms=1, members="ledger", on_request=True)
def test_libvirt_starts_without_a_medium_of_any_type(lab: Lab) -> None:
    drives = "".join(f"<disk device='cdrom' {drive}</disk>" for drive in MEDIA.values())
    lab.must("n1", "sed", "-i", f"s#</devices>#{drives}&#", "/etc/libvirt/vm1.xml")
    lab.must("n1", "virsh", "define", "/etc/libvirt/vm1.xml")
    lab.must("n1", "inquest", "vm", "guard", "vm1")
    lab.run("n1", "inquest", "vm", "start", "vm1", "--timeout", "2s")
    await_boot(lab, "vm1", 1)
    await_words(lab, "n2", "vm show vm1", "a drive is empty", *MEDIA)
    expect_no_restart_used(lab, "vm1")
