"""A mail server (aiosmtpd) and an HTTP receiver, to run in a node of a lab.

Usage: inbox.py ADDRESS FOLDER. The folder has cert.pem and key.pem, and gets a line of JSON in
`received` for each message. Port 25 takes any mail; 587 needs STARTTLS and a login.
"""

from __future__ import annotations

import email
import email.policy
import importlib
import json
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import unquote

PASSWORD = "p#ss w\u00f6rd"


def keep(**message: object) -> None:
    with (Path(sys.argv[2]) / "received").open("a") as file:
        file.write(json.dumps(message) + "\n")


class Mailbox:
    async def handle_DATA(self, _server: Any, _session: Any, envelope: Any) -> str:
        mail: Any = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        keep(to=",".join(envelope.rcpt_tos), subject=str(mail["Subject"]), text=mail.get_content())
        return "250 OK"


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        is_gone = self.path.startswith("/gone")
        if not is_gone:
            keep(to=self.path, headers=dict(self.headers), text=text)
        self.send_response(404 if is_gone else 204)
        self.end_headers()
        if is_gone:
            token = self.headers.get("Authorization", "")
            self.wfile.write(f"<p>No such\n<b>hook</b> {unquote(self.path)} {token}</p>".encode())


def main() -> None:
    address, folder = sys.argv[1:]
    server = importlib.import_module("aiosmtpd.controller").Controller
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(f"{folder}/cert.pem", f"{folder}/key.pem")
    common = {"hostname": address, "server_hostname": "mail.example.org", "ready_timeout": 120}
    server(Mailbox(), port=25, **common).start()
    server(
        Mailbox(), port=587, tls_context=tls, require_starttls=True, auth_required=True,
        auth_callback=lambda _how, _user, password: password == PASSWORD.encode(), **common,
    ).start()
    web = ThreadingHTTPServer((address, 80), Webhook)
    (Path(folder) / "received").touch()
    web.serve_forever()


if __name__ == "__main__":
    main()
