#!/usr/bin/python3
"""An inquestd that only tells: serves dashboards/web/ and the API from scripted scenes.

`/scene/NAME` changes the scene for all who look; `story` plays the death of a node in real time.
"""

from __future__ import annotations

import argparse
import json
import sys
import time
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote, urlsplit

import world as told
from assessor import assess
from scenes import SCENES, death

PAGE = Path(__file__).resolve().parents[2] / "dashboards" / "web"
TYPES = {".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8",
         ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml"}


class Stage:
    """Which scene is played, and since when."""

    def __init__(self, name: str) -> None:
        self.play(name)

    def play(self, name: str) -> None:
        self.name, self.since = name, datetime.now(timezone.utc)

    def world(self) -> told.World:
        now = datetime.now(timezone.utc)
        if self.name == "story":
            return death(now, self.since)
        return SCENES[self.name](now)

    def is_silent(self) -> bool:
        return self.name == "silent"


class Mock(BaseHTTPRequestHandler):
    stage: Stage
    binaries: Path

    def do_GET(self) -> None:
        path = unquote(urlsplit(self.path).path)
        if path.startswith("/scene/"):
            self.change_scene(path.removeprefix("/scene/"))
        elif self.stage.name == "logged-out":
            self.reply(401, "text/plain", b"Log in")
        elif path == "/api/live":
            self.live()
        elif path.startswith("/api/"):
            self.document(path.removeprefix("/api/"))
        else:
            self.file("index.html" if path == "/" else path[1:])

    def change_scene(self, name: str) -> None:
        if name not in SCENES and name != "story":
            self.reply(404, "text/plain", b"no such scene")
            return
        self.stage.play(name)
        self.reply(200, "text/plain", name.encode())

    def document(self, name: str) -> None:
        world, now = self.stage.world(), datetime.now(timezone.utc)
        documents = {"status": lambda: told.status(world, now), "paths": lambda: told.paths(world),
                     "vms": lambda: told.vms(world), "events": lambda: world.events,
                     "incidents": lambda: world.incidents,
                     "path-history": lambda: told.path_history(world, now)}
        if name in documents:
            self.json(200, documents[name]())
            return
        asked = name.removeprefix("explain/")
        found = told.explain(world, asked, now) if name != asked else None
        error = {"error": {"what": f"no node `{asked}`", "why": "it is not in cluster.toml",
                           "remedy": "use one of: " + ", ".join(world.members)}}
        self.json(200 if found else 404, found or error)

    def live(self) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        seen = len(self.stage.world().events)
        scene = self.stage.name
        try:
            while scene == self.stage.name:
                if scene == "stopped":
                    self.tell("health", assess(self.binaries, {}))
                elif not self.stage.is_silent():
                    world, now = self.stage.world(), datetime.now(timezone.utc)
                    for event in world.events[seen:]:
                        self.tell("happening", event)
                    seen = len(world.events)
                    self.tell("health", assess(self.binaries, told.replies(world, now)))
                    self.tell("status", told.status(world, now))
                    self.tell("paths", told.paths(world))
                    self.tell("vms", told.vms(world))
                time.sleep(1)
        except (BrokenPipeError, ConnectionResetError):
            pass  # whoever looked has gone

    def tell(self, kind: str, document: object) -> None:
        self.wfile.write(f"event: {kind}\ndata: {json.dumps(document)}\n\n".encode())
        self.wfile.flush()

    def file(self, name: str) -> None:
        path = PAGE / name
        if "/" in name or path.suffix not in TYPES or not path.is_file():
            self.reply(404, "text/plain", b"not here")
            return
        self.reply(200, TYPES[path.suffix], path.read_bytes())

    def json(self, code: int, document: object) -> None:
        self.reply(code, "application/json", json.dumps(document).encode())

    def reply(self, code: int, kind: str, body: bytes) -> None:
        self.send_response(code)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", "default-src 'self'")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--port", type=int, default=9741, help="0: any free one")
    parser.add_argument("--scene", default="story", choices=[*SCENES, "story"])
    parser.add_argument("--bin", type=Path, default=PAGE.parents[1] / "build/bin",
                        help="the folder of `inquest`, which makes the list")
    arguments = parser.parse_args()
    Mock.binaries = arguments.bin
    Mock.stage = Stage(arguments.scene)
    server = ThreadingHTTPServer(("127.0.0.1", arguments.port), Mock)
    server.daemon_threads = True
    print(f"http://127.0.0.1:{server.server_address[1]}/", flush=True)
    try:
        server.serve_forever()
    except KeyboardInterrupt:
        pass
    return 0


if __name__ == "__main__":
    sys.exit(main())
