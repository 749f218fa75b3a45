"""A Redfish BMC for the real fence_redfish, with a self-signed certificate.

Its resources follow DMTF's Redfish-Publications: the schema ComputerSystemCollection, and the
ServiceRoot and ComputerSystem of the mockup public-rackmount1. Only the root needs no login.
"""

from __future__ import annotations

import base64
import contextlib
import ctypes
import json
import ssl
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from laboratory import Lab
from shell import LabError, need

USER, PASSWORD = "redfish", "let-me-in"
ROOT = "/redfish/v1"
SYSTEMS = f"{ROOT}/Systems"
SYSTEM = f"{SYSTEMS}/1"
RESET = f"{SYSTEM}/Actions/ComputerSystem.Reset"
POWER_AFTER = {"On": "On", "ForceOff": "Off"}
CLONE_NEWNET = 0x40000000


class Redfish(ThreadingHTTPServer):
    def __init__(self, address: str) -> None:
        super().__init__((address, 443), Request)
        self.address = address
        self.power = "On"
        self.password = PASSWORD
        self.system = SYSTEM  # the URI at which the machine answers
        self.delay = 0.0  # seconds for each reading of the system
        self.resets: list[str] = []
        self.on_off: Callable[[], object] = lambda: None  # what takes its machine's power

    def server_bind(self) -> None:
        """Leaves out the base class's DNS query."""
        self.socket.bind(self.server_address)

    def resources(self) -> dict[str, dict[str, object]]:
        reset = {"target": RESET, "ResetType@Redfish.AllowableValues": list(POWER_AFTER)}
        return {
            ROOT: {
                "@odata.type": "#ServiceRoot.v1_15_0.ServiceRoot",
                "Id": "RootService", "Name": "Root Service", "RedfishVersion": "1.15.0",
                "Systems": {"@odata.id": SYSTEMS},
                "Links": {"Sessions": {"@odata.id": f"{ROOT}/SessionService/Sessions"}},
            },
            SYSTEMS: {
                "@odata.type": "#ComputerSystemCollection.ComputerSystemCollection",
                "Name": "Systems", "Members@odata.count": 1,
                "Members": [{"@odata.id": self.system}],
            },
            self.system: {
                "@odata.type": "#ComputerSystem.v1_22_0.ComputerSystem",
                "Id": "1", "Name": "System", "SystemType": "Physical", "PowerState": self.power,
                "Actions": {"#ComputerSystem.Reset": reset},
            },
        }


class Request(BaseHTTPRequestHandler):
    server: Redfish

    def do_GET(self) -> None:
        path = self.path.rstrip("/")
        if path != ROOT and not self.is_logged_in():
            self.refuse(401, "NoValidSession")
        elif path not in self.server.resources():
            self.refuse(404, "ResourceMissingAtURI")
        else:
            time.sleep(self.server.delay if path == SYSTEM else 0)
            self.reply(200, {"@odata.id": path, **self.server.resources()[path]})

    def do_POST(self) -> None:
        kind = json.loads(self.rfile.read(int(self.headers["Content-Length"]))).get("ResetType")
        if not self.is_logged_in():
            self.refuse(401, "NoValidSession")
        elif self.path != RESET or kind not in POWER_AFTER:
            self.refuse(400, "ActionNotSupported")
        else:
            self.server.resets.append(kind)
            if kind == "ForceOff":
                self.server.on_off()
            self.server.power = POWER_AFTER[kind]
            self.send_response(204)
            self.end_headers()

    def is_logged_in(self) -> bool:
        login = base64.b64encode(f"{USER}:{self.server.password}".encode()).decode()
        return self.headers.get("Authorization") == f"Basic {login}"

    def refuse(self, code: int, message: str) -> None:
        self.reply(code, {"error": {"code": f"Base.1.0.{message}", "message": message}})

    def reply(self, code: int, body: dict[str, object]) -> None:
        data = json.dumps(body).encode()
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.send_header("OData-Version", "4.0")
        with contextlib.suppress(OSError):  # a power-off cancels a probe
            self.end_headers()
            self.wfile.write(data)

    def log_message(self, *_: object) -> None:
        pass


def self_signed() -> ssl.SSLContext:
    need("openssl")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bmc"
    with tempfile.TemporaryDirectory() as folder:
        files = ["-keyout", f"{folder}/key", "-out", f"{folder}/certificate"]
        subprocess.run([*request.split(), *files], check=True, capture_output=True, timeout=60)
        context.load_cert_chain(f"{folder}/certificate", f"{folder}/key")
    return context


@contextlib.contextmanager
def redfish(lab: Lab, node: str) -> Iterator[Redfish]:
    """Serves at that node's address on the first path."""
    record = lab.record()

    def listen() -> Redfish:
        anchor = record.nodes[node].anchor
        assert anchor
        with open(f"/proc/{anchor.pid}/ns/net", "rb") as network:
            if ctypes.CDLL(None).setns(network.fileno(), CLONE_NEWNET) != 0:
                raise LabError(f"cannot enter the network of {node}")
        return Redfish(record.plan.address(node, record.plan.path_list()[0]))

    # setns() moves only its own thread, and the socket stays in that namespace.
    with ThreadPoolExecutor(1) as thread:
        server = thread.submit(listen).result()
    with server:
        server.socket = self_signed().wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
