#!/usr/bin/python3
"""Makes the man pages and two reference pages from the programs and from the manual's pages."""

from __future__ import annotations

import argparse
import json
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Each page's summary, and its source where that is not the program's help.
PAGES = {
    "inquest.1": ("monitor and manage an Inquest cluster", ""),
    "inquest-sim.1": ("simulate faults of an Inquest cluster", ""),
    "inquest-cluster.toml.5": ("settings of an Inquest cluster", "docs/reference/cluster-toml.md"),
    "inquest-node.toml.5": ("settings of one Inquest node", "docs/reference/node-toml.md"),
    "inquest.7": ("heartbeats, fencing and VM failover for KVM clusters", "docs/concepts.md"),
    "fence_ceph.8": ("fence agent for Ceph's blocklist", "packaging/manual/fence_ceph.md"),
    "inquest-ceph.8": ("ask Ceph on behalf of Inquest", "packaging/manual/inquest-ceph.md"),
    "inquestd.8": ("Inquest cluster daemon", ""),
    "inquest-fenced.8": ("Inquest fencing daemon", ""),
    "inquest-guardd.8": ("Inquest VM guard", ""),
    "inquest-notify-proxmox.8": (
        "send alerts through Proxmox VE",
        "packaging/manual/inquest-notify-proxmox.md",
    ),
    "inquest-hook.8": ("refuse a second start of a guarded VM", "packaging/manual/hook.md"),
    "inquest-migration.8": ("manage the certificates for live migration", ""),
    "inquest-netconsole.8": ("announce a kernel panic to the other nodes", ""),
    "inquest-notifyd.8": ("Inquest notification daemon", ""),
    "inquest-webd.8": ("Inquest status page and metrics", ""),
}
LIST = re.compile(r"^(Positionals|Options|Subcommands|\w+ commands):\n((?:  .*\n)+)", re.MULTILINE)


@dataclass
class Programs:
    folder: Path
    emulator: list[str]

    def output(self, name: str, *words: str) -> str:
        return subprocess.check_output([*self.emulator, str(self.folder / name), *words], text=True)


@dataclass
class Help:
    """The parts of one `--help`, as CLI11 lays them out."""

    name: str
    summary: str
    usage: str
    lists: dict[str, list[tuple[str, str]]]
    footer: str

    def runs_alone(self) -> bool:
        return not self.usage.endswith(" SUBCOMMAND")


def rows(text: str) -> Iterator[tuple[str, str]]:
    for row in re.split(r"\n(?=  \S)", text.rstrip()):
        # A term of 27 characters has only one space behind it.
        row = re.sub(r"^(  (?:\S| (?! )){27}) (?=\S.* [a-z]+ )", r"\1  ", row)
        term, *meaning = re.split(r"\s{2,}", row.strip())
        term = re.sub(r" (Needs|Excludes):.*|TEXT:", "", term)
        if term != "-h,--help":
            yield term, " ".join(meaning)


def helps(programs: Programs, words: list[str], inherited: str = "") -> Iterator[Help]:
    """Of a command, and of all commands below it."""
    text = programs.output(*words, "--help")
    summary, _, rest = text.partition("Usage: ")
    usage, _, rest = rest.partition("\n")
    lists: dict[str, list[tuple[str, str]]] = {}
    for title, body in LIST.findall(rest):
        kind = "Subcommands" if title.endswith(" commands") else title
        lists.setdefault(kind, []).extend(rows(body))
    footer = LIST.sub("", rest).strip()
    name = " ".join(words)
    usage = name + " " + usage[usage.index("["):].removesuffix(" [SUBCOMMAND]")
    yield Help(name, " ".join(summary.split()), usage, lists, "" if footer == inherited else footer)
    for below, _ in lists.get("Subcommands", []):
        yield from helps(programs, [*words, below], footer)


def body_of(command: Help) -> str:
    summary = command.summary.removeprefix(f"{command.name}: ").rstrip(".")
    terms = command.lists.get("Positionals", []) + command.lists.get("Options", [])
    footer = re.sub(r"(?m)(?:^  .*\n)+", r"\n```\n\g<0>```\n\n", command.footer + "\n")
    footer = re.sub(r"\n(?=[A-Z][a-z])", "\n\n", footer)
    parts = [f"{summary[0].upper()}{summary[1:]}.", footer]
    return "\n\n".join(parts + [f"**{term}**\n: {meaning}" for term, meaning in terms]) + "\n\n"


def program_page(programs: Programs, name: str) -> str:
    top, *commands = helps(programs, [name])
    text = f"# SYNOPSIS\n\n{top.usage}\n\n# DESCRIPTION\n\n{body_of(top)}"
    text += "# COMMANDS\n\n" if commands else ""
    for command in commands:
        if command.runs_alone():
            text += f"## {command.usage}\n\n{body_of(command)}"
    return text


def written_page(source: str) -> str:
    text = (ROOT / source).read_text(encoding="utf-8").partition("\n")[2]
    text = re.sub(r"\[([^]]+)\]\(([^)#]+)[^)]*\)", r"\1", text)
    return "# DESCRIPTION\n" + re.sub(r"(?m)^#(# .*)", lambda title: title[1].upper(), text)


def man_page(programs: Programs, page: str) -> str:
    name, section = page.rsplit(".", 1)
    summary, source = PAGES[page]
    others = ", ".join("**{}**({})".format(*one.rsplit(".", 1)) for one in PAGES if one != page)
    text = written_page(source) if source else program_page(programs, name)
    text += f"\n# SEE ALSO\n\n{others}\n\nThe manual is in /usr/share/doc/inquest/docs.\n"
    lowdown = ["lowdown", "-Tman", "--out-no-smarty", "--parse-no-metadata", "--parse-no-autolink"]
    roff = subprocess.check_output(lowdown, input=text, encoding="utf-8")
    # A terminal has no typewriter font, and an option needs a minus to be pasted.
    roff = re.sub(r"\\f(\[C\w*\]|\(C\w)", r"\\fB", re.sub(r"(?m)^\.ft.*\n", "", roff))
    roff = re.sub(r"(?m)^[^.].*", lambda line: re.sub(r"(?<!\\)-", r"\\-", line[0]), roff)
    version = programs.output("inquest", "--version").strip()
    head = f'.TH {name.upper()} {section} "" "{version}"\n.nh\n.ad l\n'
    return f"{head}.SH NAME\n{name} \\- {summary}\n{roff}"


def reference(programs: Programs) -> str:
    top, *commands = helps(programs, ["inquest"])
    text = "# Commands\n\n<!-- Written by packaging/manual/make.py --reference -->\n\n"
    text += "`--help` behind a command explains its options, and so does `man inquest`.\n"
    text += f"{top.footer}\n\n| command | purpose | options |\n|---|---|---|\n"
    for command in commands:
        if not command.runs_alone():
            continue
        usage = command.name + command.usage.partition("[OPTIONS]")[2].upper()
        options = (re.split("[ ,]", term)[0] for term, _ in command.lists["Options"])
        text += f"| `{usage}` | {command.summary} | {' '.join(f'`{o}`' for o in options)} |\n"
    return text


def health_reference(programs: Programs) -> str:
    text = (ROOT / "packaging/manual/health.md").read_text(encoding="utf-8")
    text = text.replace("(../../docs/", "(../")
    text += "\n<!-- Written by packaging/manual/make.py --health -->\n\n"
    text += "| code | severity | meaning | message |\n|---|---|---|---|\n"
    for row in json.loads(programs.output("inquest", "health", "codes", "--json"))["codes"]:
        meaning = row["meaning"] + ("" if row["can_be_muted"] else " It cannot be muted.")
        text += f"| `{row['code']}` | {row['severity']} | {meaning} | {row['message']} |\n"
    return text


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "build/bin")
    parser.add_argument("--man", type=Path, metavar="DIR", help="write the man pages there")
    parser.add_argument("--reference", action="store_true", help="print the command reference")
    parser.add_argument("--health", action="store_true", help="print the page of health codes")
    parser.add_argument("--emulator", nargs=1, default=[], help="runs cross-compiled programs")
    args = parser.parse_args()
    programs = Programs(args.bin, args.emulator)
    if args.reference:
        print(reference(programs), end="")
    if args.health:
        print(health_reference(programs), end="")
    if args.man:
        args.man.mkdir(parents=True, exist_ok=True)
        for page in PAGES:
            (args.man / page).write_text(man_page(programs, page), encoding="utf-8")


if __name__ == "__main__":
    main()
