"""Checks the packages of build/packages, unpacked into a temporary folder."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

pytestmark = pytest.mark.package
ROOT = Path(__file__).resolve().parents[2]
PACKAGES = sorted(ROOT.glob("build/packages/*.deb"))
# Types a line with a tab at an interactive shell, and prints what the shell has made of it.
TAB = r"""zmodload zsh/zpty; zpty shell "$1"; zpty -w shell "$2; echo RE''ADY"
zpty -r shell seen '*READY*'; zpty -w shell "$3"$'\t\1echo GOT\'\' \5 E\'\'ND'
zpty -r shell seen '*GOT *END*'; print -r -- "${seen##*GOT }"; zpty -d shell"""


def output(*command: object, code: int = 0, **environment: str) -> str:
    done = subprocess.run(
        list(map(str, command)), env=os.environ | environment, text=True, timeout=900,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )
    assert done.returncode == code, f"{command[0]} ends with {done.returncode}: {done.stdout}"
    return done.stdout


@pytest.fixture(scope="module")
def root() -> Iterator[Path]:
    assert PACKAGES, "there are no packages: run ./dev package"
    with tempfile.TemporaryDirectory() as folder:
        for package in PACKAGES:
            output("dpkg-deb", "--extract", package, folder)
        yield Path(folder)


def test_lintian():
    assert len(PACKAGES) == 5, PACKAGES
    output("lintian", "--fail-on", "error,warning", *PACKAGES)


def test_nothing_brings_qemu_and_a_witness_needs_no_libvirt():
    for package in PACKAGES:
        needs = output("dpkg-deb", "--field", package, "Depends", "Recommends")
        wanted = ["libvirt0"] if "guardd" in package.name else []
        assert re.findall(r"qemu|libvirt\S*", needs) == wanted, needs


def test_the_migration_port_cannot_lack_its_filter():
    (guard,) = (package for package in PACKAGES if "guardd" in package.name)
    assert "nftables" in output("dpkg-deb", "--field", guard, "Depends")


def test_the_hook_goes_with_its_package(root):
    hook = root / "etc/libvirt/hooks/qemu.d/inquest"
    assert hook.readlink() == Path("/usr/sbin/inquest-hook")
    (guard,) = (package for package in PACKAGES if "guardd" in package.name)
    assert "conffiles" not in output("dpkg-deb", "--info", guard)


def test_the_hook_holds_no_domain_under_the_daemon_of_an_older_release(tmp_path):
    script = (ROOT / "packaging/debian/inquest-guardd.preinst").read_text()
    script = script.replace("/run/inquest", str(tmp_path))
    output("sh", "-c", script, "preinst", "upgrade", "0.6.0", "0.6.1")
    assert not (tmp_path / "caught-up").exists()
    output("sh", "-c", script, "preinst", "upgrade", "0.5.0", "0.6.0")
    assert (tmp_path / "caught-up").exists()


@pytest.mark.parametrize(
    ("status", "code"),
    [
        ("", 0),
        ('{"version":"0.1.0","cluster":"lab","ledger":true}', 1),
        ('{"version":"0.4.0","level":3,"cluster":"lab","ledger":true}', 1),
        ('{"version":"0.5.0","level":3,"cluster":"lab","ledger":true}', 1),
        ('{"version":"0.5.0","level":0,"cluster":"lab","ledger":false}', 0),
        ('{"version":"0.5.0","level":4,"cluster":"lab","ledger":true}', 0),
        ('{"version":"0.6.0","level":3,"cluster":"lab","ledger":true}', 0),
    ],
)
def test_a_running_cluster_below_level_4_is_refused(tmp_path: Path, status: str, code: int) -> None:
    program = tmp_path / "inquest"
    program.write_text(f"#!/bin/sh\necho '{status}'\nexit 4\n")
    program.chmod(0o755)
    script = ROOT / "packaging/debian/refuse-old-level.sh"
    said = output("sh", "-e", script, "upgrade", code=code, PATH=f"{tmp_path}:/usr/bin:/bin")
    assert ("0.5 first" in said) == (code == 1)


def test_each_package_with_a_daemon_checks_the_level() -> None:
    for name in ("inquest", "inquest-guardd"):
        (package,) = (one for one in PACKAGES if one.name.startswith(f"{name}_"))
        assert "below level 4" in output("dpkg-deb", "--info", package, "preinst")


def test_help_and_man_pages_agree(root):
    for program in root.glob("usr/*bin/*"):
        page = output("man", "-M", root / "usr/share/man", program.name, MANWIDTH="500")
        commands: list[list[str]] = [[]]
        for words in commands:
            text = output(program, *words, "--help")
            below = re.findall(r"(?m)^  ([a-z-]+)  ", text.partition("commands:\n")[2])
            commands += [[*words, one] for one in below]
            flags = set(re.findall(r"--[a-z-]+", text)) - {"--help"}
            missing = [one for one in (" ".join([program.name, *words]), *flags) if one not in page]
            assert not missing, f"man {program.name} lacks {missing}"


def test_the_whole_manual_is_shipped_uncompressed(root):
    shipped = root / "usr/share/doc/inquest"
    files = [file.relative_to(ROOT) for file in ROOT.glob("docs/**/*.*")]
    assert files
    assert not [file for file in files if not (shipped / file).is_file()]


def test_tab_completes(root):
    share = "usr/share/bash-completion"
    shells = {
        "bash --norc": f". /{share}/bash_completion; . {root}/{share}/completions/inquest",
        "zsh -f": f"fpath+={root}/usr/share/zsh/vendor-completions; bindkey -e; "
        "autoload compinit; compinit -uD",
    }
    settings = {"PATH": f"{root}/usr/bin:/usr/bin:/bin", "HOME": str(root), "TERM": "vt100"}
    for shell, loading in shells.items():
        for whole in ("vm unguard", "invite n2 --role witness", "status --matrix"):
            line = output("zsh", "-fc", TAB, "-", shell, loading, f"inquest {whole[:-3]}", code=0,
                          **settings)
            assert line.startswith(f"inquest {whole} END"), f"{shell}: {line!r}"


def test_dev_installs_nothing_on_proxmox(root):
    (root / "proxmox").mkdir()
    for name in ("pveversion", "dpkg-query", "apt-get"):
        (root / "proxmox" / name).symlink_to("/bin/false")
    for verb in ("setup", "package", "build"):
        said = output(ROOT / "dev", verb, code=1, PATH=f"{root}/proxmox:/usr/bin:/bin")
        assert "refusing to install on Proxmox VE" in said, said
