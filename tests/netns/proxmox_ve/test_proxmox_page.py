"""The status page behind the log-in of Proxmox VE, on the stand-in."""

from __future__ import annotations

import json
import os
import signal
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import power
import proxmox
from check import await_all, eventually, expect, needs
from lab_steps.commands import NOBODY
from lab_steps.output import await_words, said
from lab_steps.setup import scripted
from laboratory import Lab

PAGE = "https://localhost:9743"
LOG = "/var/log/inquest-webd.log"
FOLDER = "/run/inquest-webd"
COPY = f"{FOLDER}/certificate.pem"
NO_BMC = 'bmc.address = "none"\n'
SIGNATURE = "c2lnbmF0dXJl"
CURL = ("curl", "-sk", "--noproxy", "*", "--max-time", "120")
#: The value says whether the privilege propagates.
USERS: dict[str, dict[str, object]] = {
    "auditor": {"Sys.Audit": 1, "VM.Audit": 1},
    "auditor-by-two-roles": {"Sys.Audit": 1, "/vms": {"VM.Audit": 1}, "/pool": {"VM.Audit": 1}},
    "auditor-with-a-pool": {"Sys.Audit": 1, "VM.Audit": 1, "/pool/payroll": {"Pool.Audit": 1}},
    "blind-to-acls": {"Sys.Audit": 0, "VM.Audit": 1},
    "no-access-to-a-guest": {"Sys.Audit": 1, "VM.Audit": 1, "/vms/100": {}},
    "no-access-to-a-pool": {"Sys.Audit": 1, "VM.Audit": 1, "/pool/payroll": {}},
    "tenant": {"VM.Audit": 1},
    "sysadmin": {"Sys.Audit": 1},
    "only-at-the-top": {"Sys.Audit": 0, "VM.Audit": 0},
    "only-at-vms": {"Sys.Audit": 1, "/vms": {"VM.Audit": 0}},
    "no-access-to-vms": {"Sys.Audit": 1, "VM.Audit": 1, "/vms": {}},
}


def ticket(user: str) -> str:
    return f"PVE:{user}@pve:6B000000::{SIGNATURE}+/=="


def cookie(user: str) -> tuple[str, str]:
    return "-b", f"PVELangCookie=en; PVEAuthCookie={quote(ticket(user), safe='@+/')}"


def log_in(lab: Lab, *users: str) -> None:
    tickets = json.dumps({ticket(user): USERS[user] for user in users})
    lab.must("n1", "tee", "/run/pve-tickets.json", text=tickets)


def status(lab: Lab, *options: str, url: str = PAGE) -> int:
    return int(lab.run("n1", *CURL, "-o", "/dev/null", "-w", "%{http_code}", *options, url).out)


def await_status(lab: Lab, code: int, why: str, url: str = PAGE) -> None:
    eventually(lambda: status(lab, *cookie("auditor"), url=url) == code, why)


def await_metrics(lab: Lab) -> None:
    await_status(lab, 200, "the metrics are served", "http://localhost:9740/metrics")


def issue(lab: Lab, stem: str, name: str) -> None:
    request = f"openssl req -x509 -newkey ed25519 -nodes -subj /CN={name}"
    files = f"-keyout {stem}.key -out {stem}.pem; cp {stem}.* /etc/pve/local"
    lab.must("n1", "sh", "-ec", f"cd /tmp; {request} {files}")
    eventually(lambda: shows(lab, name), f"the certificate {name} is in use")


def shows(lab: Lab, name: str) -> bool:
    return f"CN={name}" in lab.run("n1", *CURL, "-v", PAGE).err


def start_page(lab: Lab) -> None:
    await_all(lab, "alive")
    lab.must("n1", "ip", "link", "set", "lo", "up")
    lab.must("n1", "sed", "-i", '1i proxmox_page = "127.0.0.1:9743"', "/etc/inquest/node.toml")
    lab.must("n1", "install", "-d", "-o", "65534", FOLDER)
    lab.must("n1", "cp", "-r", f"{power.TREE_INSIDE}/dashboards/web", "/tmp/web")
    power.launch(lab.record(), "n1", f"{' '.join(NOBODY)} inquest-webd --page /tmp/web", LOG)
    log_in(lab, *USERS)
    await_metrics(lab)
    expect(status(lab) == 0, "HTTPS waits for a certificate")
    expect(status(lab, url="http://localhost:9743") == 0, "and is never plain")
    issue(lab, "pve-ssl", "own")
    plain = lab.must("n1", *CURL, *cookie("auditor"), "http://localhost:9743").out
    expect(plain.startswith("This port serves only HTTPS"), f"plain HTTP gets a hint: {plain}")


def start_api(lab: Lab, user: int = 0) -> str:
    pid = power.launch(lab.record(), "n1", f"{proxmox.INSIDE}/pvedaemon {user}", "/tmp/api.log")
    await_status(lab, 501, "the API listens", "http://127.0.0.1:85/")
    return str(pid)


def wizard_turns_it_on(lab: Lab) -> None:
    notes = proxmox.store(lab.name) / "datacenter.cfg"
    notes.write_text("#Rack 3%3A K%C3%B6ln\n\nkeyboard: de\n")
    rules = proxmox.store(lab.name) / "firewall/cluster.fw"
    rules.parent.mkdir()
    rules.write_text("[OPTIONS]\nenable: 1\n")
    for answer in ("", "proxmox_page = true", "proxmox_page = true"):
        done = scripted(lab, "n2", f'bmc.address = "none"\nfirewall = true\n{answer}\n')
        expect(done.code == 0, f"the wizard succeeds: {done}")
        text = said(lab, "n2", "cat /etc/inquest/node.toml") + notes.read_text() + rules.read_text()
        for part in (':9743"', "html?port=9743", "/24 -p tcp"):
            expect(text.count(part) == bool(answer), f"{part} comes once, after a yes: {text}")
        expect("#Rack 3%3A K%C3%B6ln\n" in text and "keyboard: de" in text, f"all is kept: {text}")
    rules.write_text("[OPTIONS]\nenable: 1\n[IPSET management]\n203.0.113.7\n")
    done = scripted(lab, "n2", NO_BMC)
    expect("+dc/management -p tcp" in done.out, f"it proposes the administrator's set: {done}")
    expect("tcp" not in rules.read_text(), "and opens nothing unasked")


def the_link_comes_once_and_goes_with_the_last_node(lab: Lab) -> None:
    notes = proxmox.store(lab.name) / "datacenter.cfg"
    linked = notes.read_text()
    notes.write_text("#Rack 3\n")
    done = scripted(lab, "n1", NO_BMC)
    expect(done.code == 0 and notes.read_text() == "#Rack 3\n", f"it stays deleted: {done}")
    expect("Restart inquest-webd" not in done.out, f"a page that is served runs on: {done}")
    notes.write_text(linked)
    lab.must("n2", "inquest", "leave")
    lab.must("n2", "inquest", "reset-node", "--yes")
    expect(notes.read_text() == linked, "n1 still needs the link")
    last = lab.must("n1", "inquest", "reset-node", "--yes")
    expect("rm -r /etc/pve/inquest" in last.out, f"the last node names what is left: {last}")
    text = notes.read_text()
    expect("nquest" not in text and "K%C3%B6ln" in text, f"only the link is gone: {text}")
    expect(not (notes.parent / "inquest/notes-linked").exists(), "a new cluster gets one again")


def only_roots_api_is_asked(lab: Lab) -> None:
    expect(status(lab, *cookie("auditor")) == 503, "without the API nobody is admitted")
    lab.must("n1", "tee", "/proc/sys/net/ipv4/ip_unprivileged_port_start", text="0")
    impostor = start_api(lab, 65534)
    expect(status(lab, *cookie("auditor")) == 503, "a user at its port is not believed")
    expect("permissions" not in said(lab, "n1", "cat /tmp/api.log"), "and gets no ticket")
    lab.must("n1", "kill", impostor)
    await_status(lab, 0, "the port is free", "http://127.0.0.1:85/")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", bound=480)
def test_only_an_auditor_is_admitted(lab: Lab) -> None:
    start_page(lab)
    wizard_turns_it_on(lab)
    only_roots_api_is_asked(lab)
    start_api(lab)
    for path in ("/", "/api/status", "/api/events", "/metrics", "/api/live"):
        codes = [status(lab, *who, url=PAGE + path) for who in ((), cookie("tenant"))]
        expect(codes == [401, 403], f"{path} needs a log-in with Sys.Audit: {codes}")
    for user in USERS:
        code = status(lab, *cookie(user), url=PAGE + "/api/vms")
        expect(code == (200 if user.startswith("auditor") else 403), f"{user} gets {code}")
    for path in ("/", "/api/status"):
        await_status(lab, 200, f"an auditor gets {path}", PAGE + path)
    expect(status(lab, *cookie("auditor"), "-XPOST") == 405, "but changes nothing")
    log_in(lab)
    expect(status(lab, *cookie("auditor")) == 401, "an expired ticket is refused")
    for host, link in (("n1.example.org:9743", "https://n1.example.org:8006/"), ('"><b>', "")):
        text = lab.must("n1", *CURL, "-H", f"Host: {host}", PAGE).out
        expect(f'<a href="{link}" ' in text, f"the way to the log-in under {host}: {text}")
    expect(SIGNATURE not in said(lab, "n1", f"cat {LOG}"), "no ticket is logged")
    the_link_comes_once_and_goes_with_the_last_node(lab)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_it_gets_only_a_copy_of_its_key(lab: Lab) -> None:
    start_page(lab)
    original = lab.run("n1", *NOBODY, "cat", "/etc/pve/local/pve-ssl.key")
    expect("Permission denied" in original.err, "its user cannot read /etc/pve")
    expect(said(lab, "n1", f"stat -c %u:%a {COPY}").strip() == "65534:400", "the copy is private")

    os.kill(power.program_ids(lab.record(), "n1", "pmxcfs")[0], signal.SIGKILL)
    await_words(lab, "n1", "cat /var/log/inquest-guardd.log", "page-certificate=not-copied")
    expect(shows(lab, "own"), "HTTPS is served without pmxcfs")
    lab.must("n1", "tee", "/tmp/other", text="kept")
    for link in (COPY, f"{COPY}.new"):
        lab.must("n1", *NOBODY, "ln", "-sf", "/tmp/other", link)
    proxmox.start(lab.record(), "n1")
    await_words(lab, "n1", "cat /etc/pve/.members", '"quorate": 1')
    issue(lab, "pve-ssl", "renewed")
    expect(said(lab, "n1", "cat /tmp/other").strip() == "kept", "the guard follows no link")

    lab.must("n1", "sed", "-i", "/proxmox_page/d", "/etc/inquest/node.toml")
    eventually(lambda: lab.run("n1", "test", "-e", COPY).code == 1, "a page that is off has no key")


def follows_the_certificate(lab: Lab) -> None:
    issue(lab, "pveproxy-ssl", "custom")
    lab.must("n1", "cp", "/tmp/pve-ssl.key", "/etc/pve/local/pveproxy-ssl.key")
    await_words(lab, "n1", f"curl -sk --noproxy '*' {PAGE}; cat {LOG}", "is ignored")
    expect(shows(lab, "custom"), "half a renewal changes nothing")
    issue(lab, "pveproxy-ssl", "renewed")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_renewals_hangs_and_the_end_of_a_stream(lab: Lab) -> None:
    start_page(lab)
    api = start_api(lab)
    pmxcfs = power.program_ids(lab.record(), "n1", "pmxcfs")[0]
    with ThreadPoolExecutor() as pool:
        live = (*CURL, *cookie("auditor"), "-No", "/tmp/live", f"{PAGE}/api/live")
        stream = pool.submit(lab.run, "n1", *live, timeout=150)
        await_words(lab, "n1", "cat /tmp/live", "event: status")
        follows_the_certificate(lab)
        lab.must("n1", "kill", "-STOP", api)
        os.kill(pmxcfs, signal.SIGSTOP)
        expect(status(lab, *cookie("auditor")) == 503, "an API that hangs admits nobody")
        await_metrics(lab)
        lab.must("n1", "kill", "-CONT", api)
        await_status(lab, 200, "HTTPS is served while /etc/pve hangs")
        os.kill(pmxcfs, signal.SIGCONT)
        stream.result()
    expect("retry: 100" in said(lab, "n1", "tail -n2 /tmp/live"), "the server has ended the stream")
