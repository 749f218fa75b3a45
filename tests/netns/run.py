#!/usr/bin/python3
"""./dev test netns: runs the tests of this folder, six at once, each with a lab of its own.

Every test runs in a process of its own, so that one which hangs is ended at its bound and its lab
is taken down all the same. On failure the nodes' logs are shown. A lab mostly waits, so that six
of them leave each other enough of two cores. What fails beside another lab is run once more when
no other lab runs: if it passes then, it is named as unsteady, with what it said at first.
"""

from __future__ import annotations

import argparse
import importlib
import os
import signal
import subprocess
import sys
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path as FilePath

import power
from check import Failed, Needs, plan_of
from laboratory import Lab
from record import ROOT
from shell import LabError

HERE = FilePath(__file__).resolve().parent
LOG_LINES = 40

running: set[subprocess.Popen] = set()  # whoever ends this run ends them too
AT_ONCE = 6


def discover(subject: str = "*") -> dict[str, Callable]:
    """All tests by name (`verdicts.kill_is_lost`), long ones first."""
    found: dict[str, Callable] = {}
    for file in sorted(HERE.glob(f"test_{subject}.py")):
        module = importlib.import_module(file.stem)
        for name, value in vars(module).items():
            if name.startswith("test_") and getattr(value, "__module__", "") == file.stem:
                found[f"{file.stem.removeprefix('test_')}.{name.removeprefix('test_')}"] = value
    return dict(sorted(found.items(), key=lambda item: -wanted(item[1]).bound))


def wanted(test: Callable) -> Needs:
    return getattr(test, "needs", Needs())


def run_one(name: str, binaries: str) -> int:
    """The child: lab up, test, lab down."""
    # A polite end must run the teardown below; the parent sends it before it becomes impolite.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    test = discover(name.partition(".")[0])[name]
    lab = Lab(f"t{os.getpid()}")
    try:
        lab.up(plan_of(test, binaries))
        test(lab)
        return 0
    except (Failed, LabError) as failure:
        print(f"{place_in_test(failure)}: {failure}", file=sys.stderr)
        show_logs(lab)
        return 1
    except Exception:
        traceback.print_exc()
        show_logs(lab)
        return 1
    finally:
        lab.down()


def place_in_test(failure: Exception) -> str:
    """The innermost line of a test file that led to the failure."""
    frames = traceback.extract_tb(failure.__traceback__)
    lines = [f for f in frames if FilePath(f.filename).name.startswith("test_")]
    return (
        f"{FilePath(lines[-1].filename).name}:{lines[-1].lineno}" if lines else "building the lab"
    )


def show_logs(lab: Lab) -> None:
    try:
        nodes = lab.record().plan.node_names()
    except LabError:
        return
    for node in nodes[:8]:
        print(f"--- {node}: last lines of inquestd.log", file=sys.stderr)
        # A daemon that `inquest init` or `join` has started logs into its state folder.
        first = power.home(lab.record(), node) / "state/inquestd.log"
        log = (first.read_text(errors="replace") if first.is_file() else "") + lab.log(node)
        print("\n".join(log.splitlines()[-LOG_LINES:]), file=sys.stderr)


def run_child(name: str, test: Callable, binaries: str) -> tuple[bool, str]:
    """The parent's side: result, and what the child wrote. Bounded, and leaves no lab."""
    child = subprocess.Popen(
        [sys.executable, __file__, "--one", name, "--bin", binaries],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    )
    running.add(child)
    try:
        output, _ = child.communicate(timeout=wanted(test).bound)
        return child.returncode == 0, output
    except subprocess.TimeoutExpired:
        child.terminate()
        try:
            output, _ = child.communicate(timeout=60)
        except subprocess.TimeoutExpired:
            child.kill()
            output, _ = child.communicate()
        return False, f"{output}\nended after {wanted(test).bound:g} s without a result\n"
    finally:
        running.discard(child)
        Lab(f"t{child.pid}").down()


def remove_orphans() -> None:
    """Labs of tests that were themselves killed: their name holds the id of a gone process."""
    for place in ROOT.glob("t*") if ROOT.exists() else []:
        owner = place.name[1:]
        if owner.isdigit() and not FilePath(f"/proc/{owner}").exists():
            Lab(place.name).down()


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev test netns", description=__doc__)
    parser.add_argument("pattern", nargs="*", help="only tests whose name contains one of these")
    parser.add_argument("--bin", default="", metavar="DIR", help="binaries (default build/bin)")
    parser.add_argument("--list", action="store_true", help="show the tests' names and do nothing")
    parser.add_argument("--quick", action="store_true", help="leave out the slow tests")
    parser.add_argument(
        "--jobs", type=int, default=AT_ONCE, metavar="N", help="so many at once (default 6)"
    )
    parser.add_argument("--one", metavar="NAME", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.one:
        return run_one(args.one, args.bin)
    chosen = {
        name: test
        for name, test in discover().items()
        if not args.pattern or any(word in name for word in args.pattern)
    }
    if args.list:
        print(
            "\n".join(f"{name}{'  (slow)' if wanted(t).slow else ''}" for name, t in chosen.items())
        )
        return 0
    if not chosen:
        print(f"no test is called like {' or '.join(args.pattern)}: see --list", file=sys.stderr)
        return 2
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    remove_orphans()
    left_out = {name: why for name, test in chosen.items() if (why := why_not(test, args.quick))}
    if not args.pattern:
        left_out |= {name: "on request" for name, test in chosen.items() if wanted(test).on_request}
    for name, why in left_out.items():
        print(f"SKIP  {name}  ({why})", flush=True)
        del chosen[name]
    return report(chosen, args.bin, max(args.jobs, 1), len(left_out))


def why_not(test: Callable, quick: bool) -> str:
    """Why a test is left out; empty: it is not."""
    if quick and wanted(test).slow:
        return "slow, left out by --quick"
    kind = wanted(test).links
    if not kind:
        return ""
    tried = subprocess.run(
        ["unshare", "-n", "ip", "link", "add", "tried0", "type", kind],
        capture_output=True,
        check=False,
    )
    return "" if tried.returncode == 0 else f"this kernel has no links of kind {kind}"


def timed(name: str, test: Callable, binaries: str) -> tuple[bool, str, float]:
    begin = time.monotonic()
    good, output = run_child(name, test, binaries)
    return good, output, time.monotonic() - begin


def tell(word: str, name: str, seconds: float, output: str = "") -> None:
    print(f"{word}  {name}  {seconds:.1f} s", flush=True)
    if output:
        print("      " + output.strip().replace("\n", "\n      "), flush=True)


def report(chosen: dict[str, Callable], binaries: str, jobs: int, left_out: int) -> int:
    passed, again = [], []
    with ThreadPoolExecutor(jobs) as pool:
        begun = {pool.submit(timed, name, chosen[name], binaries): name for name in chosen}
        try:
            for ended in as_completed(begun):
                good, output, seconds = ended.result()
                (passed if good else again).append(begun[ended])
                tell("PASS" if good else "FAIL", begun[ended], seconds, "" if good else output)
        except BaseException:
            pool.shutdown(wait=False, cancel_futures=True)
            for child in list(running):
                child.terminate()
            raise
    unsteady = [name for name in again if jobs > 1 and passes_alone(name, chosen[name], binaries)]
    if unsteady:
        print(f"UNSTEADY, passed only when run alone: {' '.join(unsteady)}")
    if left_out:
        print(f"{left_out} left out")
    failed = len(again) - len(unsteady)
    print(f"{len(passed) + len(unsteady)} passed, {failed} failed")
    return 1 if failed else 0


def passes_alone(name: str, test: Callable, binaries: str) -> bool:
    good, output, seconds = timed(name, test, binaries)
    tell("PASS alone" if good else "FAIL alone", name, seconds, "" if good else output)
    return good


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as failure:
        print(f"netns: {failure}", file=sys.stderr)
        sys.exit(1)
    except KeyboardInterrupt:
        sys.exit(130)
