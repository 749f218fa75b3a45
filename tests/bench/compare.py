"""./dev bench compare: two runs, row by row."""

from __future__ import annotations

from figures import BenchError, columns, short
from results import OURS, Results, Row, ratio_interval

#: Fewer trials give no interval that means anything.
TRIALS_MIN = 3
#: A change counts from this ratio of the medians on.
CHANGE = 1.2


def change(old: Row, new: Row, program: str) -> list[str]:
    """Both figures, their ratio with its interval, and a word."""
    before, after = old.figure(program), new.figure(program)
    cells = [short(before), short(after)]
    if new.counted:
        worse, better = new.is_clearly_less(before, after), new.is_clearly_less(after, before)
        return [*cells, "", "worse" if worse else "better" if better else ""]
    ratio = f"{after / before:.2f}" if before else "-"
    over, under = new.series[program].values, old.series[program].values
    if min(len(over), len(under)) < TRIALS_MIN or not before:
        return [*cells, ratio, "too few trials" if before else ""]
    low, high = ratio_interval(over, under)
    worse = low > 1 and after > CHANGE * before
    better = high < 1 and before > CHANGE * after
    word = "worse" if worse else "better" if better else ""
    return [*cells, f"{ratio} ({low:.2f} to {high:.2f})", word]


def compared(old: Results, new: Results) -> str:
    pairs = [(before, row) for row in new.rows if (before := old.find(row.key))]
    if not pairs:
        raise BenchError("the two runs have no row in common: compare runs of the same bench")
    lines = [["row", "program", "old", "new", "new/old (95 %)", ""]]
    for before, after in pairs:
        for program in after.measured():
            if program in before.measured():
                title = f"{after.title} ({after.unit})"
                lines.append([title, program, *change(before, after, program)])
    text = [f"old: {old.time}, new: {new.time}", *columns(lines)]
    alone = len(old.rows) + len(new.rows) - 2 * len(pairs)
    if alone:
        text.append(f"rows in one run only: {alone}")
    contests = [(a.title, b.ahead(), a.ahead()) for b, a in pairs if b.ahead() and a.ahead()]
    differing = [f"  {title}: {was}, now {now}" for title, was, now in contests if was != now]
    if contests:
        same = len(contests) - len(differing)
        text += [f"{OURS} or a peer ahead: the runs agree in {same} of {len(contests)} rows"]
    return "\n".join(text + differing)
