#!/usr/bin/python3
"""Records the state that the programs in DIR replay from each ledger of a release's folder."""

from __future__ import annotations

import argparse
from pathlib import Path

import old_cluster
from labs import claimed_lab


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", type=Path, metavar="DIR")
    parser.add_argument("release", type=Path)
    args = parser.parse_args()
    with claimed_lab() as lab:
        plan = old_cluster.unpack(lab, args.release, args.binaries.resolve())
        for node in plan.node_names():
            (args.release / f"{node}.replayed").write_text(old_cluster.backup_alone(lab, node))


if __name__ == "__main__":
    main()
