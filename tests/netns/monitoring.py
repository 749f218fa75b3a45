"""Looks into a lab from this machine: an inquest-webd for each node, and a real Prometheus.

They serve on the machine's own loopback, n1 on 127.0.0.1, n2 on 127.0.0.2 and so on, and reach
their nodes through the sockets below /proc. `down` ends them all, and a web server also goes
off and on with its node.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import shutil
import subprocess
import time
from pathlib import Path as FilePath

import power
from plan import number
from record import Process, Record, folder, marked_processes
from shell import LabError

PORT = 9740
PROMETHEUS = "127.0.0.1:9790"
TREE = power.TOOLS.parents[1]
RULES = TREE / "dashboards/prometheus"


def address(node: str) -> str:
    return f"127.0.0.{number(node)}:{PORT}"


def look_inside(record: Record, node: str) -> None:
    """Where the node's sockets are, as this machine sees them: another place at each boot."""
    init = record.nodes[node].init
    window = power.home(record, node) / "run"
    window.unlink(missing_ok=True)
    if init:
        window.symlink_to(f"/proc/{init.pid}/root/run/inquest")


def launch_beside(record: Record, name: str, argv: list[str]) -> subprocess.Popen:
    """A process of the lab that is in none of its nodes."""
    with (folder(record.name) / f"{name}.log").open("w") as log:
        return subprocess.Popen(
            power.cage.joining(record.name, "anchors", argv),
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd="/",
            start_new_session=True,
            env=power.environment(record),
        )


def answers(where: str, path: str) -> bool:
    with contextlib.suppress(OSError, http.client.HTTPException):
        return get(where, path)[0] == 200
    return False


def get(where: str, path: str, timeout: float = 20) -> tuple[int, bytes]:
    line = http.client.HTTPConnection(where, timeout=timeout)
    try:
        line.request("GET", path)
        response = line.getresponse()
        return response.status, response.read()
    finally:
        line.close()


def wait_for(record: Record, name: str, process: subprocess.Popen, where: str, path: str) -> None:
    deadline = time.monotonic() + 60
    while not answers(where, path):
        if process.poll() is not None or time.monotonic() > deadline:
            said = (folder(record.name) / f"{name}.log").read_text().strip().splitlines()
            raise LabError(f"{name}: {said[-1] if said else 'does not answer'}")
        time.sleep(0.1)
    process.returncode = 0  # it outlives this tool, and is the system's to reap


def page_folder(record: Record, node: str) -> FilePath:
    """The configuration of the node's inquest-webd; it exists if the node has one."""
    return folder(record.name) / f"web-{node}"


def launch_server(record: Record, node: str) -> subprocess.Popen:
    program = FilePath(record.plan.binaries or power.BINARIES) / "inquest-webd"
    etc, run = page_folder(record, node), power.home(record, node) / "run"
    argv = [program, "--etc", etc, "--run", run, "--page", TREE / "dashboards/web"]
    return launch_beside(record, f"webd-{node}", [str(word) for word in argv])


def serve_pages(record: Record, nodes: list[str]) -> dict[str, str]:
    """Starts an inquest-webd for each node; result: where each one serves."""
    for node in nodes:
        etc = page_folder(record, node)
        etc.mkdir()
        for file in ("node.toml", "cluster.toml"):
            shutil.copy(power.home(record, node) / "etc" / file, etc)
        with_page = f'http = "{address(node)}"\n{(etc / "node.toml").read_text()}'
        (etc / "node.toml").write_text(with_page)
        process = launch_server(record, node)
        wait_for(record, f"webd-{node}", process, address(node), "/api/status")
    return {node: address(node) for node in nodes}


def server_of(record: Record, node: str) -> Process | None:
    etc = page_folder(record, node)
    for process in marked_processes(record.name) if etc.exists() else []:
        with contextlib.suppress(OSError):
            words = FilePath(f"/proc/{process.pid}/cmdline").read_text().split("\0")
            if words[0].endswith("inquest-webd") and str(etc) in words:
                return process
    return None


def server_id(record: Record, node: str) -> int:
    """Process id of the node's inquest-webd."""
    if server := server_of(record, node):
        return server.pid
    raise LabError(f"{node}: no inquest-webd runs")


def end_server(record: Record, node: str) -> None:
    if server := server_of(record, node):
        server.kill()


def restore_server(record: Record, node: str) -> None:
    """At the boot of a node. Its inquestd need not answer yet."""
    if page_folder(record, node).exists() and not server_of(record, node):
        launch_server(record, node).returncode = 0  # the system's to reap


def start_prometheus(record: Record, nodes: list[str], interval: str = "1s") -> str:
    """A real one that asks every node and judges by our own rules; result: where it serves."""
    if not shutil.which("prometheus"):
        raise LabError("there is no prometheus here: install it, or leave --monitoring out")
    place = folder(record.name) / "prometheus"
    place.mkdir()
    targets = [
        {"targets": [address(node)], "labels": {"instance": node}} for node in nodes
    ]
    config = {
        "global": {"scrape_interval": interval, "evaluation_interval": interval},
        "rule_files": [str(file) for file in sorted(RULES.glob("*.rules.yml"))]
        + [str(file) for file in sorted(RULES.glob("*.alerts.yml"))],
        "scrape_configs": [{"job_name": "inquest", "static_configs": targets}],
    }
    (place / "prometheus.yml").write_text(json.dumps(config))  # JSON is YAML
    argv = [
        "prometheus",
        f"--config.file={place}/prometheus.yml",
        f"--storage.tsdb.path={place}/data",
        f"--web.listen-address={PROMETHEUS}",
    ]
    process = launch_beside(record, "prometheus", argv)
    wait_for(record, "prometheus", process, PROMETHEUS, "/-/ready")
    return PROMETHEUS
