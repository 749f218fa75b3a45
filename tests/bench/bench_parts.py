"""A bench has named parts: `--only` chooses among them, and one that fails stops no other."""

from __future__ import annotations

import argparse
import time
import traceback
from collections.abc import Callable, Sequence

from check import Failed
from figures import BenchError
from shell import LabError


def offer_parts(bench: argparse.ArgumentParser, names: Sequence[str]) -> None:
    bench.add_argument(
        "--only",
        action="append",
        choices=names,
        metavar="NAME",
        help=f"one part: {' '.join(names)}; may be given again",
    )


def report(line: str) -> None:
    """In one write, since parts may run side by side."""
    print(f"{line}\n", end="", flush=True)


def run_part(name: str, measure: Callable[[], None], clean_up: Callable[[], None]) -> list[str]:
    """Result: the line for `not_measured`, if the part has failed."""
    begun, failures = time.monotonic(), []
    report(f"{name} ...")
    try:
        try:
            measure()
        finally:
            clean_up()
    except (BenchError, LabError, Failed) as failure:
        failures.append(f"{name}: {failure}")
    except Exception as failure:
        traceback.print_exc()
        failures.append(f"{name}: {type(failure).__name__}: {failure}")
    report(", failed: ".join([f"{name}: {time.monotonic() - begun:.0f} s", *failures]))
    return [" ".join(line.split()) for line in failures]
