"""Drops packets on a machine with nftables, so that a service fails while its network works."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from kernel_modules import load_modules
from rack import Rack

INBOUND = """
table ip outage {{
    chain arriving {{
        type filter hook input priority 0;
        ip saddr {{ {clients} }} tcp dport {port} drop
    }}
}}
"""
OUTBOUND = """
table ip outage {{
    chain leaving {{
        type filter hook output priority 0;
        ip daddr {{ {clients} }} tcp sport {port} drop
    }}
}}
"""


@contextlib.contextmanager
def unreachable(
    rack: Rack, server: str, port: int, clients: list[str], both_ways: bool = False
) -> Iterator[None]:
    """The clients, given by address, get no answer. TCP delivers what they have sent afterwards.
    Without `both_ways`, the server's own packets still reach them."""
    rules = INBOUND + OUTBOUND if both_ways else INBOUND
    load_modules(rack, [server], ["nf_tables"])
    rack.must(server, "nft", "-f", "-", text=rules.format(clients=", ".join(clients), port=port))
    try:
        yield
    finally:
        rack.must(server, "nft", "delete table ip outage")
