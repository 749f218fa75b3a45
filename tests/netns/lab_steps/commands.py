"""Command lines to run inside a node."""

from __future__ import annotations

NOBODY = "setpriv --reuid=65534 --regid=65534 --clear-groups".split()
# Inside the node, because other tests use the same port on this machine's loopback.
SERVE = "ip link set lo up; inquest-webd </dev/null >/var/log/webd.log 2>&1 &"
