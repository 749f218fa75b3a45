"""Counts the hosts that Ceph's monitors and pools have, and how many they need.

`osd ok-to-stop` needs a manager, and rights that a VM's user lacks. These maps need only the caps
`profile rbd`. The count assumes that a pool keeps each copy on another host.
"""

from __future__ import annotations

import struct
import uuid

from ceph_client import Client, Json, public_addresses

# `rbd pool init` and removed images leave a little metadata behind.
EMPTY_POOL_BYTES = 64 * 1024
# Ceph numbers its file systems from 1. A mount that names none reports -1.
FILE_SYSTEM_IDS = (*range(1, 33), 0xFFFFFFFF)


def voter(daemon: Json, host: str, votes: int = 1) -> Json:
    return {"names": [*sorted(public_addresses(daemon)), host], "votes": votes}


def monitors(client: Client) -> Json:
    status = client.command("quorum_status")
    hosts = {one["name"]: one.get("hostname", "") for one in client.command("mon metadata")}
    listed = status["monmap"]["mons"]
    return {
        "name": "Ceph's monitor quorum",
        "needed": len(listed) // 2 + 1,
        "voters": [
            voter(one, hosts.get(one["name"]) or one["name"])
            for one in listed
            if one["name"] in status["quorum_names"]
        ],
    }


def osds_by_host(client: Client, osd_map: Json) -> dict[str, list[Json]]:
    """The OSDs that are in, by their hosts in the CRUSH map."""
    buckets = [one for one in client.command("osd tree")["nodes"] if one["type"] == "host"]
    host_of = {child: one["name"] for one in buckets for child in one["children"]}
    hosts: dict[str, list[Json]] = {}
    for osd in osd_map["osds"]:
        if osd["in"]:
            hosts.setdefault(host_of.get(osd["osd"], f"osd-{osd['osd']}"), []).append(osd)
    return hosts


def empty_pools(client: Client) -> set[int]:
    """Any other pool may serve an unguarded guest, CephFS, or an image as its data pool."""
    listed = client.command("df")["pools"]
    return {one["id"] for one in listed if one["stats"]["stored"] < EMPTY_POOL_BYTES}


def cephfs_names(fsid: str) -> list[str]:
    """The names that a mount of this cluster can have, by the kernel's `f_fsid`.

    The caps allow no list of the file systems, and a mount may hang. Before Linux 5.16 all file
    systems of a cluster have one name.
    """
    first, second = struct.unpack("<2Q", uuid.UUID(fsid).bytes)
    wide = first ^ second
    narrow = (wide >> 32) ^ (wide & 0xFFFFFFFF)
    return [f"cephfs:{wide}", *(f"cephfs:{number << 32 | narrow}" for number in FILE_SYSTEM_IDS)]


def storage_names(pools: list[Json], osd_map: Json) -> list[str]:
    plain = [one for one in pools if "cephfs" not in one["application_metadata"]]
    names = [f"rbd:{one['pool_name']}" for one in plain]
    return names if plain == pools else [*names, "cephfs:", *cephfs_names(osd_map["fsid"])]


def is_stuck(state: str) -> bool:
    """A request to such a placement group hangs on every host, so no fence would end it.

    Without a manager all groups are `unknown`. The pools' counts cover those that lack copies.
    """
    words = set(state.split("+"))
    lacks_objects = any(word.endswith("_unfound") for word in words)
    return lacks_objects or words.isdisjoint({"active", "unknown", "undersized"})


def pool_quorums(client: Client, osd_map: Json) -> list[Json]:
    """Pools that can spare equally many hosts share one quorum. The tightest comes first."""
    hosts = osds_by_host(client, osd_map)
    # No guest waits for the manager's own pool.
    pools = [
        one for one in osd_map["pools"]
        if not any(use.startswith("mgr") for use in one["application_metadata"])
    ]
    if any(one["size"] <= one["min_size"] for one in pools):
        empty = empty_pools(client)
        pools = [one for one in pools if one["size"] > one["min_size"] or one["pool"] not in empty]
    if not pools:
        return []
    # A host with an OSD down lacks some copies already, so the pool cannot count on it.
    voters = [
        voter(up[0], host, int(up == osds))
        for host, osds in hosts.items()
        if (up := [osd for osd in osds if osd["up"]])
    ]
    # The copies of an OSD that is out are missing until Ceph has made them again.
    states = client.command("status")["pgmap"].get("pgs_by_state", [])
    is_undersized = any("undersized" in one["state_name"] for one in states)
    impaired = sum(not all(osd["up"] for osd in osds) for osds in hosts.values())

    def spare(pool: Json) -> int:
        copies = min(min(pool["size"], len(hosts)) - impaired, pool["size"] - is_undersized)
        return int(copies - pool["min_size"])

    by_spare: dict[int, list[Json]] = {}
    for pool in sorted(pools, key=spare):
        by_spare.setdefault(spare(pool), []).append(pool)
    found: list[Json] = [
        {
            "name": f"Ceph's pool {alike[0]['pool_name']}",
            "needed": len(hosts) - impaired - count,
            "voters": voters,
            "storages": storage_names(alike, osd_map),
        }
        for count, alike in by_spare.items()
    ]
    if any(is_stuck(one["state_name"]) for one in states):
        name = "Ceph with an inactive placement group"
        found.append({"name": name, "needed": 1, "voters": [], "storages": []})
    return found


def quorums(client: Client, _question: Json, answer: Json) -> None:
    osd_map = client.command("osd dump")
    storages = storage_names(osd_map["pools"], osd_map)
    answer["quorums"] = [{**monitors(client), "storages": storages}, *pool_quorums(client, osd_map)]
