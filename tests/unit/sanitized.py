#!/usr/bin/python3
"""Runs the unit tests and the simulator under the address and undefined behaviour sanitizers."""

from __future__ import annotations

import os
import subprocess
import sys

SWARM = "swarm --keep build/found --seeds 24 --from 1 --authenticate every --trace".split()


def succeeds(*command: str) -> bool:
    ended = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    if ended.returncode != 0:
        print(*ended.stdout.decode(errors="replace").splitlines()[-100:], sep="\n")
    return ended.returncode == 0


def unit_tests_pass() -> bool:
    ctest = "ctest --test-dir build/asan --no-tests=error --output-on-failure -L unit".split()
    return succeeds(*ctest, "-j", str(os.cpu_count()))


def trace_of(build: str) -> bytes:
    """Empty if the run fails."""
    ended = subprocess.run([f"{build}/bin/inquest-sim", *SWARM], capture_output=True, check=False)
    if ended.returncode != 0:
        print(ended.stderr.decode(errors="replace")[-10_000:])
        return b""
    return ended.stdout


def traces_agree() -> bool:
    released = trace_of("build")
    return bool(released) and released == trace_of("build/asan")


def report(name: str, has_passed: bool) -> bool:
    print(f"  {'ok    ' if has_passed else 'FAILED'}  {name}", flush=True)
    return has_passed


def main() -> int:
    results = [report("building with the sanitizers", succeeds("./dev", "build", "asan"))]
    if all(results):
        results.append(report("the unit tests", unit_tests_pass()))
        results.append(report("24 seeds run as in the release build", traces_agree()))
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
