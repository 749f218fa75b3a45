"""`inquest import pacemaker` on files. tests/bench/from_pacemaker.py runs the real Pacemaker."""

from __future__ import annotations

import json

from check import expect, expect_one_error, needs
from laboratory import Lab, Output
from manual import text_of

FIXTURES = "tests/unit/cli/import/pacemaker"
IMPORT = "inquest import pacemaker --cib cib.xml --corosync corosync.conf"
PASSWORDS = ("first secret", "second=secret#", "third-secret", "fourth-secret")


def shell(lab: Lab, script: str, text: str = "") -> Output:
    return lab.run("n1", "sh", "-ec", f"umask 0; cd /tmp; {script}", text=text, timeout=180)


@needs(nodes=3, members="ledger")
def test_files_are_private_whole_and_accepted(lab: Lab) -> None:
    for name in ("cib.xml", "corosync.conf"):
        shell(lab, f"cat > {name}", text_of(f"{FIXTURES}/{name}"))
    done = shell(lab, f"{IMPORT} --output out/")
    expect(done.code == 3 and "To do before the switch" in done.out, f"it converts: {done}")
    as_json = shell(lab, f"{IMPORT} --json").out
    expect(len(json.loads(as_json)["vms"]) == 5, "all VMs are in the JSON")
    public = done.out + done.err + as_json + shell(lab, "cat out/*.*").out
    private = shell(lab, "cat out/fence/*").out
    for password in PASSWORDS:
        expect(f"={password}\n" in private and password not in public, f"{password} is private")
    expect(shell(lab, "stat -c %a out/fence/*").out.split() == ["600"] * 4, "only root reads them")

    pushed = shell(lab, "cp -a out/fence /etc/inquest/; inquest config push out/cluster.toml")
    expect(pushed.code == 0 and "warning" not in pushed.err, f"the settings are accepted: {pushed}")
    again = shell(lab, f"{IMPORT} --output again > /dev/null || diff -r out again")
    expect(again.code == 0, f"a second import gives the same files: {again}")

    before = shell(lab, "head -n 20 cib.xml > cut.xml; ls -R").out
    for command, words in {
        f"{IMPORT} --output out": "not empty",
        f"{IMPORT} --output missing/out": "No such file",
        f"{IMPORT} --output new".replace("cib.xml", "cut.xml"): "cut.xml:20",
        f"{IMPORT} --output new".replace("corosync.conf", "cib.xml"): "cib.xml:1",
        "inquest import pacemaker --output new": "--cib",
    }.items():
        done = shell(lab, command)
        expect_one_error(done.err, words)
        expect(done.code == 1 and shell(lab, "ls -R").out == before, f"{command} leaves nothing")
