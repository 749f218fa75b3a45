"""The week's driver for a lab with the stand-in for Proxmox VE."""

from __future__ import annotations

import signal
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import hypervisor
import power
import proxmox
from check import await_all, eventually, expect
from guests import await_boot, hosts
from host_shutdown import BEGIN_SHUTDOWN
from laboratory import Lab, Output
from plan import Plan
from ticker import last_tick, twins
from week_driver import Button, Observation

TASK_BOUND = 300
#: The verb of qm or pct, and what follows the ID.
COMMANDS = {
    Button.PAUSE: "suspend",
    Button.HIBERNATE: "suspend --todisk 1",
    Button.EDIT: "set --{}",
    Button.ROLLBACK: "rollback {} --start 1",
    Button.BACKUP: "dump --mode {}",
    Button.REMOVE: "destroy",
}


def guest_name(guest: str) -> str:
    return f"vm{int(guest) - 100}"


class LabDriver:
    def __init__(self, lab: Lab, vms: list[str], containers: list[str]) -> None:
        self.lab, self.vms, self.containers = lab, vms, containers
        self.nodes = lab.record().plan.node_names()
        self.without_snapshots: list[str] = []

    def run(self, node: str, *argv: str) -> Output:
        return self.lab.run(node, *argv, timeout=TASK_BOUND)

    def spare_id(self, guest: str) -> str:
        """Of the lab's last disk."""
        return proxmox.vm_id(self.lab.record().plan.guest_names()[-1])

    def node_of(self, guest: str) -> str:
        return proxmox.file_of(self.lab.name, guest_name(guest)).parts[-3]

    def press(self, button: Button, guest: str, argument: str = "") -> Output:
        node, tool = self.node_of(guest), proxmox.tool(self.lab.name, guest_name(guest))
        command = COMMANDS.get(button, button.name.lower() + " {}")
        verb, *rest = command.format(argument.replace("=", " ")).split()
        if button is Button.MIGRATE and hosts(self.lab, guest_name(guest)):
            rest += ["--online" if tool == "qm" else "--restart", "1"]
        if button is Button.RESTORE:
            archive = f"/var/lib/vz/vzdump-{'qemu' if tool == 'qm' else 'lxc'}-{guest}"
            rest = ["--archive", archive] if tool == "qm" else [archive]
            guest, rest = argument, [*rest, "--force", "1"]
        # The lab finds a VM's QEMU by its name.
        if button in (Button.CLONE, Button.RESTORE) and tool == "qm":
            rest += ["--name", guest_name(argument)]
        return self.run(node, tool, verb, guest, *rest)

    def migrate_all(self, source: str, target: str) -> Output:
        """As `migrateall` with two workers, which succeeds whatever they do."""
        guests = [one for one in self.vms + self.containers if self.node_of(one) == source]
        with ThreadPoolExecutor(2) as workers:
            tasks = workers.map(partial(self.press, Button.MIGRATE, argument=target), guests)
            return Output(0, "".join(task.out + task.err for task in tasks), "")

    def reboot(self, node: str) -> None:
        lab = self.lab
        lab.must(node, "sh", "-ec", BEGIN_SHUTDOWN)
        hypervisor.send(lab.record(), node, "inquest-guardd", signal.SIGTERM)
        eventually(
            lambda: not power.program_ids(lab.record(), node, "inquest-guardd"),
            f"the guard of {node} has handed its guests over", TASK_BOUND,
        )
        tasks = lab.run(node, "pgrep", "-af", "^task UPID").out
        expect(not tasks, f"the reboot of {node} breaks no task off: {tasks}")
        lab.stop_daemon(node)
        lab.kill(node)
        lab.start(node)

    def cut_power(self, node: str) -> None:
        self.lab.kill(node)

    def power_on(self, node: str) -> None:
        self.lab.start(node)

    def observe(self, guest: str) -> Observation:
        lab, name = self.lab, guest_name(guest)
        return Observation(hosts(lab, name), last_tick(lab.name, name), bool(twins(lab.name, name)))

    def failed_tasks(self) -> list[str]:
        lists = (power.home(self.lab.record(), node) / "log/pve-tasks" for node in self.nodes)
        tasks = (line for one in lists if one.exists() for line in one.read_text().splitlines())
        return [task for task in tasks if not task.endswith(": OK")]


def set_up_week(lab: Lab, binaries: str) -> LabDriver:
    """Three nodes that guard by tag, two VMs, a container, and a spare disk."""
    lab.up(Plan(nodes=3, vms=4, proxmox=True, members="ledger", binaries=binaries))
    await_all(lab, "alive")
    driver = LabDriver(lab, ["101", "102"], ["103"])
    for node in driver.nodes:
        setting = "[proxmox]\nguard_by_tag = true\n"
        lab.must(node, "tee", "-a", "/etc/inquest/node.toml", text=setting)
    proxmox.make_container(lab.name, "vm3")
    proxmox.place(lab.name, "vm2", "n2")
    proxmox.file_of(lab.name, "vm4").unlink()
    for guest in driver.vms + driver.containers:
        driver.press(Button.START, guest)
        await_boot(lab, guest_name(guest), 1)
    return driver
