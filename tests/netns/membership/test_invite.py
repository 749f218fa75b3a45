"""`inquest invite` beside another administrator's command."""

from __future__ import annotations

from check import expect, needs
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
