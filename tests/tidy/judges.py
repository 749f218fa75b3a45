#!/usr/bin/python3
"""Shows that no judge of the simulator asks the product what is right.

The judges include the world, which runs the product, so no include path can keep them apart. This
wall goes by names: a judge uses nothing of the planner, no function or constant of the guard, and
only those functions of core/cluster that read a record or a person's setting.
"""

from __future__ import annotations

import re
import sys
from pathlib import Path

READERS = {
    # What people have asked for.
    "has_device", "has_self_fencing", "migration_timeout", "on_network_loss", "on_storage_loss",
    "recovery_policy", "service_options",
    # What the ledger has recorded. owner_oracle checks each ownership against proofs of its own.
    "attempts_of", "awaits_device", "find_task", "has_failed", "is_owned", "owns_any", "word",
}
#: The audits of the ledger replay its entries, and judge no VM's service.
OF_AUDITS = {"apply", "check", "expected_votes", "is_node_report", "order_lifetime",
             "settles_request"}
AUDITS = {"client_history", "disk_oracle", "ledger_audit", "ledger_oracle", "order_oracle",
          "owner_oracle", "state_audit"}
FORBIDDEN = re.compile(
    r"\bplacement::\w+|\bvmguard::(?:[a-z_]\w*|Reconciler)|\breconciler\(|"
    r"namespace (?:inquest::)?(?:placement|vmguard)"
)
INCLUDE = re.compile(r'^#include "((?:heartbeat/placement|vmguard)/.*)"', re.MULTILINE)
PLANTED = (
    "return has_given_up(vm);", "any_of(vms, inquest::has_given_up);", "apply(state, entry);",
    "placement::plan_recovery(state);", "2 * vmguard::storage_probe_interval",
    '#include "heartbeat/placement/remedy.hpp"',
)


def code_of(text: str) -> str:
    """The text without its comments and strings."""
    return re.sub(r'//.*|"(?:\\.|[^"\\\n])*"', "", text)


def rules_of(root: Path) -> set[str]:
    """The free functions that the headers of core/cluster declare."""
    text = "".join(file.read_text() for file in root.glob("heartbeat/core/cluster/*.hpp"))
    return set(re.findall(r"^\w[^=(\n]*[ &*]([a-z_]\w*)\(", code_of(text), re.MULTILINE))


def breaches(stem: str, text: str, rules: set[str]) -> list[str]:
    """The names in one file of the judges that belong to the product's rules."""
    code = code_of(text)
    used = set(re.findall(r"(?<![\w.>:])(?:inquest::)?(\w+)\(", code))
    used.update(re.findall(r"\b(?:\w+_of|\w+_if)\([^;()]*, (?:inquest::)?(\w+)\)", code))
    allowed = READERS | (OF_AUDITS if stem in AUDITS else set())
    return sorted(used & rules - allowed) + FORBIDDEN.findall(code) + INCLUDE.findall(text)


def main() -> int:
    root = Path(sys.argv[1])
    rules = rules_of(root)
    files = sorted(root.glob("tests/sim/judges/*.?pp"))
    wrong = [f"the wall lets `{line}` pass" for line in PLANTED if not breaches("", line, rules)]
    wrong += [
        f"{file.name} uses {name}: say it in terms of faults, and of what people have asked"
        for file in files
        for name in breaches(file.stem, file.read_text(), rules)
    ]
    print("\n".join([*wrong, f"judges: {len(files)} files, {len(rules)} rules"]))
    return 1 if wrong or not files else 0


if __name__ == "__main__":
    sys.exit(main())
