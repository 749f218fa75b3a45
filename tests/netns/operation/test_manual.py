"""Runs the commands of the manual, and checks that every one of them has a test."""

from __future__ import annotations

import functools
import json
import re
from collections.abc import Callable, Iterator

import manual
import power
from agreed import ledger, names
from check import ask, await_all, await_verdict, eventually, expect, needs
from guests import create, expect_no_twins, hosts, start_guarded, virsh
from lab_steps.manual import run, shell
from laboratory import Lab

# Pages and sections that need systemd, apt or hardware, and the test that runs them. Its source
# holds each command, or imports `manual` and names the place in double quotes.
ELSEWHERE = {
    "README.md": "tests/nodes/test_packages.py",
    "docs/proxmox.md": "tests/netns/proxmox_ve/test_proxmox.py",
    "docs/libvirt.md#set-up": "tests/nodes/test_one_run.py",
    "docs/libvirt.md#check": "tests/nodes/test_packages.py",
    "docs/libvirt.md#lose-a-node": "tests/nodes/test_packages.py",
    "docs/chores.md#reboot-a-node": "tests/nodes/test_systemd.py",
    "docs/chores.md#uninstall": "tests/nodes/following.py",
    "docs/trouble.md#ask-for-help": "tests/nodes/test_packages.py",
    "docs/reference/fencing.md#watchdog": "tests/nodes/test_watchdog_drivers.py",
    "docs/reference/import.md#from-ha-manager": "tests/netns/proxmox_ve/test_import.py",
    "docs/reference/import.md#from-pacemaker": "tests/bench/from_pacemaker.py",
    "docs/reference/operations.md#restart-or-stop-inquestd": "tests/nodes/test_stopping.py",
    "docs/reference/paths.md#rdma": "tests/rack/test_rdma.py",
    "docs/reference/proxmox.md": "tests/netns/proxmox_ve/test_proxmox.py",
    "docs/reference/recovery.md#a-system-disk-in-another-machine": "tests/nodes/test_systemd.py",
    "docs/reference/setup.md#build": "tests/tiers.sh",
    "docs/reference/setup.md#witness-appliance": "tests/nodes/test_witness.py",
    "docs/reference/storage.md#by-hand": "tests/netns/storage/test_ceph.py",
    "docs/reference/storage.md#nfs": "tests/rack/nfs.py",
    "docs/reference/upgrade.md#one-node-after-the-other": "tests/nodes/test_packages.py",
    "docs/reference/upgrade.md#packages-first": "tests/nodes/test_last_release.py",
}
THREE = ["n1", "n2", "n3"]

Steps = dict[str, Callable[[], object]]


def follow(lab: Lab, page: str, before: Steps | None = None, typed: str = "") -> None:
    """Runs a page's commands in order. `before` holds the steps that the page describes in prose,
    by the beginning of the command that they precede. `typed` answers confirmations."""
    steps = dict(before or {})
    commands = [c for c in manual.commands(page) if f"{page}#{c.section}" not in ELSEWHERE]
    expect(commands, f"{page} has commands")
    for command in commands:
        for beginning in [one for one in steps if command.text.startswith(one)]:
            steps.pop(beginning)()
        run(lab, command, typed)
    expect(not steps, f"{page} no longer has {list(steps)}")


@needs(nodes=4, vms=1, members="nobody", cluster="prod")
def test_operations(lab):
    def new_machine() -> None:
        lab.must("n4", "inquest", "reset-node", "--yes")

    def configure_address() -> None:
        shell(lab, "n2", "ip address flush eth1; ip address add 198.51.100.22/26 dev eth1")
        await_all(lab, "alive")

    def edit(time: str) -> None:
        shell(lab, "n1", f"""sed -i 's/^condemn_after.*/condemn_after = "{time}"/' new.toml""")

    def power_cycle() -> None:
        for step in (lab.stop_daemon, lab.kill, lab.start):
            for node in THREE:
                step(node)
        await_all(lab, "alive", THREE)
        eventually(lambda: ledger(lab, "n1")["quorate"], "the quorum is back")

    lab.make_cluster(THREE)
    lab.guard_cluster(THREE)
    start_guarded(lab, "n1", "vm1")
    follow(lab, "docs/reference/operations.md", {
        "inquest remove": new_machine,
        "inquest config show": configure_address,
        "inquest config diff": lambda: edit("11s"),
    })
    follow(lab, "docs/chores.md", {
        "inquest config diff": lambda: edit("12s"),
        "inquest cluster start": power_cycle,
    })
    expect(names(lab, "n1") == THREE, "n4 has left")
    expect('"12s"' in shell(lab, "n3", "inquest config show"), "the new setting is in force")
    expect(len(hosts(lab, "vm1")) == 1, "the VM runs again")
    expect_no_twins(lab)


def expect_json_fields(lab: Lab) -> None:
    table = manual.text_of("docs/reference/json.md")
    rows = [line.replace("`", "").split("|")[1:4] for line in re.findall(r"(?m)^\| `.*", table)]
    expect(rows, "json.md has its table")
    for command, place, fields in rows:
        value = json.loads(lab.run("n1", "inquest", *command.split(), "--json").out.split("\n")[0])
        for step in re.findall(r"\w+|\[\]", place):
            expect(value, f"inquest{command}--json has an example of{place}")
            value = value[0 if step == "[]" else step]
        missing = set(fields.split()) - set(value)
        expect(not missing, f"inquest{command}--json lacks{place}{missing}")


@needs(nodes=3, vms=2, members="ledger", cluster="prod", live_moves=True)
def test_fencing_monitoring_and_vms(lab):
    def power_on() -> None:
        expect(not lab.record().nodes["n3"].running(), "n3 is off")
        await_verdict(lab, ["n1"], "n3", "fenced")
        lab.start("n3")
        await_all(lab, "alive")
        eventually(lambda: not any(p["condemned"] for p in ask(lab, "n1", "status")["peers"]),
                   "the new boot ends the condemnation")

    shell(lab, "n1", "echo password=example > bmc")
    follow(lab, "docs/reference/fencing.md", {"inquest fence off": power_on}, typed="n3")
    power_on()
    follow(lab, "docs/monitoring.md")
    follow(lab, "docs/reference/monitoring.md")
    follow(lab, "docs/reference/json.md")
    start_guarded(lab, "n1", "vm2")
    virsh(lab, "n1", "define", "/etc/libvirt/vm1.xml")
    expect(create(lab, "n1", "vm1").code == 0, "the VM runs before it is guarded")
    follow(lab, "docs/vms.md")
    expect_no_twins(lab)
    web, db = (ask(lab, "n2", "vm", "show", guest)["service"] for guest in ("vm1", "vm2"))
    expect((web["on_storage_loss"], web["after"]) == ("recover", ["vm2"]), f"web has them: {web}")
    expect(db["health"] == "tcp:5432", f"db has its check: {db}")
    lab.must("n1", "inquest", "disarm")  # so that `capacity` has some advice
    expect_json_fields(lab)


@needs(nodes=3, vms=1, members="ledger", cluster="prod")
def test_recovery(lab):
    def lose_majority() -> None:
        # Each recovery listens for twice condemn_after.
        shell(lab, "n1", """inquest config show | sed '/^condemn_after/s/=.*/= "1s"/' > short
                            inquest config push short""")
        follow(lab, "docs/chores.md#back-up-the-ledger")
        lab.kill("n2")
        lab.kill("n3")
        eventually(lambda: ledger(lab, "n1")["recovery"]["possible"], "n1 has listened enough")

    def lose_ledger() -> None:
        expect(names(lab, "n1") == ["n1"], "n1 has recovered alone")
        lab.stop_daemon("n1")
        shell(lab, "n1", "rm /var/lib/inquest/ledger.db*")
        lab.must("n1", "sh", "-c", "setsid inquestd </dev/null >>/var/log/inquestd.log 2>&1 &")
        eventually(lambda: lab.run("n1", "inquest", "paths").out, "inquestd answers")

    steps: Steps = {"inquest recover-quorum": lose_majority, "inquest ledger restore": lose_ledger}
    follow(lab, "docs/trouble.md", steps, typed="prod")
    expect(ledger(lab, "n1")["quorate"], "the restored node has quorum")


@needs(nodes=2, disk=True, members="nobody", cluster="prod")
def test_disk_and_legs(lab):
    power.make_disk(lab.name)
    follow(lab, "docs/reference/paths.md#shared-disk")
    await_all(lab, "alive")
    for node in ("n1", "n2"):
        lab.must(node, "inquest", "reset-node", "--yes")
    follow(lab, "docs/reference/paths.md#bond-legs")
    await_all(lab, "alive")


@needs(nodes=3, bare=True)
def test_cluster_from_files(lab):
    shell(lab, "n1", "rm -r /etc/inquest/keys")
    follow(lab, "docs/reference/configuration.md")


def words_of(source: str) -> str:
    """Gives `a b` and `"a", "b"` the same form."""
    return re.sub(r"""["',\s]+""", " ", f" {source} ")


def false_claims() -> Iterator[str]:
    for place, test in ELSEWHERE.items():
        source = manual.text_of(test)
        commands = manual.commands(place)
        if not commands:
            yield f"{place}: claimed, but has no command"
        if f'"{place}"' in source and re.search(r"(?m)^(import|from) manual\b", source):
            continue
        for command in commands:
            if words_of(command.text) not in words_of(source):
                yield f"{place}: {test} does not run `{command.text}`"


def unclaimed() -> Iterator[str]:
    followed = re.findall(r'(?m)^ +follow\(lab, "(.*?)"', manual.text_of(__file__))
    for page in manual.pages():
        for section, language, body in manual.blocks(page):
            place = f"{page}#{section}"
            if language == "sh" and not {page, place} & {*followed, *ELSEWHERE}:
                yield f"{place}: no test runs this block: follow() it, or add it to ELSEWHERE"
            looks_like_shell = re.search(r"(?m)^ *(inquest|systemctl|apt|apt-get|virsh) ", body)
            if language in ("bash", "shell", "console") or (not language and looks_like_shell):
                yield f"{place}: mark commands as ```sh, and output as ```text"


@needs(nodes=1, bare=True)
def test_every_block_has_a_test(lab):
    faults = [*unclaimed(), *false_claims()]
    expect(not faults, "\n".join(faults))


@functools.cache
def offered(lab: Lab, *command: str) -> tuple[list[str], list[str]]:
    """The subcommands and the flags in a command's help."""
    text = lab.must("n1", *command, "--help").out
    lists = "".join(re.findall(r"(?m)^(?!Positionals|Example)[A-Z][\w ,]*:\n((?:  .*\n)+)", text))
    verbs = re.findall(r"(?m)^  ([a-z][\w-]*)(?:  |$)", lists)
    return verbs, re.findall(r"--[\w-]+", " ".join(re.findall(r"(?m)^  (-\S+)", text)))


def unknown_words(lab: Lab, mention: str) -> Iterator[str]:
    program, *words = re.split(r" [|>&]|;", mention)[0].split()
    command = [program]
    verbs, flags = offered(lab, program)
    for word in words:
        if word.startswith("--"):
            if word.partition("=")[0] not in flags:
                yield word
        elif word in verbs:
            command.append(word)
            verbs, more = offered(lab, *command)
            flags = flags + more
        elif verbs and re.fullmatch(r"[a-z-]+", word):
            yield word


@needs(nodes=1, bare=True)
def test_inline_commands_exist(lab):
    for planted in ("inquest wrong", "inquest vm wrong", "inquest vm start web --wrong"):
        expect(list(unknown_words(lab, planted)) == planted.split()[-1:], f"`{planted}` is caught")
    faults = [
        f"{page}: `{mention}`: there is no {word}"
        for page in manual.pages()
        for mention in manual.mentions(page)
        if re.match(r"inquest(d|-sim|-guardd|-fenced|-webd)? ", mention)
        for word in unknown_words(lab, mention)
    ]
    expect(not faults, "\n".join(faults))
