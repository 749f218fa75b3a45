#!/usr/bin/python3
"""Writes the Grafana dashboards that lie beside it, from the tables of contents.py.

    make.py            writes them
    make.py --check    says whether they are what it would write
"""

from __future__ import annotations

import json
import sys
from pathlib import Path

from contents import DASHBOARDS
from grafana_json import dashboard


def main() -> int:
    folder = Path(__file__).resolve().parent
    texts = {folder / f"{name}.json": json.dumps(dashboard(name, *parts), indent=1) + "\n"
             for name, parts in DASHBOARDS.items()}
    if "--check" not in sys.argv[1:]:
        for path, text in texts.items():
            path.write_text(text)
        return 0
    stale = [path.name for path, text in texts.items()
             if not path.exists() or path.read_text() != text]
    stale += [path.name for path in folder.glob("*.json") if path not in texts]
    for name in sorted(stale):
        print(f"{name} is not what make.py writes: change make.py, and run it")
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main())
