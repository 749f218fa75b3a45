"""What Grafana's panels must show at the steps of test_story.py."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable

import expressions
import generated
import monitoring
from check import eventually, expect
from laboratory import Lab
from panels import RATE_INTERVAL_S, Grafana, dashboard, texts

MATRIX = "Who hears whom on $path"
# A third of a window of 1,500 pixels, less the margins.
MATRIX_PIXELS = 460
STALL_S = 1


def await_shown(read: Callable[[], object], wanted: object) -> None:
    eventually(lambda: read() == wanted, f"the panel shows {wanted}", seen=read, pause=0.5)


def await_figure(grafana: Grafana, title: str, text: str, colour: str) -> None:
    await_shown(lambda: [*grafana.latest("overview", title).values()], [(text, colour)])


def every_panel_is_displayed(grafana: Grafana) -> None:
    for board in generated.dashboards():
        for panel in dashboard(board)["panels"]:
            shown = texts(grafana.series(board, panel["title"]))
            what = f"{board}, {panel['title']}: {shown}"
            empty = panel["fieldConfig"]["defaults"].get("noValue")
            expect(not any(name.startswith(("Value", "__")) for name in shown), f"unnamed: {what}")
            if panel["type"] == "table":
                expect(all(empty not in cells for cells in shown.values()), f"not empty: {what}")
            if panel["type"] == "state-timeline":
                expect(shown, f"an empty timeline has a row that says why: {what}")


def all_is_well(grafana: Grafana) -> None:
    await_figure(grafana, "Health", "ok", "green")
    await_figure(grafana, "VMs down now", "0", "green")
    await_figure(grafana, "Outages", "0", "green")
    await_shown(lambda: grafana.annotations("overview"), [])
    await_shown(lambda: [row[1:] for row in grafana.table("fencing", "Devices")],
                [["n1", "n2", "n3"],
                 ["-", "ready", "ready"], ["ready", "-", "ready"], ["ready", "ready", "-"]])
    await_shown(lambda: [*grafana.series("interconnect", "InfiniBand ports")], ["No card for RDMA"])
    await_shown(lambda: [*grafana.series("incident", "Guarded VMs")], ["vm1", "vm2"])
    await_shown(lambda: grafana.menu("paths", "path"), ["lan-a", "lan-b"])
    await_shown(lambda: grafana.menu("paths", "path", cluster="another"), [])
    leases = grafana.series("fencing", "Leases, as a part of their length").values()
    axes = {(lease.config["min"], lease.config["max"]) for lease in leases}
    expect(axes == {(0, 1)}, f"the axis is the whole lease: {axes}")
    every_panel_is_displayed(grafana)


def a_switch_is_dead(lab: Lab, grafana: Grafana) -> None:
    await_figure(grafana, "Health", "warning", "orange")
    await_shown(lambda: [*grafana.latest("paths", "Loss", path="lan-a").values()],
                [("100%", "red")] * 6)
    await_shown(lambda: lab.run("n1", "inquest", "paths").out.count("100.0 %"), 2)


def a_cable_is_dead(grafana: Grafana) -> None:
    await_shown(lambda: grafana.table("paths", MATRIX, path="lan-b"),
                [["node\\peer", "n1", "n2", "n3"],
                 ["n1", "", "silent", "fresh"],
                 ["n2", "silent", "", "silent"],
                 ["n3", "fresh", "silent", ""]])
    width = grafana.series("paths", MATRIX)["n1"].config["custom"]["minWidth"]
    expect(5 * width <= MATRIX_PIXELS, f"four nodes fit beside their names: {width} pixels each")


def a_node_is_dead(grafana: Grafana) -> None:
    await_shown(lambda: [row[:4] for row in grafana.table("overview", "Nodes")],
                [["node", "verdict", "answers", "majority"],
                 ["n1", "alive", "yes", "yes"],
                 ["n2", "alive", "yes", "yes"],
                 ["n3", "fenced", "no", "-"]])
    await_figure(grafana, "Outages", "1", "orange")
    await_shown(lambda: [row[:2] for row in grafana.table("overview", "Downtime by VM")],
                [["vm", "outages"], ["vm1", "1"], ["vm2", "0"]])
    await_shown(lambda: grafana.annotations("incident"), ["An outage of vm1 ended"])
    query = 'max(inquest_vm_downtime_seconds_total{vm="vm1"})'
    [counted] = expressions.get(grafana.prometheus, "query", query=query)["result"]
    await_shown(lambda: highest_bar(grafana, "Unplanned downtime", "vm1"),
                float(counted["value"][1]))


def highest_bar(grafana: Grafana, title: str, series: str) -> float:
    return max(cell.number for cell in grafana.series("incident", title)[series].cells)


def a_node_stalls(lab: Lab, grafana: Grafana) -> None:
    """Its scrapes fail for longer than a rate's window. The stall is shorter, to avoid a fence."""

    def stalled_s() -> float:
        return sum(cell.number for cell in grafana.series("incident", "Stalls")["n3"].cells)

    before = stalled_s()
    server = monitoring.server_id(lab.record(), "n3")
    os.kill(server, signal.SIGSTOP)
    lab.pause("n3")
    time.sleep(STALL_S)
    lab.resume("n3")
    time.sleep(RATE_INTERVAL_S)
    await_shown(lambda: grafana.latest("incident", "Scrapes")["n3"], ("failed", "red"))
    os.kill(server, signal.SIGCONT)
    eventually(lambda: stalled_s() > before + STALL_S / 2, "the stall has a bar", pause=0.5)


def all_nodes_die(lab: Lab, grafana: Grafana) -> None:
    lab.kill("n2")
    lab.kill("n3")
    await_figure(grafana, "Health", "critical", "red")
    await_shown(lambda: grafana.latest("overview", "VMs down now"), {})
    lab.kill("n1")
    await_shown(lambda: [row[:3] for row in grafana.table("overview", "Clusters")[1:]],
                [["lab", "no node answers", "-"]])
    await_shown(lambda: [row[:3] for row in grafana.table("overview", "Nodes")[1:]],
                [[node, "unknown", "no"] for node in ("n1", "n2", "n3")])
