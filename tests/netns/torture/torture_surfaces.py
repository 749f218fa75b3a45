"""Reads what `health`, `report`, `incident list` and the messages say, for the history."""

from __future__ import annotations

import json
import re
import time
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from lab_steps import surfaces
from laboratory import Lab
from torture_history import Account, Incident, Item, Message, Outage


def in_seconds(milliseconds: int | None) -> float | None:
    return None if milliseconds is None else milliseconds / 1000


@dataclass(frozen=True)
class Surfaces:
    """Gives all times from `origin` on, and all guests under the torture's names."""

    origin: float
    guests: dict[str, str]  # by the names that Inquest has for them

    def items(self, health: dict[str, Any]) -> tuple[Item, ...]:
        causes = [*health["findings"], *health["advice"]]
        return tuple(self._item(one) for cause in causes for one in (cause, *cause["effects"]))

    def account(self, node: str, report_text: str, incident_lines: str) -> Account:
        report = json.loads(report_text)
        begin, end = self._time(report["begin"]), self._time(report["end"])
        incidents = (self._incident(json.loads(line)) for line in incident_lines.splitlines())
        return Account(
            node,
            begin,
            end,
            {self.guests[vm["name"]]: vm["down_ms"] / 1000 for vm in report["vms"]},
            tuple(one for one in incidents if one.end is None or one.end >= begin),
            has_unmeasured=bool(report["unmeasured"]),
        )

    def messages(self, lab: Lab) -> list[Message]:
        return [self._message(one) for one in surfaces.messages(lab)]

    def _message(self, sent: surfaces.Message) -> Message:
        local = time.localtime(sent.time)
        clock = 3600 * local.tm_hour + 60 * local.tm_min + local.tm_sec
        subject, text = self._renamed(sent.subject), self._renamed(sent.text)
        return Message(sent.time - self.origin, clock, subject, text)

    def _item(self, said: dict[str, Any]) -> Item:
        return Item(
            said["code"],
            self.guests.get(said["subject"], said["subject"]),
            said["node"],
            self._time(said["since"]),
            self._renamed(said["impact"]),
            in_seconds(said["wait_ms"]),
        )

    def _incident(self, said: dict[str, Any]) -> Incident:
        return Incident(
            self._time(said["begin"]),
            self._time(said["end"]) if said["end"] else None,
            tuple(said["nodes"]),
            self._renamed(said["headline"]),
            tuple(map(self._outage, said["downtime"])),
        )

    def _outage(self, said: dict[str, Any]) -> Outage:
        begin, length = self._time(said["begin"]), in_seconds(said["down_ms"])
        return Outage(self.guests[said["vm"]], begin, length, said["exact"], said["cause"])

    def _time(self, text: str) -> float:
        return datetime.fromisoformat(text).timestamp() - self.origin

    def _renamed(self, text: str) -> str:
        """Proxmox VE has "101 (vm1)" or "101" for vm1."""
        for name, guest in self.guests.items():
            text = re.sub(rf"\b{name}\b( \({guest}\))?", guest, text)
        return text
