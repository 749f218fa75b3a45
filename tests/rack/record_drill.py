#!/usr/bin/python3
"""Records n1's replies for tests/unit/cli/drill. Run it after `./dev rack up`."""

from __future__ import annotations

import sys
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path.append(str(TESTS / "netns"))

from rack import Rack  # noqa: E402

SETTLING_SECONDS = 8


def record(rack: Rack, name: str) -> None:
    """Writes one line for `status` and one for `paths`, then repairs the network."""
    time.sleep(SETTLING_SECONDS)
    replies = [rack.run("n1", "inquest", verb, "--json").out for verb in ("status", "paths")]
    (TESTS / f"unit/cli/drill/replies/{name}.jsonl").write_text("".join(replies))
    rack.heal()


def main() -> None:
    rack = Rack()
    record(rack, "healthy")
    rack.unplug("n1", "leg-a")
    record(rack, "n1-eth0-out")
    rack.unplug("n2", "leg-b")
    record(rack, "n2-eth1-out")
    rack.cut("sw-a")
    record(rack, "sw-a-off")
    for switch in ("sw-a", "sw-b"):
        rack.swap("n2")
        rack.cut(switch)
        record(rack, f"{switch}-off-n2-swapped")
    rack.power_off("n3")
    record(rack, "n3-off")


if __name__ == "__main__":
    main()
