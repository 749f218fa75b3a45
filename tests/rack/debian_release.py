"""The releases of Debian that the test machines run, and where their packages come from."""

from __future__ import annotations

import platform
from pathlib import Path

from shell import LabError, run

CODENAMES = {"12": "bookworm", "13": "trixie"}
HOST = platform.freedesktop_os_release().get("VERSION_ID", "")
APT_SOURCES = Path(__file__).resolve().parents[2] / "packaging/dev/apt-sources"


def sources(debian: str) -> str:
    """This machine's mirrors, in either of apt's two formats."""
    if debian not in CODENAMES:
        raise LabError(f"no test machines for release {debian!r}: use Debian 12 or 13")
    return run([str(APT_SOURCES), CODENAMES[debian]])


def private_apt(debian: str, folder: Path) -> list[str]:
    """Fetches package lists into `folder`, and returns the options with which apt uses them.
    That needs neither root nor a lock of this machine's apt."""
    text = sources(debian)
    (folder / ("debian.sources" if "Types:" in text else "debian.list")).write_text(text)
    (folder / "lists").mkdir()
    settings = {
        "Dir::Etc::SourceList": "/dev/null", "Dir::Etc::SourceParts": folder,
        "Dir::State::Status": "/dev/null", "Dir::State::Lists": folder / "lists",
        "Dir::Cache": folder, "Acquire::Languages": "none", "Acquire::Retries": 3,
        "APT::Default-Release": "",
    }
    options = [f"-o{name}={value}" for name, value in settings.items()]
    run(["apt-get", *options, "-q", "--error-on=any", "update"], timeout=900)
    return options
