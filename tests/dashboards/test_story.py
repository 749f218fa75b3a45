"""One incident, told by all who watch: a switch dies, a cable, a node; all comes back. At each step
the status page in a real browser, the alerts of a real Prometheus, every expression of every panel,
and what the nodes have kept of it must tell the same true story.

Real daemons and guests in network namespaces; needs root. The pictures are in build/web/pictures/.
"""

from __future__ import annotations

import contextlib
import json
import signal
import subprocess
import time
from pathlib import Path
from urllib.request import urlopen

import pytest

import expressions
import story_panels
from check import await_all, ask, eventually, expect, needs
from guests import await_boot, expect_no_twins, start_guarded
from laboratory import Lab
from panels import Grafana

TREE = Path(__file__).resolve().parents[2]
ROOM = TREE / "build/web"
# Series that an expression over a minute needs, with one scrape a second.
SCRAPES = 75


class Watchers:
    """The pages, and Prometheus over all nodes."""

    def __init__(self, lab: Lab) -> None:
        self.pages = {node: f"http://{where}/" for node, where in lab.serve_pages().items()}
        self.page = self.pages["n1"]
        self.browser: subprocess.Popen | None = None
        self.prometheus = f"http://{lab.start_prometheus()}"
        self.grafana = Grafana(self.prometheus)

    def look(self, name: str) -> dict:
        """What the page answers, with a picture of it."""
        look = ["node", str(TREE / "tests/web/look.mjs"), str(ROOM), self.page, f"story-{name}"]
        return json.loads(subprocess.check_output(look, timeout=120))

    def keep_pages_open(self, victim: str, vm: str) -> None:
        """Those of n1 and of a node that is about to die, each with the side panel of its VM."""
        pages = [self.page, self.pages[victim]]
        argv = ["node", str(TREE / "tests/web/failover.mjs"), str(ROOM), *pages, victim, vm]
        self.browser = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True)
        self.await_pages("open")

    def await_pages(self, stage: str) -> None:
        assert self.browser and self.browser.stdout
        expect(self.browser.stdout.readline().strip() == stage, f"the open pages show: {stage}")

    def close_pages(self) -> None:
        if self.browser:
            self.browser.send_signal(signal.SIGINT)  # Playwright then ends Chromium too
            self.browser.communicate(timeout=60)

    def alerts(self) -> set[str]:
        """Those whose condition holds, whether or not it has held for long enough to be told."""
        with urlopen(f"{self.prometheus}/api/v1/alerts", timeout=30) as reply:
            found = json.load(reply)["data"]["alerts"]
        return {alert["labels"]["alertname"] for alert in found}

    def findings(self) -> list[str]:
        query = 'max by (code, subject) (inquest_finding{severity!="advice"})'
        found = expressions.get(self.prometheus, "query", query=query)["result"]
        return [f"{one['metric']['code']} {one['metric'].get('subject', '')}" for one in found]

    def await_alert(self, name: str) -> None:
        eventually(lambda: name in self.alerts(), f"Prometheus has {name}", seen=self.alerts)

    def await_items(self, name: str, *items: str) -> str:
        """Until the page and the metric have these problems; result: all that it says then."""
        seen: dict = {}

        def answers() -> bool:
            seen.update(self.look(name))
            return [*seen["items"]] == [*items] == self.findings()

        eventually(answers, f"the page and the metric list: {' '.join(items)}",
                   seen=lambda: (seen["items"], self.findings()))
        return seen["text"]


def all_is_well(lab: Lab, watchers: Watchers) -> None:
    watchers.await_items("1-well")
    begin = time.monotonic()
    story_panels.all_is_well(watchers.grafana)
    eventually(lambda: time.monotonic() - begin > SCRAPES, "there is a minute to look at", 120)
    wrong = [row for row in expressions.ask_all(watchers.prometheus) if row.fault]
    expect(not wrong, f"every panel shows something: {wrong}")
    expect(not watchers.alerts() - {"InquestSchedulingGaps"}, f"no alert: {watchers.alerts()}")


def a_switch_dies(lab: Lab, watchers: Watchers) -> None:
    lab.cut_switch("sw-a")
    said = watchers.await_items("2-switch", "path-down lan-a")
    expect("lan-a" in said, f"the page names the path: {said}")
    watchers.await_alert("InquestPathDead")
    story_panels.a_switch_is_dead(lab, watchers.grafana)
    lab.heal_switch("sw-a")
    await_all(lab, "alive")


def a_cable_dies(lab: Lab, watchers: Watchers) -> None:
    """One leg of one node; its carrier stays."""
    lab.cut("n2", "lan-b")
    said = watchers.await_items("3-cable", "path-down lan-b")
    expect("n2" in said and "lan-b" in said, f"the page names node and path: {said}")
    watchers.await_alert("InquestNodeOffPath")
    story_panels.a_cable_is_dead(watchers.grafana)
    lab.heal("n2", "lan-b")
    await_all(lab, "alive")


def a_node_dies(lab: Lab, watchers: Watchers) -> None:
    """With its web server."""
    watchers.keep_pages_open("n3", "vm1")
    lab.kill("n3")
    await_boot(lab, "vm1", 2)
    watchers.await_pages("dead")
    watchers.await_alert("InquestNodeFenced")
    said = watchers.await_items("4-node", "node-fenced n3")
    expect("n3" in said and "fenced" in said, f"the page says who is off: {said}")
    eventually(lambda: "InquestFinding" not in watchers.alerts(), "one alert tells of it")
    with urlopen(f"{watchers.page}api/health", timeout=30) as reply:
        codes = [item["code"] for item in json.load(reply)["findings"]]
    expect(codes == ["node-fenced"], f"/api/health has the same item: {codes}")
    story_panels.a_node_is_dead(watchers.grafana)
    expect_no_twins(lab)


def all_comes_back(lab: Lab, watchers: Watchers) -> None:
    lab.start("n3")
    await_all(lab, "alive")
    watchers.await_pages("back")
    watchers.await_items("5-back")
    eventually(
        lambda: not watchers.alerts() & {"InquestNodeFenced", "InquestPathDead"},
        "and no alert holds any more",
        seen=watchers.alerts,
    )


def it_is_kept(lab: Lab, _: Watchers) -> None:
    """The same story from the command line, and from the simulator with other timings."""
    def listed() -> list[dict]:
        lines = lab.must("n1", "inquest", "incident", "list", "--json").out.splitlines()
        return [json.loads(line) for line in lines]

    losses = eventually(
        lambda: [one["id"] for one in listed() if "n3 was lost for" in one["headline"]],
        "it is told",
        seen=listed,
    )
    report = ask(lab, "n1", "report")
    expect(report["closest"][0]["node"] == "n3", f"the longest silence was n3's: {report}")
    exported = lab.must("n1", "inquest", "incident", "export", losses[-1]).out
    file = ROOM / "incident.json"
    file.write_text(exported)
    simulator = f"{lab.record().plan.binaries}/inquest-sim"
    replay = [simulator, "replay", str(file), "--set", "boot_grace=2m", "--set", "condemn_after=2m"]
    said = subprocess.run(replay, capture_output=True, text=True, timeout=120)
    then, otherwise = said.stdout.split("\nwith boot_grace=2m, condemn_after=2m:\n")
    expect("n3 was lost after" in then, f"played again: {said}")
    witnessed = "fence devices report it off" in exported
    expect(("silence alone" if witnessed else "condemned after") in then, f"and its end: {said}")
    expect("condemned after" not in otherwise, f"with more patience nobody is: {said}")
    replay[-3:] = ["condemn_after=2s"]
    hasty = subprocess.run(replay, capture_output=True, text=True, timeout=120).stdout
    expect("condemned after" in hasty.split("=2s:")[1], f"with less patience n3 is: {hasty}")


STEPS = (all_is_well, a_switch_dies, a_cable_dies, a_node_dies, all_comes_back, it_is_kept)


@pytest.mark.dashboards
@needs(nodes=3, paths=2, members="ledger", vms=2, bound=1200.0)
def test_all_tell_the_same_story(lab: Lab) -> None:
    subprocess.run([TREE / "tests/web/fetch"], check=True, stdout=subprocess.DEVNULL)
    for node, guest in (("n3", "vm1"), ("n2", "vm2")):
        start_guarded(lab, node, guest)
    watchers = Watchers(lab)
    with watchers.grafana as grafana, contextlib.ExitStack() as cleanup:
        cleanup.callback(watchers.close_pages)
        for step in STEPS:
            step(lab, watchers)
        story_panels.a_node_stalls(lab, grafana)
        story_panels.all_nodes_die(lab, grafana)
