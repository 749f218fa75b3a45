"""The tables by fault, of the page of benchmarks and of the README."""

from __future__ import annotations

import steps
from faults import BY_KEY, DETAILS, FAULTS, NO_CELL, Fault
from figures import short
from pacemaker import NAME as PACEMAKER
from results import OURS, OURS_SHORT, Results, Row
from tables import age, cell, table

#: A forecast holds if the median is within this many seconds of it, plus this share of the median.
FORECAST_SECONDS, FORECAST_SHARE = 1.0, 0.1
#: The README's rows, with the users' cluster first. Pacemaker leads in `hang`.
IN_README = ("pveceph", "pvegone", "bmc", "hang", "watchdog")


def row_of(run: Results, key: str, program: str = OURS) -> Row | None:
    row = run.find(key)
    return row if row and program in row.measured() else None


def step_medians(run: Results, fault: Fault) -> dict[str, float]:
    rows = {name: row_of(run, f"step/{fault.key}/{name}") for name in steps.NAMES}
    return {name: row.figure(OURS) for name, row in rows.items() if row}


def judged(run: Results, row: Row | None, goal: float | None) -> list[str]:
    """Inquest's figures, the goal, and whether they meet it."""
    ours = cell(row, OURS) + age(run, row, OURS) if row else NO_CELL
    if goal is None or row is None:
        return [ours, f"≤ {goal:g}" if goal else "–", "–"]
    over = row.figure(OURS) - goal
    return [ours, f"≤ {goal:g}", "met" if over <= 0 else f"**missed by {short(over)} s**"]


def forecast_text(run: Results, fault: Fault, measured: float) -> str:
    row = run.find(f"forecast/{fault.key}")
    if row is None:
        return "–"
    if row.series[OURS].discarded:
        return "**never**"
    forecast = row.figure(OURS)
    if abs(forecast - measured) <= FORECAST_SECONDS + FORECAST_SHARE * measured:
        return f"{forecast:g}"
    return f"**{forecast:g}, too {'short' if forecast < measured else 'long'}**"


def peer_text(run: Results, fault: Fault) -> str:
    row = row_of(run, f"failover/{fault.key}", PACEMAKER)
    return cell(row, PACEMAKER) + age(run, row, PACEMAKER) if row else fault.no_peer or NO_CELL


def fault_lines(run: Results, fault: Fault) -> list[list[str]]:
    """The forecast ends with the start. It stands beside that time, where that is measured."""
    whole = row_of(run, f"failover/{fault.key}")
    compared = row_of(run, f"started/{fault.key}") or whole

    def line(title: str, row: Row | None, goal: float | None, peer: str) -> list[str]:
        forecast = forecast_text(run, fault, row.figure(OURS)) if row and row is compared else "–"
        return [title, *judged(run, row, goal), forecast, peer]

    return [line(fault.title, whole, fault.goal, peer_text(run, fault))] + [
        line(f"… {title}", row, fault.pause_goal if key == "pause" else None, "–")
        for key, title in DETAILS.items()
        if (row := row_of(run, f"{key}/{fault.key}"))
    ]


def failovers(run: Results) -> str:
    lines = [line for fault in FAULTS for line in fault_lines(run, fault)]
    return table(["fault", OURS, "goal", "", "forecast", PACEMAKER], lines)


def steps_table(run: Results) -> str:
    lines = [
        [fault.title + age(run, row, OURS), *(short(medians[name]) for name in steps.NAMES)]
        for fault in FAULTS
        if (medians := step_medians(run, fault))
        and (row := row_of(run, f"step/{fault.key}/{steps.NAMES[0]}"))
    ]
    return table(["fault", *steps.NAMES], lines) if lines else "Not measured."


def misses(run: Results) -> str:
    """A line for each missed goal, with the two steps that take longest."""
    lines = []
    for fault in FAULTS:
        row, medians = row_of(run, f"failover/{fault.key}"), step_medians(run, fault)
        if row and medians and fault.goal and row.figure(OURS) > fault.goal:
            longest = sorted(medians, key=medians.__getitem__, reverse=True)[:2]
            causes = " and ".join(f"the {name} ({short(medians[name])} s)" for name in longest)
            lines.append(f"\n- *{fault.title}* misses its goal.\n  Its longest steps are {causes}.")
    return "\n" * bool(lines) + "".join(lines)


def median_text(run: Results, key: str, program: str) -> str:
    row = row_of(run, key, program)
    if row is None:
        return NO_CELL
    figure = cell(row, program) if row.counted else f"{row.figure(program):.1f} s"
    return figure + age(run, row, program)


def readme_rows(run: Results) -> list[list[str]]:
    titles = {
        f"failover/{key}": "libvirt, " * (not BY_KEY[key].cluster.proxmox) + BY_KEY[key].title
        for key in IN_README
    }
    titles["away"] = "networks away for 8 s: hosts lost"
    with_short_lease = {
        "failover/watchdog": median_text(run, "failover/short", OURS),
        "away": median_text(run, "away", OURS_SHORT),
    }
    lines = []
    for key, title in titles.items():
        ours = median_text(run, key, OURS)
        if key in with_short_lease:
            ours += f"; short lease: {with_short_lease[key]}"
        lines.append([title, ours, median_text(run, key, PACEMAKER)])
    return lines
