#!/usr/bin/python3
"""Type-checks the dashboards against @grafana/schema, and proves that planted faults are found.

Each dashboard becomes a TypeScript literal with the same line numbers, since only a literal is
checked for unknown fields.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import generated

HERE = Path(__file__).resolve().parent
TSC = "--noEmit --strict --skipLibCheck --lib es2022 --module preserve --typeRoots none"
# Each replaces a text of paths.json.
PLANTED = {
    "unknown-field": ('"graphTooltip"', '"graphToolTip"'),
    "wrong-type": ('"editable": true', '"editable": "yes"'),
    "wrong-word": ('"stepAfter"', '"step-after"'),
    "wrong-number": ('"refresh": 2', '"refresh": 9'),
    "missing-field": ('"showHeader": true,', ""),
    "option-of-another-panel": ('"calculate"', '"mergeValues"'),
    "unknown-panel": ('"heatmap"', '"graph"'),
}


def type_errors(dashboards: dict[str, str]) -> list[str]:
    """Each error begins with the name of its dashboard."""
    room = Path(subprocess.check_output([HERE.parent / "web/fetch"], text=True).strip())
    with tempfile.TemporaryDirectory(dir=room) as folder:
        shutil.copy(HERE / "dashboard.ts", folder)
        for name, text in dashboards.items():
            typed = f'export const checked: import("./dashboard").Dashboard = {text}'
            Path(folder, f"{name}.ts").write_text(typed)
        files = [f"{name}.ts" for name in dashboards]
        command = [str(room / "node_modules/.bin/tsc"), *TSC.split(), *files]
        report = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, text=True).stdout
    return [error.replace(".json.ts", ".json") for error in re.split(r"\n(?! )", report) if error]


def main() -> int:
    real = {f"{name}.json": text for name, text in generated.dashboards().items()}
    planted = {name: real["paths.json"].replace(*change, 1) for name, change in PLANTED.items()}
    errors = type_errors(real | planted)
    faults = [error for error in errors if not error.startswith(tuple(planted))]
    for name in planted:
        if not any(error.startswith(name) for error in errors):
            faults.append(f"the planted fault {name} is not found")
    print("\n".join(faults) or f"{len(real)} dashboards fit Grafana's types")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
