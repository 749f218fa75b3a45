"""A real OpenSSH server in the nodes of a lab, with keys that only the lab has."""

from __future__ import annotations

from pathlib import Path

import power
import proxmox
from laboratory import Lab, each
from record import MARK
from shell import need, run
from unpacked import unpacked

HOME = "/var/log/root"  # of the node's root, since /root is this machine's
# Root's shell greets, on both streams, and does not end its line.
SHELL = """#!/bin/sh
printf '{ Welcome\\nto this node'; echo 'warning: keep out' >&2
exec /bin/sh "$@"
"""
CONFIG = f"""HostKey {HOME}/.ssh/host_key
KexAlgorithms curve25519-sha256
PasswordAuthentication no
KbdInteractiveAuthentication no
StrictModes no
"""
# /etc is the node's own. OpenSSH 10 has two more programs.
START = f"""mount -t tmpfs tmpfs /etc/ssh
cat >/etc/ssh/sshd_config
echo "Port $1" | tee /etc/ssh/ssh_config >>/etc/ssh/sshd_config
sed -i 's|^root:.*|root:x:0:0::{HOME}:{HOME}/.ssh/shell|' /etc/passwd
sed -i 's|^root:[^:]*|root:*|' /etc/shadow
grep -q ^sshd: /etc/passwd || echo sshd:x:64022:65534::/run/sshd:/bin/false >>/etc/passwd
for part in session auth; do
    program=$0/usr/lib/openssh/sshd-$part
    [ ! -e $program ] || echo "sshd${{part}}path $program" >>/etc/ssh/sshd_config
done
mkdir -p -m 755 /run/sshd
$0/usr/sbin/sshd -E /var/log/sshd.log
until [ -s /run/sshd.pid ]; do sleep 0.02; done
"""


def server_root() -> str:
    return "/" if Path("/usr/sbin/sshd").exists() else unpacked("openssh-server")


class Sshd:
    """Root logs in from each node to each. On Proxmox VE the host keys are in /etc/pve, elsewhere
    in root's known_hosts. A node's name resolves to its address on the first path."""

    def __init__(self, lab: Lab, known: bool = True) -> None:
        need("ssh", "ssh-keygen")
        self.lab, self.record, self.root = lab, lab.record(), server_root()
        self.nodes = self.record.plan.node_names()
        admitted = "".join(self._new_key(node, "id_ed25519") for node in self.nodes)
        for node in self.nodes:
            self._new_key(node, "host_key")
            self.file(node, "authorized_keys").write_text(admitted)
            self.file(node, "shell").write_text(SHELL)
            self.file(node, "shell").chmod(0o755)
        if known:
            self.publish_host_keys()
        each(self.nodes, self.start)

    def file(self, node: str, name: str) -> Path:
        """A file of root's ~/.ssh, as this machine sees it."""
        return power.home(self.record, node) / "log/root/.ssh" / name

    def _new_key(self, node: str, name: str) -> str:
        key = self.file(node, name)
        key.parent.mkdir(parents=True, exist_ok=True)
        key.unlink(missing_ok=True)
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", node, "-f", str(key)])
        return key.with_suffix(".pub").read_text()

    def publish_host_keys(self) -> None:
        lines = {n: f"{n} {self.file(n, 'host_key.pub').read_text()}" for n in self.nodes}
        for node, line in lines.items():
            if self.record.plan.proxmox:
                (proxmox.store(self.lab.name) / f"nodes/{node}/ssh_known_hosts").write_text(line)
            else:
                self.file(node, "known_hosts").write_text("".join(lines.values()))

    def start(self, node: str) -> None:
        """Also after each boot of the node."""
        plan = self.record.plan
        names = "".join(f"{plan.address(n, plan.path_list()[0])} {n}\n" for n in self.nodes)
        self.lab.must(node, "tee", "-a", "/etc/hosts", text=names)
        config = f"{CONFIG}SetEnv PATH={power.SEARCH_PATH} {MARK}={self.lab.name}\n"
        port = "2222" if plan.proxmox else "22"  # the stand-in migrates over 22
        self.lab.must(node, "sh", "-ec", START, self.root, port, text=config)

    def stop(self, node: str) -> None:
        script = "kill $(cat /run/sshd.pid); while [ -e /run/sshd.pid ]; do sleep 0.02; done"
        self.lab.must(node, "sh", "-ec", script)

    def change_host_key(self, node: str) -> None:
        """As a reinstallation does. The others keep the old one."""
        self.stop(node)
        self._new_key(node, "host_key")
        self.start(node)
