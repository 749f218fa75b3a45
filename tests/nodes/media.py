"""The installation medium of the nodes: two versions of the packages, and TLS certificates."""

from __future__ import annotations

import tempfile
from pathlib import Path

from debian_release import HOST
from shell import run
from system_image import ROOT

NETWORKS = {"lan-a": "192.0.2", "lan-b": "198.51.100"}
CONTROL = """Package: inquest
Version: 0.1.0
Architecture: amd64
Maintainer: The Inquest developers <inquest@example.org>
Description: an older version, for the refusal of a downgrade
"""


def repack(package: Path, folder: Path, suffix: str, other_programs: Path | None = None) -> None:
    """Uncompressed, which spares the emulated machines, and with `suffix` behind its version."""
    folder.mkdir(parents=True, exist_ok=True)
    version = package.name.split("_")[1]
    with tempfile.TemporaryDirectory() as name:
        run(["dpkg-deb", "--raw-extract", str(package), name])
        if other_programs:
            for program in Path(name).glob("usr/*bin/*"):
                run(["strip", "-o", str(program), str(other_programs / program.name)])
        control = Path(name, "DEBIAN/control")
        control.write_text(control.read_text().replace(version, version + suffix))
        run(["dpkg-deb", "-Znone", "--build", name, str(folder)])


def built(name: str, debian: str = HOST) -> Path:
    folder = "packages" if debian == HOST else f"packages-debian{debian}-amd64"
    (package,) = (ROOT / "build" / folder).glob(f"{name}_*.deb")
    return package


def add_packages(folder: Path, other_programs: Path | None, debian: str) -> None:
    for name in ("inquest", "inquest-guardd"):
        repack(built(name, debian), folder / "now", "", other_programs)
        repack(built(name, debian), folder / "next", ".1", other_programs)
    (folder / "older/DEBIAN").mkdir(parents=True)
    (folder / "older/DEBIAN/control").write_text(CONTROL)
    run(["dpkg-deb", "--build", str(folder / "older")])


def issue_certificates(folder: Path) -> None:
    """One certificate serves all nodes, as server and as client. `expired.pem` has the same key."""
    addresses = ",".join(f"IP:{NETWORKS['lan-a']}.{host}" for host in (1, 2, 3))
    (folder / "node.ext").write_text(f"basicConstraints=CA:FALSE\nsubjectAltName={addresses}\n")
    key = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
    sign = "openssl x509 -req -in node.csr -CA ca.pem -CAkey ca.key -extfile node.ext"
    script = f"""cd "$1"
        openssl req -x509 {key} -subj /CN=tests -days 2 -keyout ca.key -out ca.pem
        openssl req {key} -subj /CN=node -keyout node.key -out node.csr
        {sign} -days 2 -out node.pem
        {sign} -days 0 -out expired.pem"""
    run(["sh", "-ec", script, "sh", str(folder)])


def pack(folder: Path, medium: Path, other_programs: Path | None, debian: str) -> None:
    """Adds to `folder`, and writes it as the file system that the nodes mount at /media."""
    add_packages(folder, other_programs, debian)
    issue_certificates(folder)
    run(["mkfs.ext4", "-q", "-F", "-O", "^has_journal", "-d", str(folder), str(medium), "256M"])
