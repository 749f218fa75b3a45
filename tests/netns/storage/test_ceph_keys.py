"""Inquest follows a change of Ceph's keys."""

from __future__ import annotations

import base64
import json
import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

import ceph_line
from ceph_fencing import await_ready
from check import eventually, expect, needs
from lab_steps.output import await_words, said
from lab_steps.setup import at_terminal
from laboratory import Lab

KEYRING = "/run/libvirt.keyring"
THREADS = "ls /proc/$(pgrep -nf 'ceph --read[s]$')/task | wc -l"


def rotate(lab: Lab, entity: str) -> str:
    """Returns the new keyring. Ceph 16 lacks `auth rotate`."""
    (user,) = ceph_line.command(lab.name, "auth get", entity=entity)
    key = lab.must("n1", "ceph-authtool", "--gen-print-key").out.strip()
    caps = "".join(f"caps {part} = {json.dumps(rights)}\n" for part, rights in user["caps"].items())
    keyring = f"[{entity}]\nkey = {key}\n{caps}"
    ceph_line.command(lab.name, "auth import", keyring)
    return keyring


def stored_key(lab: Lab, node: str) -> str:
    return lab.must(node, "sed", "-n", "s/^key=//p", "/etc/inquest/fence/ceph").out.strip()


@needs(nodes=2, vms=1, members="ledger", ceph="apart", proxmox=True, bound=420)
def test_setup_fetches_the_fence_key_again(lab: Lab) -> None:
    for node in ("n1", "n2"):
        at_terminal(lab, node, {"Apply": "3", "in Ceph": "yes"}, otherwise=lambda _text: "")
    await_ready(lab)
    allowed = ceph_line.command(lab.name, "mon dump").get("auth_allowed_ciphers", [{"value": 1}])
    cipher = base64.b64decode(stored_key(lab, "n1"))[0]
    expect(cipher == max(one["value"] for one in allowed), f"{cipher} is the best of {allowed}")

    users = [one["entity"] for one in ceph_line.command(lab.name, "auth ls")["auth_dump"]]
    (user,) = (one for one in users if one.startswith("client.inquest"))
    keyring = rotate(lab, user)
    lab.must("n2", "sh", "-c", "echo timeout=25 >>/etc/inquest/fence/ceph")
    await_words(lab, "n1", "inquest doctor", "cannot log in", "changed, run `inquest setup`")
    for node in ("n1", "n2"):
        screen = at_terminal(lab, node, {}, otherwise=lambda _text: "")
        expect("END=0" in screen, "the wizard ends well")
        expect(stored_key(lab, node) in keyring.split(), "it has stored the new key")
    for node, other in (("n1", "n2"), ("n2", "n1")):
        lab.must(node, "inquest", "fence", "test", other)
        expect("cannot log in" not in said(lab, node, "inquest doctor"), "doctor is content")
    expect("timeout=25" in said(lab, "n2", "cat /etc/inquest/fence/ceph"), "other lines stay")


class Reader:
    """The program by which the guard of n1 reads images."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def begin(self) -> None:
        assert self.process.stdin
        request = {"image": "vms/vm1", "login": {"username": "libvirt", "keyring": KEYRING}}
        print(json.dumps(request), file=self.process.stdin, flush=True)

    def state(self) -> str:
        assert self.process.stdout
        return str(json.loads(self.process.stdout.readline())["state"])

    def read(self) -> str:
        self.begin()
        return self.state()

    def await_login(self) -> None:
        eventually(lambda: self.read() == "ready", "it reads the image")

    def await_end(self, why: str) -> None:
        eventually(lambda: self.process.poll() is not None, why)


@contextmanager
def new_reader(lab: Lab) -> Iterator[Reader]:
    argv, env = lab.command("n1", ["inquest-ceph", "--reads"])
    pipe = subprocess.PIPE
    with subprocess.Popen(argv, env=env, stdin=pipe, stdout=pipe, text=True) as process:
        yield Reader(process)


@contextmanager
def stalled_osd(lab: Lab) -> Iterator[None]:
    osd = int((ceph_line.folder(lab.name) / "osd.0.out.pid").read_text())
    os.kill(osd, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(osd, signal.SIGCONT)


@needs(nodes=2, vms=1, members="nobody", ceph="apart")
def test_the_reader_outlives_no_key(lab: Lab) -> None:
    def store(keyring: str) -> None:
        lab.must("n1", "sh", "-c", f"cat >{KEYRING}", text=keyring)

    def threads() -> int:
        return int(said(lab, "n1", THREADS))

    store(rotate(lab, "client.libvirt"))
    with new_reader(lab) as reader:
        reader.await_login()
        store(rotate(lab, "client.libvirt"))
        reader.await_end("it ends with its keyring")

    with new_reader(lab) as reader:
        reader.await_login()
        one_client = threads()
        with stalled_osd(lab):
            reader.begin()
            eventually(lambda: threads() > one_client + 5, "it logs in beside a hung read")
        expect(reader.state() == "ready", "with a good key the read goes on")
        eventually(lambda: threads() <= one_client, "the former client ends", seen=threads)
        rotate(lab, "client.libvirt")
        with stalled_osd(lab):
            reader.begin()
            reader.await_end("with a refused key it leaves no read hanging")

    with new_reader(lab) as reader:
        for _ in range(10):
            expect(reader.read() != "ready", "the key is refused")
            lab.must("n1", "sleep", "0.2")
        eventually(lambda: reader.read() == "unknown", "a refusal says nothing of the storage")
        eventually(lambda: threads() < one_client, "and leaves no threads", seen=threads)
