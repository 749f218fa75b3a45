"""Checks of a release's interfaces that need no cluster. Each yields what is missing today."""

from __future__ import annotations

import re
import subprocess
import tarfile
import tempfile
from collections.abc import Iterator
from pathlib import Path

from manual import sections

ROOT = Path(__file__).resolve().parents[2]
PLANTED = "no_such_word"


def run(binaries: Path, program: str, *words: str) -> tuple[int, str]:
    done = subprocess.run(
        [binaries / program, *words], capture_output=True, text=True, errors="replace", timeout=600
    )
    return done.returncode, done.stdout + done.stderr


def promised_by(help_text: str) -> set[str]:
    """The flags with their choices, the positionals, subcommands and exit codes of a help text."""
    words = set()
    for section in re.findall(r"^(?:Options|Positionals|[\w ]+commands):\n((?:  .*\n)+)", help_text,
                              re.MULTILINE):
        for names, kind in re.findall(r"^  (\S+) ?(\S*)", section, re.MULTILINE):
            words.update(names.split(","))
            for choices in re.findall(r"\{(.*)\}", kind):
                words.update(f"{names} {choice}" for choice in choices.split(","))
    for codes in re.findall(r"^Exit codes: (.*)\.", help_text, re.MULTILINE):
        words.update(f"exit code {code}" for code in re.findall(r"\b\d\b", codes))
    return words


def commands(release: Path, binaries: Path) -> Iterator[str]:
    for part in f"\n{(release / 'commands.txt').read_text()}".split("\n== ")[1:]:
        command, _, before = part.partition("\n")
        _, today = run(binaries, *command.split(), "--help")
        for word in sorted(promised_by(before + "\n") - promised_by(today)):
            yield f"{command}: {word}"


def configuration_keys(release: Path, binaries: Path) -> Iterator[str]:
    """`config check` must know every key of a section, and refuse one that is planted there."""
    for line in (release / "keys.txt").read_text().splitlines():
        file, tables, *keys = line.split()
        with tempfile.TemporaryDirectory() as folder, tarfile.open(release / "n1.tar.gz") as files:
            files.extractall(folder)
            etc = Path(folder, "etc/inquest")
            lines = [*tables.strip("-").split(","), *(f"{key} = 1" for key in [*keys, PLANTED])]
            (etc / file).write_text("\n".join(lines))
            _, said = run(binaries, "inquest", "--etc", str(etc), "config", "check")
        unknown = re.findall(r"(\w+):\s+is\s+not\s+(?:known|used)", said)
        if unknown != [PLANTED]:
            yield f"{file} {tables}: unknown are {unknown}"


def timeline_verbs(release: Path, binaries: Path) -> Iterator[str]:
    with tempfile.NamedTemporaryFile("w", suffix=".timeline") as file:
        for verb in [*(release / "timeline_verbs.txt").read_text().split(), PLANTED]:
            Path(file.name).write_text(f"topology 3 a:udp:sw-a b:udp:sw-b\n1s {verb}\n")
            _, said = run(binaries, "inquest-sim", "run", file.name)
            if ("no verb" in said) != (verb == PLANTED):
                yield f"{verb}: {said}"


def documented_metrics(release: Path, _: Path) -> Iterator[str]:
    """Some have a series only after a rare event, so the sources stand in for a running node."""
    manual = (ROOT / "docs/reference/metrics.md").read_text()
    sources = "".join(file.read_text() for file in (ROOT / "dashboards/webd").glob("*.cpp"))
    for name in (release / "documented_metrics.txt").read_text().split():
        if f"`{name}`" not in manual or f'{name.removeprefix("inquest_")}"' not in sources:
            yield name


def exported_incident(release: Path, binaries: Path) -> Iterator[str]:
    code, said = run(binaries, "inquest-sim", "replay", str(release / "incident.json"))
    if code != 0:
        yield said


def runbook_links(release: Path, _: Path) -> Iterator[str]:
    """A page that has moved leaves one behind that says "moved to" with a link."""
    for link in (release / "runbook_links.txt").read_text().split():
        name, anchor = link.split("#")
        page = ROOT / name
        if moved := re.search(r"\A# .*\n\n.* moved to \[.*\]\((.*)\)", page.read_text()):
            page = page.parent / moved[1]
        if not sections(page.read_text()).get(anchor, "").strip():
            yield link


DATA_CHECKS = (configuration_keys, exported_incident)
INTERFACE_CHECKS = (commands, timeline_verbs, documented_metrics, runbook_links)
