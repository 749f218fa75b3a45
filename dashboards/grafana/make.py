#!/usr/bin/python3
"""Writes the Grafana dashboards into a folder, from the tables of contents.py."""

from __future__ import annotations

import argparse
import json
from pathlib import Path

from contents import DASHBOARDS
from grafana_json import dashboard


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    folder = parser.parse_args().folder
    folder.mkdir(parents=True, exist_ok=True)
    for name, parts in DASHBOARDS.items():
        text = json.dumps(dashboard(name, *parts), indent=1) + "\n"
        (folder / f"{name}.json").write_text(text)


if __name__ == "__main__":
    main()
