"""An administrator's ordinary week. No chore may restart a guest or reset a node."""

from __future__ import annotations

from check import eventually, expect
from cluster import Cluster
from debian_node import PATIENCE, Node
from installing import await_tick, configure_network
from logbook import UNHEARD, Logbook

AWAY_SECONDS = 600
SERVICES = "inquestd inquest-guardd inquest-fenced libvirtd systemd-journald"


def await_path(observer: Node, peer: Node, path: str, fresh: bool) -> None:
    def is_fresh() -> bool:
        (paths,) = (p["paths"] for p in observer.ask("status")["peers"] if p["name"] == peer.name)
        return any(one["name"] == path and one["state"] in ("fresh", "late") for one in paths)

    eventually(lambda: is_fresh() == fresh, f"{path} to {peer.name}: fresh is {fresh}", PATIENCE)


def monday(cluster: Cluster, log: Logbook) -> None:
    """a new kernel"""
    for node in cluster.nodes:
        with log.chore(f"systemctl reboot on {node.name}", node, true="left"):
            node.reboot()
            said = node.run("inquest why-rebooted")[1]
            expect("shut down or rebooted cleanly" in said, f"why-rebooted knows it: {said}")


def tuesday(cluster: Cluster, log: Logbook) -> None:
    """upgrades"""
    for node in cluster.nodes:
        title = f"apt upgrade on {node.name}, then a restart of all services"
        with log.chore(title, node, true="left"):
            daemon = node.must("pgrep -x inquestd")
            apt = "NEEDRESTART_MODE=a DEBIAN_FRONTEND=noninteractive apt-get -qy"
            node.must(f"{apt} upgrade /media/next/*.deb </dev/null")
            expect(node.must("dpkg-query -W inquest").endswith(".1\n"), "it is upgraded")
            expect(node.must("pgrep -x inquestd") == daemon, "needrestart spares inquestd")
            node.must(f"systemctl restart {SERVICES}")


def wednesday(cluster: Cluster, log: Logbook) -> None:
    """the network"""
    for node in cluster.nodes:
        with log.chore(f"networking restarts on {node.name}, with 8 s between", node, true=UNHEARD):
            node.must("systemctl stop networking; sleep 8; systemctl start networking")
    for node in cluster.nodes:
        for path in node.cards:
            with log.chore(f"the cable of {node.name} to {path} is pulled, and put back"):
                for plugged in (False, True):
                    node.order("set_link", name=path, up=plugged)
                    await_path(cluster.other_than(node), node, path, plugged)


def thursday(cluster: Cluster, log: Logbook) -> None:
    """a card is swapped"""
    node = cluster.owner("vm1")
    other, card = cluster.other_than(node), node.cards["lan-b"]
    title = f"systemctl poweroff on {node.name}; it stays off for {AWAY_SECONDS // 60} minutes"
    with log.chore(title, node, true="left"):
        node.shut_down()
        node.clock.sleep(AWAY_SECONDS)
    card.slot += 2
    with log.chore(f"{node.name} boots with a new card, {card.name}, and gets its address later"):
        node.power_on()
        await_path(other, node, "lan-a", True)
        await_path(other, node, "lan-b", False)
        configure_network(node)
        node.must(f"ifup {card.name}")


def friday(cluster: Cluster, log: Logbook) -> None:
    """a new address"""
    node = cluster.owner("vm1")
    card = node.cards["lan-b"]
    card.address += "0"
    with log.chore(f"inquest readdress {node.name} lan-b={card.address}"):
        cluster.other_than(node).must(f"inquest readdress {node.name} lan-b={card.address}")
        node.must(f"ifdown {card.name}")
        configure_network(node)
        node.must(f"ifup {card.name}")


def saturday(cluster: Cluster, log: Logbook) -> None:
    """backups and migrations"""
    node = cluster.owner("vm1")
    other = cluster.other_than(node)
    with log.chore("a backup takes a snapshot of vm1, and merges it"):
        overlay = "vda,stype=block,file=/dev/disk/by-id/virtio-overlay"
        node.must(f"virsh snapshot-create-as vm1 --disk-only --no-metadata --diskspec {overlay}")
        await_tick("vm1")
        node.clock.sleep(10)
        node.must("virsh blockcommit vm1 vda --active --pivot --wait")
    with log.chore(f"virsh migrate is refused; inquest vm move takes vm1 to {other.name}"):
        uri = f"qemu+tls://{other.cards['lan-a'].address}/system"
        code, said = node.run(f"virsh migrate --live --p2p vm1 {uri}")
        expect(code != 0 and "inquest vm move" in said, f"virsh names the way: {said}")
        cluster.move("vm1", other)


def sunday(cluster: Cluster, log: Logbook) -> None:
    """mishaps"""
    node = cluster.owner("vm1")
    with log.chore(f"the root disk of {node.name} is full for longer than a lease"):
        node.run("fallocate -l 9G /ballast; cat /dev/zero >>/ballast")
        eventually(lambda: "full" in node.ask("status")["trouble"], "the status says so")
        node.clock.sleep(70)
        node.must("rm /ballast")
    node = cluster.named(node.ask("status")["coordinator"])
    with log.chore(f"the clock of {node.name}, the coordinator, jumps an hour ahead and back"):
        node.must("date -s '+1 hour'; sleep 15; date -s '-1 hour'; sleep 15")


DAYS = (monday, tuesday, wednesday, thursday, friday, saturday, sunday)


def live_through(cluster: Cluster, days: list[str]) -> None:
    log = Logbook(cluster)
    for day in DAYS:
        if not days or day.__name__ in days:
            print(f"{day.__name__.capitalize()}: {day.__doc__}", flush=True)
            day(cluster, log)
    print(f"{log.chores} chores: no guest restarted, no node was reset or fenced, no false verdict")
