#!/usr/bin/python3
"""Runs expressions.py --all against a Prometheus of its own, which asks sample_node.py.

Shows that each panel has data where there is something to tell: a misspelt metric or label is
found, also in panels that are empty on most days. Takes some ten seconds.
"""

from __future__ import annotations

import json
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from urllib.error import URLError

import expressions
from panels import Grafana, texts

HERE = Path(__file__).resolve().parent
RULES = HERE.parents[1] / "dashboards" / "prometheus"
SCRAPES = 8
DEADLINE_S = 60


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as found:
        return found.getsockname()[1]


def configuration(node_port: int) -> str:
    """JSON is YAML."""
    return json.dumps({
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": [str(RULES / "inquest.rules.yml"), str(RULES / "inquest.alerts.yml")],
        "scrape_configs": [{"job_name": "inquest", "static_configs": [
            {"targets": [f"127.0.0.1:{node_port}"], "labels": {"instance": "n1"}}]}],
    })


def wait_for_scrapes(url: str) -> None:
    until = time.monotonic() + DEADLINE_S
    while time.monotonic() < until:
        try:
            seen = expressions.get(url, "query", query="count_over_time(up[1m])")["result"]
            if seen and int(seen[0]["value"][1]) >= SCRAPES:
                return
        except (URLError, ValueError, ConnectionError):
            pass  # it is still starting
        time.sleep(0.5)
    sys.exit(f"Prometheus has not scraped {SCRAPES} times within {DEADLINE_S} s")


def read_panels(url: str) -> None:
    """What the lab of test_story.py does not have."""
    with Grafana(url) as grafana:
        warnings = grafana.series("paths", "Early warnings")
        assert texts(warnings) == {"lan-a on n1: loss": {"warning"}}, warnings
        downtime = grafana.table("overview", "Downtime by VM")
        assert ["101", "-", "-", "0 s"] in downtime, downtime
        gauge = grafana.series("fencing", "Time to switch it off")["n3"].cells[0]
        assert 0 < gauge.filled < 1, gauge


def main() -> int:
    node_port, port = free_port(), free_port()
    url = f"http://127.0.0.1:{port}"
    with ExitStack() as cleanup:
        room = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        (room / "prometheus.yml").write_text(configuration(node_port))
        log = cleanup.enter_context((room / "log").open("w"))
        for command in (
            [HERE / "sample_node.py", str(node_port)],
            ["prometheus", f"--config.file={room}/prometheus.yml",
             f"--storage.tsdb.path={room}/data", f"--web.listen-address=127.0.0.1:{port}"],
        ):
            process = cleanup.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
            cleanup.callback(process.terminate)
        wait_for_scrapes(url)
        read_panels(url)
        return expressions.report(expressions.ask_all(url, everything=True))


if __name__ == "__main__":
    sys.exit(main())
