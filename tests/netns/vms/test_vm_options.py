"""Several nodes change the options of one VM at the same time."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from check import expect, needs
from lab_steps.vm_file import define_with_a_stale_copy, exported
from laboratory import Lab


@needs(nodes=3, vms=2, members="ledger")
def test_simultaneous_changes_of_options_all_hold(lab: Lab) -> None:
    define_with_a_stale_copy(lab)
    guard = ("inquest", "vm", "guard", "vm2")
    lab.must("n2", *guard)
    flags = {"n1": "--priority", "n2": "--group", "n3": "--spread"}
    for turn in range(1, 7):
        with ThreadPoolExecutor() as pool:
            runs = [pool.submit(lab.must, node, *guard, flags[node], str(turn)) for node in flags]
        for run in runs:
            run.result()
        now = exported(lab)
        wanted = f'[vm.vm2]\npriority = {turn}\ngroup = "{turn}"\nspread = "{turn}"\n'
        expect(now == wanted, f"all three changes of turn {turn} hold: {now}")
