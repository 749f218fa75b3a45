"""The installation medium of the nodes: two versions of a plain package, and TLS certificates."""

from __future__ import annotations

import tempfile
from pathlib import Path

from shell import run
from system_image import ROOT

NETWORKS = {"lan-a": "192.0.2", "lan-b": "198.51.100"}
CONTROL = """Package: inquest
Version: {}
Architecture: amd64
Maintainer: The Inquest developers <inquest@example.org>
Description: Inquest as `cmake --install` installs it, for tests
"""
# libvirtd looks for hooks only when it starts.
POSTINST = "#!/bin/sh\nset -e\nsystemctl daemon-reload\nsystemctl try-restart libvirtd\n"


def build_packages(folder: Path, other_programs: Path | None) -> None:
    with tempfile.TemporaryDirectory() as name:
        staged = Path(name)
        install = ["cmake", "--install", str(ROOT / "build"), "--prefix", "/usr", "--strip"]
        run(["env", f"DESTDIR={staged}", *install])
        if other_programs:
            for program in staged.glob("usr/*bin/*"):
                run(["strip", "-o", str(program), str(other_programs / program.name)])
        staged.chmod(0o755)
        (staged / "DEBIAN").mkdir()
        (staged / "DEBIAN/postinst").write_text(POSTINST)
        (staged / "DEBIAN/postinst").chmod(0o755)
        for version in (1, 2):
            (staged / "DEBIAN/control").write_text(CONTROL.format(version))
            run(["dpkg-deb", "-Znone", "--build", name, str(folder / f"inquest_{version}.deb")])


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


def pack(medium: Path, other_programs: Path | None) -> None:
    """Writes a file system that the nodes mount at /media."""
    with tempfile.TemporaryDirectory() as folder:
        build_packages(Path(folder), other_programs)
        issue_certificates(Path(folder))
        run(["mkfs.ext4", "-q", "-F", "-O", "^has_journal", "-d", folder, str(medium), "128M"])
