"""The example playbook and its role, with the real ansible-playbook."""

from __future__ import annotations

import json
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

from check import expect, needs, status
from console import tokens_on
from guardd import Guardd
from guests import expect_no_twins, hosts
from lab_steps.guardd import restart_libvirtd
from lab_steps.setup import EXAMPLES, PASSWORD, address, bmcs
from lab_steps.vm_file import define_with_a_stale_copy, exported
from laboratory import Lab


class Controller:
    """Reaches each node through a shell in its namespaces."""

    def __init__(self, lab: Lab, folder: str, bmc: dict[str, str]) -> None:
        self.inventory = Path(folder, "hosts.json")
        self.variables: dict[str, object] = {
            "ansible_connection": "local", "ansible_shell_type": "sh", "ansible_pipelining": True,
            "ansible_python_interpreter": "/usr/bin/python3",
            "bmc_user": "inquest", "bmc_password": PASSWORD,
        }
        self.hosts: dict[str, dict[str, str]] = {}
        for node in bmc:
            argv, env = lab.command(node, ["sh"])
            enter = Path(folder, node)
            enter.write_text(f'#!/bin/sh\nPATH={env["PATH"]} exec {shlex.join(argv)} "$@"\n')
            enter.chmod(0o755)
            self.hosts[node] = {
                "ansible_shell_executable": str(enter), "bmc_address": bmc[node],
                "lan_a": address(lab, node), "lan_b": address(lab, node, 1),
            }
        self.env = env | {"HOME": folder, "ANSIBLE_REMOTE_TMP": folder, "LC_ALL": "C.UTF-8"}

    def play(self, *flags: str, error: str = "") -> int:
        """The sum of `changed` over the hosts. With `error`, the run must fail and say that."""
        group = {"hosts": self.hosts, "vars": self.variables}
        self.inventory.write_text(json.dumps({"inquest": group}))
        argv = ["ansible-playbook", "-vvv", "--diff", "-i", str(self.inventory), *flags]
        done = subprocess.run([*argv, str(EXAMPLES / "ansible.yml")], env=self.env, input="",
                              capture_output=True, text=True)
        log = done.stdout + done.stderr
        failure = log[log.find("fatal:"):][:4000] + done.stderr
        expect(bool(done.returncode) == bool(error) and error in log, f"{flags}: {failure}")
        expect(PASSWORD not in log and not tokens_on(log), "the log has no secret")
        recap = log.partition("PLAY RECAP")[2]
        print(flags, recap, flush=True)
        counts = re.findall(r"changed=(\d+)", recap)
        expect(bool(counts), f"it has run on some host: {log[-2000:]}")
        return sum(map(int, counts))


def start_guards(lab: Lab) -> None:
    for node in ("n1", "n2"):
        guard = Guardd(lab, node)
        restart_libvirtd(lab, node)
        guard.start()


@needs(nodes=3, vms=1, members="nobody", ceph="apart", slow=True, bound=900.0)
def test_the_role_builds_and_grows_a_cluster(lab: Lab) -> None:
    start_guards(lab)
    with bmcs(lab) as bmc, tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        ansible = Controller(lab, folder, bmc)
        witness = ansible.hosts.pop("n3")
        expect(ansible.play("--check") > 0, "check mode foresees the setup")
        ansible.play("--limit", "n2", error="No host of this run can invite")
        ansible.play("-e", '{"inquest_host_answers": {"watchdgo": 1}}', error="unknown key")
        expect(lab.run("n1", "test", "-e", "/etc/inquest/node.toml").code == 1, "n1 is still bare")
        expect(ansible.play() > 0 and status(lab, "n1")["armed"], "the cluster is armed")
        agreed = lab.must("n1", "inquest", "config", "show").out
        expect("bmc-n1+ceph" in agreed and "bmc-n2+ceph" in agreed, f"Ceph fences too: {agreed}")
        expect(ansible.play() == 0, "the second run changes nothing")

        ansible.hosts["n3"] = witness
        ansible.variables["inquest_witnesses"] = ["n3"]
        expect(ansible.play() > 0 and len(status(lab, "n3")["peers"]) == 2, "a witness joins")
        expect(ansible.play("--check") == 0, "check mode finds nothing")
        left = lab.must("n1", "ls", "/run").out
        expect("token" not in left and "answers" not in left, f"no secret is left: {left}")


@needs(nodes=3, vms=2, members="ledger", on_request=True, bound=900.0)
def test_the_role_applies_a_vm_file(lab: Lab) -> None:
    define_with_a_stale_copy(lab)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        ansible = Controller(lab, folder, dict.fromkeys(("n1", "n2", "n3"), "none"))
        file = Path(folder, "vms.toml")
        file.write_text("[vm.vm1]\nstate = 'started'\nafter = ['vm2']\n[vm.vm2]\n")
        ansible.variables["inquest_vm_file"] = str(file)
        ansible.variables["inquest_host_answers"] = {"forbid_sleep": False}
        expect(ansible.play() > 0 and bool(hosts(lab, "vm1")), "vm1 is guarded and started")
        expect(ansible.play() == 0, "the second run changes nothing")
        file.write_text("[vm.vm1]\n")
        ansible.variables["inquest_prune"] = True
        expect(ansible.play("--check") > 0 and "vm2" in exported(lab), "check mode only reports")
        expect(ansible.play() > 0 and exported(lab) == "[vm.vm1]\n", "vm2 is unguarded")
        expect(hosts(lab, "vm2") == ["n2"], "and runs on")
        expect_no_twins(lab)
