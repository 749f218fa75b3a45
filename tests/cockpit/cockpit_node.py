"""A real Cockpit in one node of a lab, with a user who may use sudo.

The user exists only in the node's /etc, and the package only in Cockpit's view of /usr.
"""

from __future__ import annotations

import secrets
import shlex
import shutil
from pathlib import Path

import power
from check import eventually
from laboratory import Lab

TREE = Path(__file__).resolve().parents[2]
NODE = "n1"
USER = "cluster-admin"
URL = "http://127.0.0.1:9090"
# Newer releases would leave the start of cockpit-session to systemd. Its own pages need both buses.
PREPARE = f"""
useradd --no-log-init --create-home --home-dir /run/{USER} --groups sudo {USER}
chpasswd
echo '127.0.0.1 localhost {NODE}' > /etc/hosts
printf '[Basic]\\nCommand = /usr/lib/cockpit/cockpit-session\\n' > /etc/cockpit/cockpit.conf
echo '{{"preload": []}}' > /etc/cockpit/systemd.override.json
mkdir -p /run/package/usr/bin /run/dbus
ln -s {power.BIN_INSIDE}/inquest* /run/package/usr/bin
dbus-daemon --system --fork
bus=unix:path=/run/{USER}/bus
runuser -u {USER} -- dbus-daemon --session --fork --address=$bus
echo DBUS_SESSION_BUS_ADDRESS=$bus > /etc/environment
"""


def install_package(root: Path) -> None:
    for line in (TREE / "packaging/debian/cockpit-inquest.install").read_text().splitlines():
        *patterns, folder = line.split()
        (root / folder).mkdir(parents=True, exist_ok=True)
        for pattern in patterns:
            for file in TREE.glob(pattern):
                shutil.copy(file, root / folder)


def start_cockpit(lab: Lab, release: Path | None) -> dict[str, str]:
    """Returns where and how to log in. `release` holds the files of another Cockpit."""
    record = lab.record()
    init = record.nodes[NODE].init
    assert init
    password = secrets.token_hex(12)
    lab.must(NODE, "sh", "-ec", PREPARE, text=f"{USER}:{password}\n")
    root = Path(f"/proc/{init.pid}/root/run/package")
    install_package(root)
    script = ["mount -t overlay -o lowerdir=/run/package/usr:/usr overlay /usr"]
    if release:
        shutil.copytree(release / "usr", root / "usr", symlinks=True, dirs_exist_ok=True)
        script.append("mount --bind /run/package/usr/share/cockpit /usr/share/cockpit")
    script.append("exec /usr/lib/cockpit/cockpit-ws --no-tls --address 127.0.0.1")
    server = ["env", "COCKPIT_WS_PROCESS_IDLE=3600", "unshare", "--mount", "sh", "-ec"]
    power.launch(record, NODE, shlex.join([*server, "; ".join(script)]), "/var/log/cockpit.log")
    power.launch(record, NODE, "inquest-webd", "/var/log/inquest-webd.log")
    eventually(lambda: lab.run(NODE, "curl", "-fs", f"{URL}/ping").code == 0, "Cockpit answers",
               seen=(power.home(record, NODE) / "log/cockpit.log").read_text)
    return {"url": URL, "user": USER, "password": password}
