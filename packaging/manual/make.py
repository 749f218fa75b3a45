#!/usr/bin/python3
"""Makes the man pages from the programs and from the manual's pages."""

from __future__ import annotations

import argparse
import re
import subprocess
from pathlib import Path

from program_help import Help, Programs, helps

ROOT = Path(__file__).resolve().parents[2]
# Each page's summary, and its source where that is not the program's help.
PAGES = {
    "inquest.1": ("monitor and manage an Inquest cluster", ""),
    "inquest-sim.1": ("simulate faults of an Inquest cluster", ""),
    "inquest-cluster.toml.5": ("settings of an Inquest cluster", "docs/reference/cluster-toml.md"),
    "inquest-node.toml.5": ("settings of one Inquest node", "docs/reference/node-toml.md"),
    "inquest.7": ("heartbeats, fencing and VM failover for KVM clusters", "docs/README.md"),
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


def definitions(table: re.Match[str]) -> str:
    """A table as a list of terms, which fits a narrow terminal."""
    head, _, *rows = (line[2:-2].split(" | ") for line in table[0].splitlines())
    text = ""
    for term, *between, meaning in rows:
        notes = (f" {name.capitalize()}: {cell}." for name, cell in zip(head[1:], between) if cell)
        text += f"{term}\n: {meaning}{''.join(notes)}\n\n"
    return text.replace("Default: required.", "Required.")


def written_page(source: str) -> str:
    text = (ROOT / source).read_text(encoding="utf-8").partition("\n")[2]
    text = text.partition("## Where to go next")[0]
    text = re.sub(r"!\[[^]]*\]\(.*?\)|<!--.*?-->", "", text)
    text = re.sub(r"(?m)(?:^\|.*\n)+", definitions, text)
    text = re.sub(r"\[([^]]+)\]\([^)]*\)", r"\1", text)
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "build/bin")
    parser.add_argument("--man", type=Path, required=True, metavar="DIR", help="write them there")
    parser.add_argument("--emulator", nargs=1, default=[], help="runs cross-compiled programs")
    args = parser.parse_args()
    programs = Programs(args.bin, args.emulator)
    args.man.mkdir(parents=True, exist_ok=True)
    for page in PAGES:
        (args.man / page).write_text(man_page(programs, page), encoding="utf-8")


if __name__ == "__main__":
    main()
