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
from laboratory import Lab

# Some fields and series appear only when a daemon has run for a while.
PATIENCE = 90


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


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=interfaces.ROOT / "build/bin")
    binaries = parser.parse_args().bin.resolve()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    results = []
    for commands in sorted(Path(__file__).resolve().parent.glob("*/commands.txt")):
        for name, lost in losses(commands.parent, binaries):
            title = f"{'FAIL' if lost else 'PASS'}  {commands.parent.name}: {name}"
            print(title, *lost, sep="\n      ", flush=True)
            results.append(not lost)
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
