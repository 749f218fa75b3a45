"""The habits of a user of Proxmox VE. Each begins and ends with running guests, and is judged."""

from __future__ import annotations

import time

from check import ask, eventually, expect, verdicts
from week_driver import Button, Driver
from week_judge import Boot, Expected, Judge

BACKUP_MODES = ("snapshot", "suspend", "stop")


class Habits:
    def __init__(self, driver: Driver) -> None:
        self.driver, self.judge = driver, Judge(driver)
        self.presses = 0
        for guest in driver.vms + driver.containers:
            self.judge.adopt(guest)

    def node_of(self, guest: str) -> str:
        return self.judge.guests[guest].nodes[0]

    def guests_on(self, node: str) -> list[str]:
        return [guest for guest, one in self.judge.guests.items() if one.nodes == [node]]

    def other_nodes(self, node: str) -> list[str]:
        """The next one first."""
        place = self.driver.nodes.index(node)
        return (self.driver.nodes[place:] + self.driver.nodes[:place])[1:]

    def _press(self, button: Button, guest: str, argument: str = "") -> None:
        self.presses += 1
        task = self.driver.press(button, guest, argument)
        expect(task.code == 0, f"{button.name} {guest} {argument} failed: {task.out}{task.err}")

    def _expect(self, guest: str, nodes: list[str], boot: Boot = Boot.SAME) -> None:
        self.judge.guests[guest].nodes, self.judge.guests[guest].boot = nodes, boot

    def _expect_move(self, guest: str, nodes: list[str]) -> None:
        self._expect(guest, nodes, Boot.NEXT if guest in self.driver.containers else Boot.SAME)

    def _settle(self) -> None:
        self.judge.settle()
        self.judge.expect_no_failed_task()

    def _await_boot(self, guest: str, node: str, boot: Boot = Boot.NEXT) -> None:
        self._expect(guest, [node], boot)
        self._settle()

    def _turn_off(self, guest: str, button: Button = Button.SHUTDOWN) -> str:
        """Returns its node."""
        node = self.node_of(guest)
        self._press(button, guest)
        self._expect(guest, [])
        self._settle()
        return node

    def _start(self, guest: str, node: str, boot: Boot = Boot.NEXT) -> None:
        self._press(Button.START, guest)
        self._await_boot(guest, node, boot)

    def _await_keys(self, guest: str, is_guarded: bool) -> None:
        def lines() -> list[str]:
            command = f"cat /etc/pve/nodes/*/*/{guest}.conf"
            text = self.driver.run(self.node_of(guest), "sh", "-c", command).out
            return text.partition("\n[")[0].splitlines()

        def are_right() -> bool:
            keys = {line.partition(":")[0] for line in lines() if "inquest" in line}
            return keys == ({"hookscript", "tags"} if is_guarded else set())

        eventually(are_right, f"the tag of {guest} is true", self.judge.bound, lines, pause=0.5)

    # -- One guest

    def tag(self, *guests: str, is_guarded: bool = True) -> None:
        for guest in guests:
            self._press(Button.EDIT, guest, "tags=inquest;web" if is_guarded else "tags=web")
            self.judge.guests[guest].is_guarded = is_guarded
        self._settle()
        for guest in guests:
            self._await_keys(guest, is_guarded)

    def shut_down_and_start(self, guest: str) -> None:
        self._start(guest, self._turn_off(guest))

    def stop_and_start_at_once(self, guest: str) -> None:
        self._press(Button.STOP, guest)
        self._start(guest, self.node_of(guest))

    def reboot(self, guest: str) -> None:
        self._press(Button.REBOOT, guest)
        self._await_boot(guest, self.node_of(guest))

    def reboot_with_pending_change(self, guest: str, memory_mib: int = 0) -> None:
        def agreed() -> int:
            return int(ask(self.driver, self.node_of(guest), "vm", "show", guest)["memory_mib"])

        if guest in self.driver.containers:
            # Its memory would change at once.
            self._press(Button.EDIT, guest, "tty=1")
            return self.reboot(guest)
        memory_mib = memory_mib or agreed() + 2
        self._press(Button.EDIT, guest, f"memory={memory_mib}")
        self.reboot(guest)
        eventually(lambda: agreed() == memory_mib, "the cluster has its new size", seen=agreed)

    def pause_and_resume(self, guest: str) -> None:
        self._press(Button.PAUSE, guest)
        tick = self.driver.observe(guest).tick
        time.sleep(3)
        expect(self.driver.observe(guest).tick == tick, f"{guest} stays paused")
        self._press(Button.RESUME, guest)
        self._settle()

    def hibernate(self, guest: str) -> None:
        self._start(guest, self._turn_off(guest, Button.HIBERNATE), Boot.RESUMED)

    def roll_back(self, guest: str) -> None:
        if guest in self.driver.without_snapshots:
            print("is LEFT OUT, as its storage has no snapshots", end=" ")
            return
        name = f"s{time.time_ns()}"
        self._press(Button.SNAPSHOT, guest, name)
        self._settle()
        self._press(Button.ROLLBACK, guest, name)
        self._await_boot(guest, self.node_of(guest), Boot.FROM_COPY)

    def back_up(self, guest: str, mode: str) -> None:
        self._press(Button.BACKUP, guest, mode)
        self._await_boot(guest, self.node_of(guest), Boot.NEXT if mode == "stop" else Boot.SAME)

    def restore(self, guest: str) -> None:
        """Over itself, from a backup that is made while it is off."""
        node = self._turn_off(guest)
        self._press(Button.BACKUP, guest, "snapshot")
        self._settle()
        self._press(Button.RESTORE, guest, guest)
        self._start(guest, node, Boot.FROM_COPY)

    def _try_copy(self, guest: str, button: Button, node: str) -> None:
        copy = self.driver.spare_id(guest)
        self._press(button, guest, copy)
        self.judge.guests[copy] = Expected([], is_guarded=False)
        self._start(copy, node)
        self._await_keys(copy, is_guarded=False)
        self._turn_off(copy, Button.STOP)
        self._press(Button.REMOVE, copy)
        del self.judge.guests[copy]

    def clone(self, guest: str) -> None:
        """Proxmox VE clones a running container only from a snapshot."""
        node = self._turn_off(guest)
        self._try_copy(guest, Button.CLONE, node)
        self._start(guest, node)

    def restore_as_copy(self, guest: str) -> None:
        self._try_copy(guest, Button.RESTORE, self.node_of(guest))

    def migrate(self, guest: str) -> None:
        target = self.other_nodes(self.node_of(guest))[0]
        self._press(Button.MIGRATE, guest, target)
        self._expect_move(guest, [target])
        self._settle()

    def migrate_while_off(self, guest: str) -> None:
        target = self.other_nodes(self._turn_off(guest))[0]
        self._press(Button.MIGRATE, guest, target)
        self._start(guest, target)

    # -- One node

    def migrate_all(self, source: str) -> None:
        target = self.other_nodes(source)[0]
        self.presses += 1
        task = self.driver.migrate_all(source, target)
        expect(task.code == 0, f"the bulk migration failed: {task.out}{task.err}")
        self.judge.expect_no_failed_task()
        for guest in self.guests_on(source):
            self._expect_move(guest, [target])
        self._settle()

    def _await_node(self, node: str) -> None:
        def is_back() -> bool:
            other = self.other_nodes(node)[0]
            vms = ask(self.driver, other, "vm", "list")["vms"]
            is_heard = verdicts(self.driver, other)[node] == "alive"
            return is_heard and all(node in (*vm["fits"], vm["owner"]) for vm in vms)

        eventually(is_back, f"{node} can take guests again", self.judge.bound, pause=1)

    def reboot_node(self, node: str) -> None:
        for guest in self.guests_on(node):
            self._expect_move(guest, self.other_nodes(node))
        self.driver.reboot(node)
        self._await_node(node)
        self._settle()

    def cut_power(self, node: str) -> None:
        for guest in self.guests_on(node):
            self._expect(guest, self.other_nodes(node), Boot.NEXT)
        self.judge.asked_node = self.other_nodes(node)[0]
        self.driver.cut_power(node)
        self.judge.settle()
        self.driver.power_on(node)
        self._await_node(node)
        self._settle()
