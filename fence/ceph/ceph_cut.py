"""Cuts a node off from Ceph by the blocklist, and lifts that cut."""

from __future__ import annotations

import contextlib
import errno
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

from ceph_client import Client, Refused, blocked, blocking_ranges, is_local, public_addresses
from ceph_recovery import fail_metadata_servers

LASTS = timedelta(days=3650)
LASTS_AT_LEAST = timedelta(days=365)
METADATA_SECONDS = 1.0  # the cut is complete without the failing of metadata servers
# The monitors refuse `mds fail` to a user that has only the right to that command.
RIGHTS = ", ".join(
    ['allow r, allow command "osd blocklist", allow command "osd down", allow service mds w']
    + [f'allow command "config-key {verb}" with key prefix inquest/' for verb in ("dump", "set")]
)


class Notes:
    """Addresses by node in the monitors' key-value store, under `inquest/USER/KIND/NODE`.
    `cut`: this agent has blocked them. `uses`: the node reaches Ceph from them."""

    def __init__(self, client: Client) -> None:
        self.client, self.folder = client, f"inquest/{client.name}/"
        self.are_kept = True
        try:
            self.values = client.command("config-key dump", key=self.folder)
        except Refused as refusal:
            if refusal.number != errno.EACCES:
                raise
            self.values, self.are_kept = {}, False

    def of(self, kind: str) -> dict[str, set[str]]:
        lead = f"{self.folder}{kind}/"
        return {
            key.removeprefix(lead): set(value.split())
            for key, value in self.values.items()
            if key.startswith(lead) and value
        }

    def write(self, kind: str, node: str, addresses: set[str]) -> None:
        if self.are_kept and self.of(kind).get(node, set()) != addresses:
            key, value = f"{self.folder}{kind}/{node}", " ".join(sorted(addresses))
            self.client.command("config-key set", key=key, val=value)
            self.values[key] = value


class Cut:
    def __init__(self, client: Client, node: str, plug: set[str]) -> None:
        self.client, self.node, self.plug = client, node, plug
        self.notes = Notes(client)
        self.osd_map = client.command("osd dump")
        cuts = self.notes.of("cut")
        self.noted = cuts.pop(node, set())
        self.noted_for_others = set().union(*cuts.values())
        self.is_own = any(map(is_local, plug))

    def lacking(self) -> set[str]:
        """The addresses that are not blocked for long. A changed plug does not shrink a cut."""
        lasting = {one for one, left in blocked(self.osd_map).items() if left > LASTS_AT_LEAST}
        return (self.plug | self.noted) - lasting

    def check_plug(self) -> set[str]:
        """Returns the addresses from which the node reaches Ceph."""
        used = self.notes.of("uses").get(self.node, set())
        if self.is_own:
            used = self.note_routes(self.node)
        elif used.isdisjoint(self.plug) and (used <= self.noted or self.plug <= self.noted):
            return set()  # the note is of a removed machine of that name, or of its successor
        if missing := ", ".join(sorted(used - self.plug)):
            raise Refused(f"{self.node} reaches Ceph from {missing}: add that to its plug")
        return used

    def note_routes(self, node: str) -> set[str]:
        """Only a node itself knows its routes, so it notes their sources for the others."""
        used = self.client.own_addresses(self.osd_map, self.notes.of("uses").get(node, ()))
        self.notes.write("uses", node, used)
        return used

    def stands(self) -> bool:
        # Each node probes the others once a minute, which keeps its own note current.
        for node, used in self.notes.of("uses").items():
            if all(map(is_local, used)):
                self.note_routes(node)
        self.check_plug()
        return not self.lacking()

    def make(self) -> None:
        if own := ", ".join(filter(is_local, sorted(self.plug | self.noted))):
            raise Refused(f"{own} belongs to this host: correct the plug of {self.node}")
        self.check_plug()
        lacking = self.lacking()
        # The note comes first, so that no entry of this agent is ever without one.
        self.notes.write("cut", self.node, self.noted | lacking | self.plug & self.noted_for_others)
        failing = threading.Thread(target=fail_metadata_servers, args=(self.client, self.plug))
        # The monitors commit commands that arrive together as one map.
        with ThreadPoolExecutor(len(lacking) + 1) as threads:
            blocking = threads.map(self.block, lacking)
            if lacking and not self.noted:
                threads.submit(self.mark_osds_down)
                failing.start()
            list(blocking)
        self.osd_map = self.client.command("osd dump")
        if left := ", ".join(sorted(self.lacking())):
            raise Refused(f"the blocklist still lacks {left}: see `ceph osd blocklist ls`")
        if failing.is_alive():
            failing.join(METADATA_SECONDS)

    def lift(self) -> None:
        ours = self.noted - self.noted_for_others if self.notes.are_kept else self.plug
        for address in ours & blocked(self.osd_map).keys():
            self.change("rm", address)
        self.notes.write("cut", self.node, set())
        self.osd_map = self.client.command("osd dump")
        if left := sorted((self.plug | ours) & blocked(self.osd_map).keys()):
            for node, addresses in self.notes.of("cut").items():
                if left[0] in addresses:
                    raise Refused(
                        f"{left[0]} is blocked for another reason, the cut of {node}: if that "
                        f"machine is gone, run fence_ceph with action=on and nodename={node}"
                    )
            raise Refused(f"{left[0]} is blocked for another reason: see `ceph osd blocklist ls`")
        if ranges := blocking_ranges(self.osd_map, self.check_plug()):
            address, entry = min(ranges.items())
            raise Refused(
                f"{address} is blocked by the range {entry}: see `ceph osd blocklist ls`"
            )

    def block(self, address: str) -> None:
        # `add` leaves the end of an existing entry as it is.
        if address in blocked(self.osd_map):
            self.change("rm", address)
        self.change("add", address, expire=LASTS.total_seconds())

    def change(self, operation: str, address: str, **more: float) -> None:
        entry = f"[{address}]:0/0" if ":" in address else f"{address}:0/0"
        self.client.command("osd blocklist", blocklistop=operation, addr=entry, **more)

    def mark_osds_down(self) -> None:
        """Saves Ceph's own detection time. A living OSD ends after five marks in ten minutes."""
        osds = self.osd_map["osds"]
        ids = [str(one["osd"]) for one in osds if one["up"] and public_addresses(one) & self.plug]
        with contextlib.suppress(Refused):
            if ids:
                self.client.command("osd down", ids=ids)
