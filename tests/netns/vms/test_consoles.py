"""A console that has a password never starts without one."""

from __future__ import annotations

import shutil

import ticker
from check import eventually, expect, needs
from chores import host_of, must, on_source, shown, source_of
from guests import await_boot
from laboratory import Lab

CONSOLE = "<graphics type='vnc' autoport='yes' listen='127.0.0.1' passwd='{}'/>"


def secure_xml(lab: Lab, node: str, guest: str) -> str:
    return lab.must(node, "virsh", "dumpxml", "--security-info", guest).out


@needs(nodes=3, vms=2, members="ledger")
def test_a_console_keeps_its_password_or_stays_shut(lab: Lab) -> None:
    folder = ticker.shared_folder(lab.name)
    shutil.copy(ticker.disk_file(lab.name, "vm1"), folder / "vm1.img")
    on_file = on_source("vm1", *source_of("/srv/vm1.img"))
    on_device = lab.must("n1", "cat", "/etc/libvirt/vm2.xml").out
    for guest, xml in (("vm1", on_file), ("vm2", on_device)):
        console = CONSOLE.format("s3same")
        lab.write("n1", "vm.xml", xml.replace("</devices>", f"{console}</devices>"))
        must(lab, "n1", "define", "/etc/inquest/vm.xml")
        must(lab, "n1", "start", guest)
        await_boot(lab, guest, 1)
    said = lab.must("n1", "inquest", "vm", "guard", "vm1").err
    expect("by a copy in /srv/.inquest" in said, f"beside a shared file: {said}")
    said = lab.must("n1", "inquest", "vm", "guard", "vm2").err
    expect("the console stays shut" in said, f"on a bare device: {said}")

    eventually(
        lambda: "console would stay shut" in str(shown(lab, "n2", "vm2")["findings"]),
        "and every node has it as a finding of that VM",
    )

    lab.write("n1", "console.xml", CONSOLE.format("n3wer"))
    must(lab, "n1", "update-device", "vm1", "/etc/inquest/console.xml", "--live", "--config")
    (copy,) = folder.glob(".inquest/*.console")
    eventually(lambda: "n3wer" in copy.read_text(), "the new password is saved")
    expect(copy.stat().st_mode & 0o077 == 0, "for root alone")
    search = "grep -rlE 's3same|n3wer' /var/lib/inquest /run/inquest /var/log/inquest*"
    expect(not lab.run("n1", "sh", "-c", search).out, "and is in no ledger, record or log")

    lab.kill("n1")
    for guest in ("vm1", "vm2"):
        await_boot(lab, guest, 2)
    expect("passwd='n3wer'>" in secure_xml(lab, host_of(lab, "vm1"), "vm1"), "vm1 has it")
    host = host_of(lab, "vm2")
    expect("passwdValidTo='1970" in secure_xml(lab, host, "vm2"), "that of vm2 has expired")
    eventually(
        lambda: "keeps the console shut" in lab.run(host, "inquest", "doctor", "--json").out,
        "and doctor says so",
    )
