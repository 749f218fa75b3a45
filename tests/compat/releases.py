#!/usr/bin/python3
"""./dev test compat: all that users of each release typed, parsed or stored still works."""

from __future__ import annotations

import argparse
import os
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import interfaces
import old_cluster
import old_scripts
from laboratory import Lab

# Some fields and series appear only when a daemon has run for a while.
PATIENCE = 90
RELEASES = Path(__file__).resolve().parent


def script_losses(release: Path, binaries: Path) -> Iterator[tuple[str, list[str]]]:
    yield old_scripts.SCRIPT, list(old_scripts.failures(release, binaries))


def losses(release: Path, binaries: Path) -> Iterator[tuple[str, list[str]]]:
    for check in interfaces.CHECKS:
        yield check.__name__, list(check(release, binaries))
    lab = Lab(f"t{os.getpid()}")
    try:
        old_cluster.boot(lab, release, binaries)
        deadline = time.monotonic() + PATIENCE
        for look in old_cluster.CHECKS:
            while (lost := list(look(release, lab))) and time.monotonic() < deadline:
                time.sleep(2)
            yield look.__name__, lost
    finally:
        lab.down()
    yield from script_losses(release, binaries)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=interfaces.ROOT / "build/bin")
    parser.add_argument("--script", metavar="RELEASE", help="run only that release's script")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    results = []
    checks = script_losses if args.script else losses
    for commands in sorted(RELEASES.glob(f"{args.script or '*'}/commands.txt")):
        for name, lost in checks(commands.parent, args.bin.resolve()):
            title = f"{'FAIL' if lost else 'PASS'}  {commands.parent.name}: {name}"
            print(title, *lost, sep="\n      ", flush=True)
            results.append(not lost)
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
