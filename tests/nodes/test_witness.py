"""The appliance becomes the third vote of two nodes, and updates itself."""

from __future__ import annotations

import argparse
import functools
import http.server
import shutil
import tempfile
import threading
import time
from pathlib import Path

import manual
import media
from check import eventually, expect
from console import answer_wizard, tokens_on
from debian_node import PATIENCE, PROMPT, Card, Node
from installing import plug_in, type_in, wizard
from server_room import BMC_ADDRESS, NodeBmc, on_all
from shell import run
from system_image import ROOT, STORE

BUILD, INVITE, UPDATE = (
    one.text for one in manual.commands("docs/reference/setup.md#witness-appliance")
)
REPOSITORY = STORE / "repository"
IMAGES = STORE / "appliance"
PASSWORD = "only-for-tests"
SIGN = """export GNUPGHOME="$1"; cd "$2"; trap 'gpgconf --kill gpg-agent' EXIT
gpg --batch --passphrase '' --quick-generate-key tests ed25519; gpg --armor --export >key
apt-ftparchive packages . >Packages; apt-ftparchive release . >"$1/Release"
gpg --clearsign --output InRelease "$1/Release"
"""


def provide(_medium: Path, _options: argparse.Namespace) -> None:
    print("Building the appliance, which takes a few minutes", flush=True)
    for folder in (REPOSITORY, IMAGES):
        shutil.rmtree(folder, ignore_errors=True)
    media.repack(media.built("inquest"), REPOSITORY, ".1")
    with tempfile.TemporaryDirectory() as keys:
        run(["sh", "-ec", SIGN, "sh", keys, str(REPOSITORY)])
    source = ["--repository", f"http://{BMC_ADDRESS}/", "--key", str(REPOSITORY / "key")]
    run(["env", "-C", str(ROOT), *BUILD.split(), *source, "--output", str(IMAGES)], timeout=3600)


class Appliance(Node):
    firmware: tuple[str, ...] = ()

    def boot_options(self) -> list[str]:
        return ["-m", "512", "-vga", "std", *self.firmware]

    def answer(self, *dialogue: tuple[str, str]) -> None:
        for prompt, typed in dialogue:
            self.console.wait_for(prompt)
            self.console.send(typed)

    def await_boot(self) -> None:
        self.answer(("Enter to log in", ""), ("login: ", "root"), ("Password: ", PASSWORD))
        self.answer((PROMPT, "export TERM=dumb SYSTEMD_PAGER=; exec bash"))
        self.console.wait_for(PROMPT)


def join(witness: Appliance, first: Node) -> None:
    invitation = first.must(INVITE)
    expect("appliance" in invitation, "invite says what to do with the image")
    began = time.monotonic()
    witness.switch_on()
    witness.answer(("Enter to set up", ""), ("New password", PASSWORD), ("Retype", PASSWORD))
    screen = answer_wizard(witness.console, {"Token": tokens_on(invitation)}, "is ready|Log in as")
    print(f"{screen}\n  voting {time.monotonic() - began:.0f} s after its first boot", flush=True)
    expect(first.ask("status")["voters"] == 3, "it votes")
    witness.await_boot()
    expect("set up this witness" in witness.must("cat /dev/vcs1"), "the screen has offered it too")
    witness.must("findmnt -no LABEL /var/lib/inquest | grep inquest-state")
    witness.must("! dpkg-query -W | grep -E 'libvirt|qemu'")


def without_watchdog(node: Node) -> dict[str, str]:
    return {"Apply": "4", "whose watchdog": node.name, "Watchdog of": "none"}


def update(witness: Appliance) -> None:
    files = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(REPOSITORY))
    with http.server.ThreadingHTTPServer((BMC_ADDRESS, 80), files) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        # This network has no mirror.
        witness.must("grep debian-security /etc/apt/sources.list && rm /etc/apt/sources.list")
        type_in(witness, UPDATE)
        server.shutdown()
    expect(witness.must("dpkg-query -W inquest").endswith(".1\n"), "apt has updated it")


def test_by_bios_and_by_uefi(pair):
    image, raw = IMAGES / "inquest-witness.qcow2", pair[0].folder / "raw"
    expect(all(file.stat().st_size <= 300e6 for file in IMAGES.iterdir()), "at most 300 MB")
    run(["unzstd", "-q", str(image.with_suffix(".img.zst")), "-o", str(raw)])
    run(["qemu-img", "compare", str(image), str(raw)])
    n1, n2 = pair
    on_all(pair, plug_in)
    on_all(pair, lambda node: node.must("dpkg -i /media/now/inquest_*.deb"))
    witness = Appliance(n1.folder.parent / "w1", image, 3)
    witness.cards = {path: Card(f"n3{path}", card.slot, "") for path, card in n1.cards.items()}
    with NodeBmc(n1) as bmc:
        screen = wizard(n1, {
            "Create": "create", **without_watchdog(n1), "nodes to invite": "n2", "user": bmc.user,
            "BMC address": f"{bmc.address}:{bmc.port}", "Pass": bmc.password,
            "on lan-a": n2.cards["lan-a"].address,
        })
        token = tokens_on(screen)
        wizard(n2, {
            "Create": "join", "Token": token, "BMC address": "none", "Pass": bmc.password,
            **without_watchdog(n2),
        })
        try:
            join(witness, n1)
            n1.must("inquest arm")
            update(witness)
            witness.must("sync")
            witness.power_off()
            witness.firmware = ("-bios", "/usr/share/ovmf/OVMF.fd")
            witness.power_on()
            witness.must("test -d /sys/firmware/efi && systemctl is-system-running --wait")
            n2.power_off()
            eventually(lambda: n1.run("inquest disarm")[0] == 0, "it makes the quorum", PATIENCE)
        finally:
            witness.power_off()
