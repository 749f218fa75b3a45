"""SMTP relays with one quirk each, to run in a node of a lab.

Usage: relays.py ADDRESS FOLDER. The folder has cert.pem and key.pem, and gets a line of JSON in
`relayed` for each mail, login and greylisted attempt.
"""

from __future__ import annotations

import contextlib
import json
import socketserver
import ssl
import sys
import threading
from pathlib import Path

QUIRKS = (
    "no-tls", "demands-tls", "denies-tls", "breaks-tls", "refuses-in-tls",
    "short-names", "no-mailbox", "refuses-text", "never-confirms", "smtps", "greylists",
)
PORTS = {quirk: 2500 + number for number, quirk in enumerate(QUIRKS)}


class Relay(socketserver.StreamRequestHandler):
    is_tls = False
    quirk = greeting = sender = ""

    def say(self, *lines: str) -> None:
        self.request.sendall("".join(line + "\r\n" for line in lines).encode())

    def hear(self) -> str:
        if not (line := self.rfile.readline()):
            raise ConnectionError
        return line.decode(errors="replace").rstrip()

    def keep(self, what: str) -> None:
        with (Path(sys.argv[2]) / "relayed").open("a") as file:
            file.write(json.dumps([what, self.is_tls, self.greeting, self.sender]) + "\n")

    def shake_hands(self) -> None:
        if self.quirk == "breaks-tls":
            raise ConnectionError
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{sys.argv[2]}/cert.pem", f"{sys.argv[2]}/key.pem")
        self.request = tls.wrap_socket(self.request, server_side=True)
        self.rfile = self.request.makefile("rb")
        self.is_tls = True

    def refusal(self, verb: str) -> list[str]:
        match self.quirk, verb:
            case "denies-tls", "STARTTLS":
                return ["454 4.7.0 TLS not available"]
            case "demands-tls" | "no-mailbox", "MAIL" if not self.is_tls:
                return ["530 5.7.0 Must issue a STARTTLS command first"]
            case "refuses-in-tls", "MAIL" if self.is_tls:
                return ["550 5.7.1 No client certificate"]
            case "short-names", "RCPT" if "." in self.sender:
                return ["450 4.1.8 Sender address rejected: Domain not found"]
            case "greylists", "RCPT":
                self.keep("deferred")
                return ["450 4.2.0 Recipient address rejected: Greylisted"]
            case "no-mailbox", "RCPT":
                return ["550-5.1.1 No such user.", "550 5.1.1 Check the address."]
        return []

    def take_text(self) -> None:
        self.say("354 Go on")
        while self.hear() != ".":
            pass
        if self.quirk == "refuses-text":
            self.say("554 5.7.1 Looks like spam")
            return
        self.keep("mail")
        if self.quirk == "never-confirms":
            raise ConnectionError
        self.say("250 Queued")

    def answer(self, line: str) -> None:
        verb, _, rest = line.partition(" ")
        if refusal := self.refusal(verb):
            self.say(*refusal)
        elif verb == "EHLO":
            self.greeting = rest
            offer = [] if self.is_tls or self.quirk == "no-tls" else ["250-STARTTLS"]
            self.say("250-relay", *offer, "250 AUTH PLAIN")
        elif verb == "STARTTLS":
            self.say("220 Ready")
            self.shake_hands()
        elif verb == "AUTH":
            self.keep("login")
            self.say("334 ")
            self.say(f"535 5.7.8 {self.hear()} is no app password")
        elif verb == "MAIL":
            self.sender = rest.removeprefix("FROM:")
            self.say("250 OK")
        elif verb == "DATA":
            self.take_text()
        else:
            self.say("221 Bye" if verb == "QUIT" else "250 OK")

    def handle(self) -> None:
        self.quirk = QUIRKS[self.request.getsockname()[1] - PORTS[QUIRKS[0]]]
        with contextlib.suppress(OSError):
            if self.quirk == "smtps":
                self.shake_hands()
            self.say("220 relay")
            while True:
                self.answer(self.hear())
        self.request.close()


def main() -> None:
    address, folder = sys.argv[1:]
    for port in PORTS.values():
        server = socketserver.ThreadingTCPServer((address, port), Relay)
        threading.Thread(target=server.serve_forever, args=(60,), daemon=True).start()
    (Path(folder) / "relayed").touch()
    threading.Event().wait()


if __name__ == "__main__":
    main()
