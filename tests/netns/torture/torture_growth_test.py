"""Shows that the torture's judge of growth sees a leak, and only a leak. It needs no lab."""

from __future__ import annotations

import contextlib
import os
import threading
import unittest

from torture_growth import FILE_KIB_MAX, WINDOW, Growth, Life, Usage
from torture_usage import usage_of

STEADY, HIGH = Usage(47000, 63, 15), Usage(60000, 90, 20)


def run_with(*lives: list[Usage]) -> Growth:
    growth = Growth(files={name: (100, "n1") for name in FILE_KIB_MAX})
    growth.lives[Life("inquest-guardd", "n1", 2, 0)] = [STEADY]
    for start, samples in enumerate(lives):
        growth.lives[Life("inquestd", "n1", 1, start)] = samples
    return growth


class Bounded(unittest.TestCase):
    def test_real_leaks_of_this_process_are_seen(self) -> None:
        samples, blocks, end = [], [], threading.Event()
        with contextlib.ExitStack() as stack:
            stack.callback(end.set)
            for _ in range(3 * WINDOW):
                blocks.append(b"x" * 2**19)
                stack.enter_context(open(os.devnull, "rb"))
                threading.Thread(target=end.wait).start()
                usage = usage_of(os.getpid())
                assert usage
                samples.append(usage)
        found = "\n".join(run_with(samples).violations())
        self.assertRegex(found, "KiB of memory.*\n.*13 descriptors.*\n.*13 threads")

    def test_a_restart_hides_no_leak(self) -> None:
        leaking = [STEADY._replace(descriptors=63 + at // WINDOW) for at in range(10 * WINDOW)]
        self.assertEqual(
            run_with(leaking, 50 * [STEADY]).violations(),
            ["bounded: inquestd on n1 grew by 9 descriptors; 4 are allowed"],
        )

    def test_a_start_a_burst_and_a_larger_successor_are_no_leak(self) -> None:
        first = [Usage(900, 3, 1), *30 * [STEADY], *(WINDOW - 1) * [HIGH]]
        self.assertEqual(run_with(first, 50 * [HIGH]).violations(), [])

    def test_a_short_life_is_reported_as_not_judged(self) -> None:
        self.assertRegex(run_with([STEADY, HIGH]).text(), "inquestd .* not judged")

    def test_a_file_that_was_too_large_once_fails(self) -> None:
        growth = run_with([STEADY])
        for kib in (6000, 0):
            growth.add_file("n2", "events.db-wal", kib)
        self.assertEqual(
            growth.violations(), ["bounded: events.db-wal on n2 had 6000 KiB; 5120 are allowed"]
        )

    def test_a_run_without_samples_fails(self) -> None:
        self.assertIn("bounded: inquestd was never sampled", Growth().violations())
