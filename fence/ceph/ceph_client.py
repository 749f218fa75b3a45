"""One connection to a Ceph cluster, and the facts of its maps. Any call may wait for ever, so a
program that uses it ends itself at a deadline."""

from __future__ import annotations

import errno
import importlib
import ipaddress
import json
import os
import socket
import sys
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import Any, NoReturn

Json = dict[str, Any]

CONFIGURATIONS = ("/etc/ceph/ceph.conf", "/etc/pve/ceph.conf")
SILENT = "Ceph's monitors do not answer"
SETTINGS = {
    "log_file": "",
    "admin_socket": "",
    "log_to_stderr": "false",
    "err_to_stderr": "false",
    # The defaults back off for up to 30 s while the monitors elect a leader.
    "mon_client_hunt_interval": "1",
    "mon_client_hunt_interval_max_multiple": "2",
    # A request to a dead OSD waits for a newer map. The defaults ask for one after 10 to 15 s.
    "objecter_timeout": "0.5",
    "objecter_tick_interval": "0.5",
    # The default waits up to 15 s before it connects to an OSD again.
    "ms_max_backoff": "1",
}


class Refused(Exception):
    """One line for a person. `number` is an errno, or 0."""

    def __init__(self, text: str, number: int = 0) -> None:
        super().__init__(text)
        self.number = number


def library(name: str) -> Any:
    try:
        return importlib.import_module(name)
    except ImportError:
        raise Refused(f"python3-{name} is missing: install ceph-common", errno.ENOPKG) from None


def leave(code: int, text: str) -> NoReturn:
    """Ends the process at once. An orderly exit would wait for librados."""
    print(text, file=sys.stderr if code == 1 else sys.stdout, flush=True)
    os._exit(code)


class Client:
    def __init__(self, login: Mapping[str, str]) -> None:
        """`login` may have username, key, keyring, mon_host and conf."""
        rados = library("rados")
        self.name = "client." + (login.get("username") or "admin").removeprefix("client.")
        given = {name: login[name] for name in ("mon_host", "key", "keyring") if login.get(name)}
        conf = login.get("conf")
        # On Proxmox VE the file hangs with pmxcfs, so a complete login does without it.
        if not conf and not ("mon_host" in given and given.keys() & {"key", "keyring"}):
            conf = next((file for file in CONFIGURATIONS if os.path.exists(file)), None)
        if "key" in given:
            given["keyring"] = os.devnull
        try:
            self.rados = rados.Rados(name=self.name, conffile=conf or None, conf=SETTINGS | given)
            self.rados.connect()
        except rados.Error as error:
            if hasattr(self, "rados"):
                self.rados.shutdown()  # the bindings would keep its threads
            number = abs(error.errno or 0)
            if number == errno.ETIMEDOUT:
                raise Refused(SILENT, number) from None
            text = f"{self.name} cannot log in to Ceph ({os.strerror(number)})"
            raise Refused(f"{text}: check its key and the monitors", number) from None

    def command(self, prefix: str, **arguments: object) -> Any:
        request = json.dumps({"prefix": prefix, "format": "json", **arguments})
        code, output, message = self.rados.mon_command(request, b"")
        if code != 0:
            raise Refused(f"Ceph refuses `{prefix}` to {self.name}: {message}", -code)
        return json.loads(output) if output.strip() else None

    def may_block(self, nonce: int) -> bool:
        """Changes nothing: the monitor checks the rights first, and then finds no address. It
        writes the command to its audit log, so this is not for routine probes."""
        try:
            self.command("osd blocklist", blocklistop="add", addr=f"none/{nonce}")
        except Refused as refusal:
            return refusal.number != errno.EACCES
        return True

    def daemons(self, osd_map: Json) -> dict[str, set[str]]:
        """The public addresses of each monitor, and of each OSD that is up."""
        found = {f"mon.{one['name']}": one for one in self.command("mon dump")["mons"]}
        found |= {f"osd.{one['osd']}": one for one in osd_map["osds"] if one["up"]}
        return {name: public_addresses(one) for name, one in found.items()}

    def servers(self, osd_map: Json) -> set[str]:
        """The addresses of those daemons, also on the cluster network."""
        inner = [osd["cluster_addrs"]["addrvec"] for osd in osd_map["osds"] if osd["up"]]
        found = {host_of(one["addr"]) for addresses in inner for one in addresses}
        return found.union(*self.daemons(osd_map).values())

    def own_addresses(self, osd_map: Json, earlier: Iterable[str] = ()) -> set[str]:
        """The addresses by which Ceph may know a client of this host. While a route is missing,
        the `earlier` ones that this host still has count too, since the route may come back."""
        sources = set(map(source_towards, set().union(*self.daemons(osd_map).values())))
        if "" in sources:
            sources.update(filter(is_local, earlier))
        return sources - {""} | {host_of(self.rados.get_addrs())}


def host_of(address: str) -> str:
    """Of `v2:192.0.2.3:6800/17` or `[2001:db8::3]:0/0`."""
    for kind in ("v1:", "v2:", "any:", "cidr:"):
        address = address.removeprefix(kind)
    return str(ipaddress.ip_address(address.rpartition(":")[0].strip("[]")))


def public_addresses(daemon: Json) -> set[str]:
    return {host_of(one["addr"]) for one in daemon["public_addrs"]["addrvec"]}


def source_towards(address: str, wanted: str = "") -> str:
    """Asks the routing table, and sends nothing. Empty: there is no route."""
    try:
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        with socket.socket(family, socket.SOCK_DGRAM) as probe:
            probe.bind((wanted, 0))
            probe.connect((address, 9))
            return str(probe.getsockname()[0])
    except OSError:
        return ""


def is_local(address: str) -> bool:
    """The route to a secondary IPv4 address names the primary one. ip_nonlocal_bind lets any
    address be bound, and only a local one be connected from."""
    return source_towards(address, "" if ":" in address else address) == address


def blocked(osd_map: Json) -> dict[str, timedelta]:
    """The whole addresses on the blocklist, and the time that each had left at the map's last
    change. Both instants come from the monitors' clock."""
    changed = datetime.fromisoformat(osd_map["modified"])
    return {
        host_of(entry): datetime.fromisoformat(end) - changed
        for entry, end in osd_map["blocklist"].items()
        if entry.endswith(":0/0")
    }


def blocking_ranges(osd_map: Json, addresses: Iterable[str]) -> dict[str, str]:
    """For each of the addresses that a range on the blocklist covers, that range: `192.0.2.0/24`.
    The map writes it as `cidr:192.0.2.0:0/24`."""
    entries = osd_map.get("range_blocklist", {})
    ranges = [f"{host_of(entry)}/{entry.rpartition('/')[2]}" for entry in entries]
    return {
        address: one
        for address in addresses
        for one in ranges
        if ipaddress.ip_address(address) in ipaddress.ip_network(one, strict=False)
    }


def is_full(osd_map: Json, pool: Json) -> bool:
    return "full" in f"{osd_map['flags']},{pool['flags_names']}".split(",")
