"""The lines of docs/internals/trust.md that no other test shows. The checks share labs."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import hypervisor
import power
from agreed import member_of
from check import (
    accusations,
    ask,
    await_all,
    await_verdict,
    events,
    eventually,
    expect,
    needs,
    stays,
)
from guests import virsh
from lab_steps.bad_input import FLOOD, capture, refused
from lab_steps.commands import NOBODY
from lab_steps.disk_path import await_disk, condemnations, everybody_on
from lab_steps.migration_tls import set_up
from lab_steps.notify import add, await_message, notify, start_inbox, start_notifier
from lab_steps.setup import address, at_terminal
from laboratory import Lab
from plan import BEAT_PORT, DISK_INSIDE
from service_lab import set_recovery

PYTHON = ("/usr/bin/python3", "-B")
CURL = ("curl", "-s", "--noproxy", "*", "--max-time", "50")
PAGE = "127.0.0.1:9740"
NODE_TOML = "/etc/inquest/node.toml"
KEYS = "/etc/inquest/keys/cluster.keys"
CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
ODD_NAME = "<b>$(id)\u009b2J"
CONNECT = """
import socket, sys
socket.create_connection((sys.argv[2], 16514), 2, (sys.argv[1], 0))
"""
BIND = """
import socket, sys
line = socket.socket(type=socket.SOCK_DGRAM)
line.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
line.bind((sys.argv[1], int(sys.argv[2])))
"""


def http_status(lab: Lab, path: str, *options: str) -> str:
    return lab.run("n1", *CURL, "-o", "/dev/null", "-w", "%{http_code}", *options, PAGE + path).out


@contextlib.contextmanager
def page(lab: Lab, settings: str = "") -> Iterator[None]:
    """inquest-webd in n1, with these lines at the top of its node.toml."""
    copy = f"mkdir -p /tmp/web; cd /tmp/web; cp /etc/inquest/*.toml .; cat - {NODE_TOML} >node.toml"
    lab.must("n1", "sh", "-ec", f"ip link set lo up; {copy}", text=settings + "\n")
    command = f"inquest-webd --etc /tmp/web --page {power.TREE_INSIDE}/dashboards/web"
    pid = power.launch(lab.record(), "n1", command, "/var/log/inquest-webd.log")
    eventually(lambda: http_status(lab, "/metrics") == "200", "the page is served")
    yield
    lab.must("n1", "kill", str(pid))
    eventually(lambda: http_status(lab, "/") == "000", "its port is free again")


@contextlib.contextmanager
def crowd(lab: Lab, user: int, *words: str) -> Iterator[None]:
    argv, env = lab.command("n1", [*PYTHON, f"{power.TOOLS_INSIDE}/crowd.py", str(user), *words])
    with subprocess.Popen(argv, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
        expect(client.stdout and client.stdout.readline(), f"the crowd has connected: {words}")
        yield
    expect(client.returncode == 0, f"the crowd has stayed to the end: {words}")


def page_only_reads(lab: Lab) -> None:
    for target in ("?x=1", "*", "xindex.html"):
        expect(http_status(lab, "/", "--request-target", target) == "400", f"{target} is no path")
    expect(http_status(lab, "/api/vms", "-X", "POST") == "405", "nothing can be changed")
    expect(http_status(lab, "/../../../.." + KEYS, "--path-as-is") == "404", "no other file")
    key = re.findall("[0-9a-f]{64}", lab.must("n1", "cat", KEYS).out)[0]
    routes = PAGE + "/{metrics,api/status,api/paths,api/vms,api/events,api/incidents}"
    shown = lab.must("n1", *CURL, routes).out
    expect(address(lab, "n1") in shown and key not in shown, "it shows addresses, and no key")


def page_checks_the_host(lab: Lab) -> None:
    def status_as(host: str, path: str = "/") -> str:
        return http_status(lab, path, "-H", f"Host:{host}")

    with page(lab):
        # The manual's proxy sends the first, and an SSH tunnel the second.
        for host in (PAGE, "localhost:8080", "[::1]:9740", "::1", ""):
            expect(status_as(host) == "200", f"{host} is served")
        for host in ("example.org", "127.0.0.1.example.org", "localhost.example.org:9740"):
            expect(status_as(host) == "421", f"{host} is refused")
        for path, code in (("/api/live", "421"), ("/api/vms", "421"), ("/metrics?a", "200")):
            expect(status_as("example.org", path) == code, f"{path} gives {code}")
    with page(lab, 'http = "0.0.0.0:9740"'):
        expect(status_as("example.org") == "200", "beyond loopback any name is served")
    with page(lab, 'http = "0.0.0.0:9740"\nhttp_names = ["N1.example.org"]'):
        codes = [status_as(host) for host in ("n1.Example.org.:443", PAGE, "example.org")]
        expect(codes == ["200", "200", "421"], f"unless there are names: {codes}")
    lab.must("n1", "sed", "-i", "s/N1.example.org/&:443/", "/tmp/web/node.toml")
    said = lab.run("n1", "inquest-webd", "--etc", "/tmp/web")
    expect(said.code == 1 and "node.toml:2: http_names" in said.err, f"a wrong name: {said}")


def visitors_share_the_port(lab: Lab) -> None:
    whole = [f"GET /api/{route} HTTP/1.1\r\n\r\n" for route in ("explain/n1", "events", "live")]
    for request in ("GET /metrics HT", *whole):
        with crowd(lab, 65534, "http", request):
            for path in ("/metrics", "/api/events", "/api/explain/n1"):
                expect(http_status(lab, path) == "200", f"{path} is served beside {request!r}")
            stream = 'exec 3<>/dev/tcp/127.0.0.1/9740; printf %s "$0" >&3; grep -m1 ^event: <&3'
            lab.must("n1", "bash", "-c", stream, whole[-1])


def clients_share_the_sockets(lab: Lab) -> None:
    names = ("inquestd", "watch", "fenced", "notify", "guard-hook")
    with crowd(lab, 0, "idle", *(f"/run/inquest/{name}.sock" for name in names)):
        expect(ask(lab, "n1", "status")["peers"], "inquestd answers")
        expect(http_status(lab, "/api/explain/n1") == "200", "also on the read-only socket")
        expect(notify(lab, "n1", "list").code == 0, "inquest-notifyd answers")
        lab.must("n1", "inquest", "fence", "test", "n2")
        guard_odd_vm(lab)


@needs(nodes=3, on_request=True)
def test_a_busy_user_leaves_time(lab: Lab) -> None:
    """The kernel kills inquestd after 2 s without a sleep."""
    daemons = power.daemon_ids(lab.record(), "n1")

    def worked() -> float:
        times = (Path(f"/proc/{pid}/schedstat").read_text().split()[0] for pid in daemons)
        return sum(map(int, times)) / 1e9

    with page(lab), crowd(lab, 65534, "busy", "/run/inquest/watch.sock"):
        begin, before = time.monotonic(), worked()
        time.sleep(4)
        share = (worked() - before) / (time.monotonic() - begin)
        expect(http_status(lab, "/metrics") == "200", "others are served meanwhile")
    print(f"beside a busy user the event loop works {share:.0%} of the time")
    expect(share < 0.75, "the event loop rests")
    expect(power.daemon_ids(lab.record(), "n1") == daemons, "inquestd has not restarted")


def user_gets_no_file_or_port(lab: Lab) -> None:
    def find(*tests: str) -> list[str]:
        folders = ("/etc/inquest", "/var/lib/inquest", "/run/inquest")
        return lab.run("n1", *NOBODY, "find", *folders, *tests).out.split()

    expect(find("-writable") == ["/run/inquest/watch.sock"], f"writable: {find('-writable')}")
    readable = find("-type", "f", "-readable")
    private = [file for file in readable if re.search(r"keys|\.db|\.lock|lease|\.idle", file)]
    expect(NODE_TOML in readable and not private, f"readable: {readable}")
    for port in (BEAT_PORT, BEAT_PORT + 1):
        said = lab.run("n1", *NOBODY, *PYTHON, "-c", BIND, address(lab, "n1"), str(port))
        expect("already in use" in said.err, f"port {port} is inquestd's alone: {said}")


def guard_odd_vm(lab: Lab) -> None:
    name = ODD_NAME.replace("<", "&lt;")
    xml = hypervisor.domain_xml("vm1").replace("<name>vm1", f"<name>{name}")
    lab.must("n1", "sh", "-c", "cat >/tmp/odd.xml", text=xml)
    for words in (("define", "/tmp/odd.xml"), ("start", ODD_NAME)):
        said = virsh(lab, "n1", *words)
        expect(said.code == 0, f"libvirt takes the name: {said}")
    lab.must("n1", "inquest", "vm", "guard", ODD_NAME)


def expect_plain(text: str, where: str) -> None:
    expect("$(id)" in text, f"{where} has the name: {text!r}")
    expect(not CONTROL_CHARACTER.search(text), f"{where} has no control character: {text!r}")


def text_stays_text(lab: Lab) -> None:
    for command in ("vm list", "vm list --json", "vm export", "events", "events --json"):
        expect_plain(lab.run("n1", "inquest", *command.split()).out, command)
    expect(ask(lab, "n1", "vm", "list")["vms"][0]["name"] == ODD_NAME, "JSON keeps the value")
    for words in (["status"], ["vm", "apply"], ["explain"]):
        expect_plain(lab.run("n1", "inquest", *words, ODD_NAME + "\u009d0;").err, f"{words}")
    expect_plain(lab.must("n1", "sh", "-c", "cat /var/log/inquest*.log").out, "the log")
    expect_plain(lab.must("n1", *CURL, PAGE + "/metrics").out, "/metrics")
    complete = f"""source {power.TREE_INSIDE}/packaging/completion/inquest
        _get_comp_words_by_ref() {{ cur=; words=(inquest vm stop); cword=3; }}
        _inquest inquest; printf %s "$COMPREPLY" """
    typed = lab.must("n1", "bash", "-c", complete).out
    expect(typed.startswith(r"\<b\>\$\(id\)"), f"the completion is quoted: {typed}")


@needs(nodes=3, vms=1, members="ledger", bound=600)
def test_users_and_visitors(lab: Lab) -> None:
    start_notifier(lab, "n1")
    user_gets_no_file_or_port(lab)
    page_checks_the_host(lab)
    with page(lab):
        page_only_reads(lab)
        clients_share_the_sockets(lab)
        visitors_share_the_port(lab)
        text_stays_text(lab)


@needs(nodes=3, vms=1, members="ledger", bound=900, on_request=True)
def test_text_stays_text_in_messages(lab: Lab) -> None:
    host = start_inbox(lab)
    start_notifier(lab, "n1")
    add(lab, f"mail --mail admin@example.org --smtp smtp://{host}:25")
    add(lab, "chat --webhook slack", f"http://{host}/chat")
    guard_odd_vm(lab)
    lab.must("n1", "sh", "-c", "kill -KILL $(cat /run/libvirt/qemu/*2J.pid)")
    mail = await_message(lab, "admin@example.org", 1)
    expect_plain(mail["subject"] + mail["text"].replace("\r\n", "\n"), "the mail")
    chat = json.loads(await_message(lab, "/chat", 1)["text"])["text"]
    expect_plain(chat, "the webhook")
    expect("<b>" not in chat, f"Slack sees no markup: {chat}")


def gets_no_keys(lab: Lab, node: str, token: str, why: str) -> None:
    said = lab.run(node, "inquest", "join", "-", text=token)
    expect(said.code == 1 and why in said.err, f"the token is refused with {why!r}: {said}")
    expect(lab.run(node, "test", "-e", KEYS).code != 0, f"{node} has no keys")


@needs(nodes=2, members="nobody")
def test_an_expired_token_opens_nothing(lab: Lab) -> None:
    lab.make_cluster(["n1"])
    invite = ("inquest", "invite", "n2", *lab.record().plan.placed("n2"), "--expires")
    token = lab.must("n1", *invite, "1s").out
    time.sleep(2)
    gets_no_keys(lab, "n2", token, "by this node's clock")

    # The wizard resumes a join without the token, so only the coordinator knows of the expiry.
    token = lab.must("n1", *invite, "10s").out
    lab.cut("n2", "lan-*")
    said = lab.run("n2", "inquest", "join", "-", "--timeout", "2s", text=token)
    expect(said.code == 1 and f"UDP port {BEAT_PORT}" in said.err, f"no member answers: {said}")
    lab.heal_all()
    eventually(lambda: member_of(lab, "n1", "n2")["expired"], "the invitation expires")
    screen = at_terminal(lab, "n2", {"Token": "same"})
    expect("the token has expired" in screen, "the coordinator refuses it")
    expect(lab.run("n2", "test", "-e", KEYS).code != 0, "n2 has no keys")
    lab.join("n1", "n2")


def accepted_keys(lab: Lab, node: str) -> set[str]:
    return set(re.findall("[0-9a-f]{64}", lab.must(node, "cat", KEYS).out))


def bytes_of(token: str) -> bytes:
    return base64.urlsafe_b64decode(token.strip().rpartition(".")[2] + "==")


def shows_no_secret(lab: Lab, node: str, secrets: list[str]) -> None:
    everything = "inquest events --json; inquest bundle /tmp/b; cat /tmp/b /var/*/inquest*.log"
    shown = lab.run(node, "sh", "-c", f"{everything} /proc/[0-9]*/cmdline | tr -cd ' -~'").out
    expect("inquestd" in shown and "has used its token" in shown, f"{node} shows its records")
    expect(not any(secret in shown for secret in secrets), f"those of {node} hold no secret")


@needs(nodes=4, members="nobody", bound=600)
def test_a_used_token_opens_nothing(lab: Lab) -> None:
    """n3 is away all the time."""
    lab.make_cluster(["n1", "n2", "n3"])
    held = accepted_keys(lab, "n1")
    lab.kill("n3")
    invite = ("inquest", "invite", "n4", *lab.record().plan.placed("n4"))
    token = lab.must("n1", *invite).out
    expect(not any(key in bytes_of(token).hex() for key in held), "the token holds no key")
    lab.must("n4", "inquest", "join", "-", "--no-start", text=token)
    expect(accepted_keys(lab, "n4") == held, "its first use brings the keys")
    lab.must("n4", "inquest", "reset-node", "--yes")
    gets_no_keys(lab, "n4", token, "used before")

    again = lab.must("n1", *invite)
    expect("has fetched the cluster's keys" in again.err, f"`invite` tells of the use: {again.err}")
    lab.run("n4", "inquest", "join", "-", "--timeout", "15s", text=again.out)
    eventually(lambda: member_of(lab, "n1", "n4")["votes"], "n4 joins with a new token")
    secret = bytes_of(again.out)[2:18]
    digest = hashlib.blake2b(secret, digest_size=16)
    for node in ("n1", "n4"):
        shows_no_secret(lab, node, [again.out.strip(), secret.hex(), digest.hexdigest(), *held])
    lab.start("n3")
    await_all(lab, "alive")
    lab.must("n4", "inquest", "reset-node", "--yes")
    gets_no_keys(lab, "n4", again.out, "used before")
    expect(accepted_keys(lab, "n1") == held, "no join has changed the key")


@needs(nodes=2, vms=1, members="ledger", bound=600, on_request=True)
def test_the_migration_port_admits_only_the_paths(lab: Lab) -> None:
    def connects(source: str, target: str) -> bool:
        return lab.run("n2", *PYTHON, "-c", CONNECT, source, target).code == 0

    host, peer = address(lab, "n1"), address(lab, "n2")
    beside, stranger = "203.0.113.1", "203.0.113.2"
    for node, added in (("n1", beside), ("n2", stranger)):
        lab.must(node, "ip", "address", "add", f"{added}/24", "dev", "eth0")
    set_up(lab, "n1")
    eventually(lambda: connects(peer, host), "a path leads to the port")
    expect(not connects(stranger, host), "another network does not")
    expect(not connects(peer, beside), "nor does another address of the host")
    lab.must("n1", "nft", "flush ruleset")
    eventually(lambda: not connects(stranger, host), "the filter returns after a firewall's reload")
    set_recovery(lab, 'migration_exclude = ["lan-a"]')
    eventually(lambda: not connects(peer, host), "an excluded path is closed")
    lab.must("n1", "sh", "-c", "echo own >/etc/pki/CA/cacert.pem")
    eventually(lambda: connects(stranger, beside), "an administrator's own TLS is not filtered")


@needs(nodes=3, on_request=True)
def test_recorded_heartbeats_keep_no_node_alive(lab: Lab) -> None:
    await_all(lab, "alive")
    capture(lab, "n3", "own")
    for pid in power.daemon_ids(lab.record(), "n3") + power.keeper_ids(lab.record(), "n3"):
        os.kill(pid, signal.SIGSTOP)
    replay = f"{FLOOD} send eth0 n1 replayed /var/log/own 50 240"
    power.launch(lab.record(), "n3", replay, "/var/log/replay")
    eventually(lambda: sum(refused(lab, "n1").values()) > 100, "n1 refuses the recording")
    await_verdict(lab, ["n1"], "n3", "lost")


@needs(nodes=3, members="ledger", disk=True, on_request=True)
def test_a_writer_of_the_disk_stops_only_that_path(lab: Lab) -> None:
    def write(source: str, first: int, blocks: int) -> None:
        place = f"bs=4096 skip={first} seek={first} count={blocks} conv=notrunc,fsync"
        lab.must("n1", "dd", f"if={source}", f"of={DISK_INSIDE}", *place.split())

    await_all(lab, "alive")
    everybody_on(lab)
    lab.must("n1", "cp", DISK_INSIDE, "/tmp/recorded")

    def harm() -> list:
        write("/dev/urandom", 1, 128)  # all slots and poison pills
        return [one for node in ("n1", "n2", "n3") for one in accusations(lab, node)]

    stays(lab, 5, harm, "rubbish accuses nobody")
    expect(not condemnations(lab, "n1"), "and condemns nobody")
    everybody_on(lab)
    lab.must("n1", "cp", DISK_INSIDE, "/tmp/later")
    before = len(events(lab, "n1"))
    lab.kill("n3")

    def is_lost_in_spite_of_replays() -> bool:
        for recording in ("/tmp/recorded", "/tmp/later"):
            write(recording, 3, 1)
            time.sleep(0.5)
        return any("lost" in one for one in accusations(lab, "n1", before))

    eventually(is_lost_in_spite_of_replays, "old heartbeats keep no dead node alive")
    write("/dev/urandom", 0, 1)
    await_disk(lab, "blind", ("n1", "n2"), ("n2", "n1"))
