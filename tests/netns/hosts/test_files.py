"""Files as people save and paste them, and files that are damaged."""

from __future__ import annotations

import contextlib
import sqlite3
import textwrap
from pathlib import Path

import power
from check import await_all, events, eventually, expect, needs
from fencing import start_fenced
from laboratory import Lab

KEYS = "keys/cluster.keys"
PICKY_AGENT = """#!/bin/sh
input=$(cat)
case $input in *action=metadata*)
    echo '<resource-agent name="fence_picky"><parameters><parameter name="password"/></parameters>
    <actions><action name="off"/><action name="on"/><action name="reboot"/><action name="status"/>
    </actions></resource-agent>'; exit
esac
echo "$input" | grep -qx password=hunter2 && echo 'Status: ON'
"""
PICKY_DEVICE = """[node.fence]
levels = ["bmc"]
[[fence.device]]
name = "bmc"
agent = "fence_picky"
secrets = "bmc"
"""


def etc_of(lab: Lab, node: str) -> Path:
    return power.home(lab.record(), node) / "etc"


def kept_copies(lab: Lab, node: str) -> list[str]:
    return [file.read_text() for file in etc_of(lab, node).rglob("*.replaced-*")]


def as_mailed(text: str) -> str:
    return "\ufeff" + "".join(f"> {line}\r\n" for line in textwrap.wrap(text, 60))


def check_deep_keys(lab: Lab) -> None:
    deep = etc_of(lab, "n1") / "deep"
    deep.mkdir()
    for name in ("node.toml", "cluster.toml"):
        (deep / name).write_text("\n" + "a." * 30_000 + "a = 1\n")
    for command in (
        "inquest config check {}", "inquestd --no-keeper --etc {} --state /tmp/s --run /tmp/r",
        "inquest config push {}/cluster.toml", "inquest vm apply {}/cluster.toml",
        "inquest setup --answers {}/cluster.toml",
    ):
        said = lab.run("n1", *command.format("/etc/inquest/deep").split())
        text = said.out + said.err
        expect(said.code == 1 and ".toml:2" in text and "16 dotted" in text, f"{command}: {said}")


def check_secrets(lab: Lab) -> None:
    etc = etc_of(lab, "n1")
    lab.write("n1", "fence_picky", PICKY_AGENT)
    lab.must("n1", "sh", "-ec", "stage=/run/agents; " + power.overlaid("/usr/sbin"))
    lab.must("n1", "install", "/etc/inquest/fence_picky", "/usr/sbin")
    start_fenced(lab, "n1")
    lab.write("n1", "fence/bmc", "\ufeffpassword = hunter2\r\n")
    lab.write("n1", "new.toml", lab.must("n1", "inquest", "config", "show").out + PICKY_DEVICE)
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/new.toml")
    eventually(lambda: "fence_picky" in (etc / "cluster.toml").read_text(), "the file follows")
    lab.must("n1", "inquest", "fence", "test", "n2")
    lab.write("n1", "fence/bmc", "password=hunter2 # since May\n")
    said = " ".join(lab.run("n1", "inquest", "fence", "test", "n2").out.split())
    expect("includes `#`" in said and "hunter2" not in said, f"the cause is named: {said}")


def check_backup(lab: Lab) -> None:
    etc = etc_of(lab, "n1")
    lab.must("n1", "inquest", "ledger", "backup", "/etc/inquest/backup")
    (etc / "backup").write_text(as_mailed((etc / "backup").read_text()), "utf-16-le")
    lab.kill("n2")
    lab.stop_daemon("n1")
    lab.must("n1", "sh", "-c", "rm /var/lib/inquest/ledger.db*")
    own = (etc / "node.toml").read_text() + "# rack 4\n"
    lab.write("n1", "node.toml", own)
    lab.write("n1", "cluster.toml", "damaged")
    restore = "inquest ledger restore /etc/inquest/backup --node n1 --for-real --confirm lab"
    lab.must("n1", *restore.split())
    expect((etc / "node.toml").read_text() == own, "node.toml outlives the restore")
    expect(kept_copies(lab, "n1") == ["damaged"], f"one is kept: {kept_copies(lab, 'n1')}")


@needs(nodes=2, members="nobody")
def test_files_as_people_save_them(lab: Lab) -> None:
    lab.make_cluster(["n1"])
    lab.stop_daemon("n1")
    lab.start("n1")
    token = lab.must("n1", "inquest", "invite", "n2", *lab.record().plan.placed("n2")).out
    cut = lab.run("n2", "inquest", "join", "-", text=as_mailed(token[:-20]))
    expect(cut.code == 1 and "truncated" in cut.err, f"a part is refused: {cut}")
    lab.must("n2", "script", "-qec", "inquest join -", "/dev/null", text=as_mailed(token))
    check_deep_keys(lab)
    check_secrets(lab)
    check_backup(lab)


def check_restored(lab: Lab, damaged: dict[str, str]) -> None:
    """An empty text of the keys stands for a missing file."""
    etc = etc_of(lab, "n2")
    lab.stop_daemon("n2")
    sound = {name: (etc / name).read_text() for name in damaged}
    logged = len(lab.log("n2"))
    for name, text in damaged.items():
        lab.write("n2", name, text)
    if not damaged[KEYS]:
        (etc / KEYS).unlink()
    lab.start("n2")
    for name, text in damaged.items():
        eventually(lambda: f"{name} is restored" in lab.log("n2")[logged:], f"the log has {name}")
        expect((etc / name).read_text() == sound[name], f"{name} is as before")
        expect(not text or text in kept_copies(lab, "n2"), f"the old {name} is kept")


def check_not_restored(lab: Lab) -> None:
    etc = etc_of(lab, "n2")
    lab.stop_daemon("n2")
    (etc / "cluster.toml").unlink()
    said = lab.run("n2", "inquestd", "--no-keeper")
    expect(said.code == 1, "a half reset node stays off")
    expect("create an empty one" in said.err, f"the daemon names the remedy: {said}")
    said = lab.run("n2", "inquest", "status")
    expect("create an empty cluster.toml" in said.err, f"the remedy keeps the node: {said}")
    own = (etc / "node.toml").read_text()
    lab.write("n2", "cluster.toml", "")
    said = lab.run("n2", "inquest", "doctor")
    expect("restart inquestd, which restores it" in said.err, f"doctor names the remedy: {said}")
    lab.write("n2", "node.toml", 'node = "n1"\n')
    expect(lab.run("n2", "inquestd", "--no-keeper").code == 1, "the ledger is another node's")
    expect(not (etc / "cluster.toml").read_text(), "so nothing is taken from it")
    lab.write("n2", "node.toml", own)
    lab.start("n2")


def check_damaged_event(lab: Lab) -> None:
    before = events(lab, "n2")
    lab.stop_daemon("n2")
    store = power.home(lab.record(), "n2") / "state/events.db"
    with contextlib.closing(sqlite3.connect(store)) as database, database:
        database.execute("UPDATE event SET body = replace(body, ':', ';') WHERE number = 2")
    lab.start("n2")
    del before[1]
    expect(events(lab, "n2")[: len(before)] == before, "only the damaged event is left out")
    eventually(lambda: "damaged events" in lab.run("n2", "inquest", "doctor").out, "doctor warns")


@needs(nodes=2, members="ledger")
def test_damaged_files_come_back_from_the_ledger(lab: Lab) -> None:
    etc = etc_of(lab, "n2")
    (etc.parent / "state/guarded").write_text("damaged")
    check_damaged_event(lab)
    eventually(lambda: "guarded.replaced-1" in lab.log("n2"), "a restart alone restores the list")
    keys, toml = (etc / KEYS).read_text(), (etc / "cluster.toml").read_text()
    check_restored(lab, {KEYS: keys[:-9], "cluster.toml": toml + "a typo\n"})
    check_restored(lab, {KEYS: "", "cluster.toml": toml[: toml.rindex("[[node]]")]})
    check_restored(lab, {KEYS: keys[:-9] + "00000000\n", "cluster.toml": toml[:-1]})
    check_not_restored(lab)
    await_all(lab, "alive")

    lab.write("n2", "cluster.toml", toml + "# mine\n")
    lab.must("n1", "inquest", "rekey")
    eventually(lambda: toml + "# mine\n" in kept_copies(lab, "n2"), "a change keeps an edit")
    expect(len(kept_copies(lab, "n2")) == 6 and not kept_copies(lab, "n1"), "and nothing else")
    expect(keys.split()[-1][:32] not in lab.log("n2"), "no key is logged")
    expect(all(file.stat().st_mode & 0o77 == 0 for file in etc.glob("keys/*")), "nor readable")
    lab.must("n2", "inquest", "reset-node", "--yes")
    expect(not kept_copies(lab, "n2"), "a reset removes the copies")
