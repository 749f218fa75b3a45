"""A path that is getting worse raises a warning; other faults do not."""

from __future__ import annotations

import itertools
import json
import time

import monitoring
from check import ask, await_all, events, eventually, expect, needs, path_states
from lab_steps.commands import SERVE
from laboratory import Lab

# A veth has a fixed speed of 10 Gb/s and no CRC errors, so files cover those two attributes.
BAD_PORT = """
echo 100 > /run/speed; mount --bind /run/speed /sys/class/net/eth1/speed
echo 1 > /run/crc; mount --bind /run/crc /sys/class/net/eth1/statistics/rx_crc_errors
"""
FETCH = "import sys, urllib.request as web; print(web.urlopen(sys.argv[1]).read().decode())"


def fetch(lab: Lab, route: str) -> str:
    return lab.run("n1", "python3", "-c", FETCH, f"http://127.0.0.1:{monitoring.PORT}{route}").out


def await_n3(lab: Lab, state: str) -> None:
    eventually(lambda: path_states(lab, "n1", "n3")["lan-a"] == state, f"n3 is {state} on lan-a")


def harmless_faults(lab: Lab) -> None:
    for fault, repair in ((lab.pause, lab.resume), (lab.kill, lab.start)):
        fault("n3")
        await_n3(lab, "silent")
        repair("n3")
        await_n3(lab, "fresh")
    lab.cut("n3", "lan-a")
    await_n3(lab, "silent")
    lab.heal("n3", "lan-a")
    await_n3(lab, "fresh")


def await_warnings(lab: Lab) -> list[dict]:
    errors = itertools.count(10, 10)

    def warnings() -> list[dict]:
        time.sleep(0.5)
        lab.must("n1", "sh", "-c", f"echo {next(errors)} 1<> /run/crc")
        return ask(lab, "n1", "paths")["warnings"]

    eventually(lambda: len(warnings()) >= 3, "n1 warns of all three causes", 300, seen=warnings)
    return warnings()


@needs(bound=600)
def test_a_worsening_path_raises_warnings(lab: Lab) -> None:
    await_all(lab, "alive")
    eventually(
        lambda: ask(lab, "n1", "paths")["paths"][1]["peers"][0]["way"], "n1 has surveyed its links"
    )
    lab.must("n1", "sh", "-ec", SERVE)
    lab.must("n1", "sh", "-ec", BAD_PORT)
    lab.loss("n2", "lan-b", 20, "out")
    harmless_faults(lab)

    warnings = await_warnings(lab)
    places = [(one["cause"], one["peers"], one["port"]) for one in warnings]
    expected = [("loss", ["n2"], ""), ("errors", [], "eth1"), ("speed", [], "eth1")]
    expect(places == expected, f"each names its peer or port: {warnings}")
    raised = [(e["path"], e["to"]) for e in events(lab, "n1") if e["event"] == "path-health"]
    expect(raised == [("lan-b", "warning")] * 3, f"one event each, none for lan-a: {raised}")
    for command in ("paths", "doctor"):
        text = " ".join(lab.run("n1", "inquest", command).out.split())
        for words in ("heartbeats from n2", "CRC errors", "100 Mb/s, down from 10 Gb/s"):
            expect(words in text, f"`{command}` says {words!r}: {text}")

    metric = 'inquest_path_warning{path="lan-b",cause="loss"} 1'
    eventually(lambda: metric in fetch(lab, "/metrics"), "the metric is set")

    def lossy_peers() -> list[str]:
        history = json.loads(fetch(lab, "/api/path-history"))
        return [one["loss_peer"] for path in history["paths"] for one in path["samples"]]

    eventually(lambda: "n2" in lossy_peers(), "the page's history has the loss", seen=lossy_peers)
