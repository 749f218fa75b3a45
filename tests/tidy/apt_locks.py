"""./dev waits for each lock of apt. The real apt and dpkg install into a scratch folder."""

from __future__ import annotations

import fcntl
import os
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from typing import IO

ROOT = Path(__file__).resolve().parents[2]
# In the order in which ./dev meets them, each with the log of that step.
LOCKS = {
    "var/lib/apt/lists/lock": "apt-update.log",
    "var/lib/dpkg/lock-frontend": "apt-check.log",
    "var/cache/apt/archives/lock": "apt-install.log",
}
CONTROL = """Package: sample
Version: 1
Architecture: all
Maintainer: The Inquest developers <inquest@example.org>
Description: a file
"""
PREPARE = """
mkdir -p etc/apt var/log/apt var/lib/dpkg var/lib/apt/lists var/cache/apt/archives sample/DEBIAN
touch var/lib/dpkg/status sample/installed apt-update.log apt-check.log apt-install.log
tee Packages >sample/DEBIAN/control
dpkg-deb --root-owner-group --build sample >/dev/null
stat --printf 'Filename: %n\\nSize: %s\\n' sample.deb >>Packages
echo "SHA256: $(sha256sum sample.deb | cut -c -64)" >>Packages
echo "deb [trusted=yes] file:$PWD ./" >etc/apt/sources.list
cat >apt.conf <<END
Dir "$PWD";
DPkg::Options { "--root=$PWD"; "--log=$PWD/dpkg.log"; "--force-not-root"; };
END
"""
INSTALL = """set -euo pipefail
die() { echo "$*" >&2; exit 1; }
source packaging/dev/progress.sh
source packaging/dev/apt.sh
without_services() { "$@"; }
logs=$1 install_packages "$2"
"""


class AptLocks(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        prepare = ["sh", "-ec", PREPARE]
        subprocess.run(prepare, input=CONTROL.encode(), cwd=self.root, umask=0o22, check=True)

    def hold(self, lock: str) -> IO[str]:
        file = self.enterContext((self.root / lock).open("w"))
        fcntl.lockf(file, fcntl.LOCK_EX)
        return file

    def install(self, package: str, seconds: int = 600) -> subprocess.Popen[str]:
        settings = {"APT_CONFIG": str(self.root / "apt.conf"), "APT_LOCK_SECONDS": str(seconds)}
        return subprocess.Popen(
            ["bash", "-c", INSTALL, "dev", str(self.root), package],
            cwd=ROOT, env=os.environ | settings, stderr=subprocess.PIPE, text=True,
        )

    def test_it_waits_for_each_lock_and_names_the_holder(self) -> None:
        held = {log: self.hold(lock) for lock, log in LOCKS.items()}
        dev = self.install("sample")
        for log, lock in held.items():
            while f"waiting for apt's lock of {os.getpid()}" not in (self.root / log).read_text():
                if dev.poll() is not None:
                    self.fail(f"no wait in {log}: {dev.communicate()[1]}")
                time.sleep(0.1)
            lock.close()
        errors = dev.communicate()[1]
        self.assertEqual(dev.returncode, 0, errors)
        self.assertTrue((self.root / "installed").exists())

    def test_it_gives_up_at_the_limit(self) -> None:
        self.hold("var/lib/apt/lists/lock")
        dev = self.install("sample", seconds=1)
        self.assertIn("still locked after 1 s", dev.communicate()[1])
        self.assertEqual(dev.returncode, 1)

    def test_it_repeats_no_other_failure(self) -> None:
        dev = self.install("absent")
        errors = dev.communicate()[1]
        self.assertIn("Unable to locate package absent", errors)
        self.assertNotIn("waiting", errors)
        self.assertEqual(dev.returncode, 1)


if __name__ == "__main__":
    unittest.main()
