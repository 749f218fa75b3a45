"""`inquest invite` beside another administrator's command."""

from __future__ import annotations

import subprocess

from agreed import ledger, refused
from check import await_all, eventually, expect, needs
from laboratory import Lab

# Runs `inquest` through a relay, which changes the key before the first request for a token.
REKEY_BETWEEN = """import json, socket, subprocess, sys, threading
def relay():
    is_due = True
    while True:
        with server.accept()[0] as client, socket.socket(server.family, server.type) as daemon:
            request = client.recv(1 << 20)
            if is_due and json.loads(request)["verb"] == "token":
                is_due = False
                subprocess.run(["inquest", "rekey"])
            daemon.connect("/run/inquest/inquestd.sock")
            daemon.send(request)
            client.send(daemon.recv(1 << 20))
server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
server.bind("/tmp/inquestd.sock")
server.listen()
threading.Thread(target=relay, daemon=True).start()
sys.exit(subprocess.call(["inquest", "--run", "/tmp", *sys.argv[1:]]))
"""


@needs(nodes=2, members="nobody")
def test_a_rekey_between_invitation_and_token(lab: Lab) -> None:
    lab.make_cluster(["n1"])
    placed = lab.record().plan.placed("n2")
    done = lab.must("n1", "/usr/bin/python3", "-c", REKEY_BETWEEN, "invite", "n2", *placed)
    expect("sign with the new key" in done.err and "invited before" not in done.err, f"{done}")
    lab.must("n2", "inquest", "join", "-", text=done.out)


@needs(nodes=4, members="nobody")
def test_a_rekey_voids_a_token_that_holds_the_waiting_key(lab: Lab) -> None:
    """A key that waits may be in a token, or known to a removed node."""
    lab.make_cluster(["n1", "n2", "n3"])
    invite = ("inquest", "invite", "n4", *lab.record().plan.placed("n4"))
    lab.must("n1", *invite)
    lab.kill("n3")

    def removal_has_left_a_waiting_key() -> bool:
        lab.run("n1", "inquest", "remove", "n4", "--timeout", "2s")
        return any(key["waits"] for key in ledger(lab, "n1")["keys"])

    eventually(removal_has_left_a_waiting_key, "the key of the removal waits for n3")
    token = lab.must("n1", *invite).out

    argv, env = lab.command("n1", ["inquest", "rekey", "--timeout", "90s"])
    with subprocess.Popen(argv, env=env, stderr=subprocess.PIPE, text=True) as patient:
        assert patient.stderr is not None
        expect(any("reach n3" in line for line in patient.stderr), "it waits for n3")
        impatient = lab.run("n2", "inquest", "rekey", "--timeout", "5s")
        lab.start("n3")
        said = patient.stderr.read()
    expect(patient.returncode == 0 and "n4 was given is no longer valid" in said, said)
    refused(lab.run("n4", "inquest", "join", "-", text=token, timeout=180), "changed its keys")
    expect(impatient.code == 3 and "`inquest rekey` again" in impatient.err, f"{impatient}")
    lab.must("n4", "inquest", "join", "-", text=lab.must("n1", *invite).out)
    await_all(lab, "alive")


@needs(nodes=3, members="nobody")
def test_a_repeated_removal_calls_no_good_token_void(lab: Lab) -> None:
    plan = lab.record().plan
    lab.make_cluster(["n1"])
    lab.must("n1", "inquest", "invite", "n3", *plan.placed("n3"))
    lab.must("n1", "inquest", "remove", "n3")
    token = lab.must("n1", "inquest", "invite", "n2", *plan.placed("n2")).out
    again = lab.must("n1", "inquest", "remove", "n3")
    expect("no longer valid" not in again.err, f"{again}")
    lab.must("n2", "inquest", "join", "-", text=token)
