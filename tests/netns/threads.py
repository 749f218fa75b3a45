#!/usr/bin/python3
"""./dev test threads: lab tests of both back ends, with programs under the thread sanitizer.

A daemon's report goes to a file and not to its log, so that it fails this run even if the test
passes, or cuts that daemon's power.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
BUILD = HERE.parents[1] / "build"
WITH_THREADS = ("inquestd", "inquest-guardd", "inquest-notifyd")
#: Between them, these subjects start every thread of the daemons but RDMA's.
SUBJECTS = {
    "libvirt": ["real_guests.", "moving.", "definitions.", "guest_health.", "service."],
    "proxmox": ["proxmox.", "proxmox_migrate.", "proxmox_containers.", "proxmox_tags."],
    "daemons": ["reload.", "disk_path.", "notify.", "fencing."],
}


def mixed_programs() -> Path:
    """The daemons with threads come from the sanitizer's build, the others from the release's."""
    folder = BUILD / "tsan/lab-bin"
    shutil.copytree(BUILD / "bin", folder, dirs_exist_ok=True)
    for name in WITH_THREADS:
        shutil.copy2(BUILD / "tsan/bin" / name, folder)
    return folder


def reports_in(folder: Path) -> dict[str, str]:
    """One report for each different summary line."""
    found: dict[str, str] = {}
    for file in sorted(folder.glob("report*")):
        for report in file.read_text(errors="replace").split("==================\n"):
            if summary := re.search(r"(SUMMARY|FATAL|ERROR): ThreadSanitizer.*", report):
                found.setdefault(summary[0], report)
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pattern", nargs="*", help="other labs, by a part of their name")
    args = parser.parse_args()
    patterns = args.pattern or [word for words in SUBJECTS.values() for word in words]
    # A lab's nodes have their own /tmp and /run, and some daemons give up root.
    with tempfile.TemporaryDirectory(prefix="inquest-threads-", dir="/var/tmp") as folder:
        os.chmod(folder, 0o1777)
        options = f"log_path={folder}/report log_exe_name=1 exitcode=0 atexit_sleep_ms=0"
        options += f" suppressions={shutil.copy(HERE / 'threads.suppressions', folder)}"
        pytest = [sys.executable, "-m", "pytest", "-q", "-n3", "--rerun-labs"]
        pytest.append("--tiers=smoke labs long-labs")
        labs = subprocess.run(
            [*pytest, HERE, f"--bin={mixed_programs()}", "-k", " or ".join(patterns)],
            env={**os.environ, "TSAN_OPTIONS": options},
            check=False,
        )
        reports = reports_in(Path(folder))
    for summary, report in reports.items():
        print(f"FAIL  {summary}\n{report}")
    print(f"{len(reports)} different reports of the sanitizer")
    return 1 if reports or labs.returncode else 0


if __name__ == "__main__":
    sys.exit(main())
