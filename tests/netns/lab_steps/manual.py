"""Types a command of the manual in a lab."""

from __future__ import annotations

import re

import manual
from check import eventually
from laboratory import Lab
from plan import DISK_INSIDE

# The lab's names for the manual's VMs and disk.
STAND_INS = {r"\bweb\b": "vm1", r" db\b": " vm2", "/dev/mapper/heartbeat": DISK_INSIDE}
# A lab has no time service, so doctor warns.
EXIT_CODES = {"inquest doctor": (0, 3)}
# On a busy machine one late heartbeat makes these exit with 3, so they are repeated.
HEALTH_REPORTS = ("inquest status", "inquest paths", "inquest explain", "inquest fence status",
                  "inquest health")
FOLDER = "/var/log"  # the node's own, and it survives a power cut


def shell(lab: Lab, node: str, script: str, text: str = "") -> str:
    return lab.must(node, "sh", "-ec", f"cd {FOLDER}; {script}", text=text).out


def run(lab: Lab, command: manual.Command, typed: str) -> None:
    text = command.text
    for name, stand_in in STAND_INS.items():
        text = re.sub(name, stand_in, text)
    if token := re.match(r"inquest join (\S+)", text):
        carried = shell(lab, "n1", f"cat {token[1]}; rm {token[1]}")
        shell(lab, command.node, f"cat > {token[1]}", carried)
    argv = ("bash", "-eo", "pipefail", "-c", f"cd {FOLDER}; {text}")
    answers = []

    def succeeds() -> bool:
        answers.append(lab.run(command.node, *argv, text=f"{typed}\n", timeout=180))
        return answers[-1].code in EXIT_CODES.get(text, (0,))

    bound = 30 if text.startswith(HEALTH_REPORTS) else 0
    eventually(succeeds, f"`{text}` succeeds on {command.node}", bound, lambda: answers[-1])
