"""fence_ceph and inquest-ceph against a stand-in for librados and librbd. It needs no lab."""

from __future__ import annotations

import errno
import importlib.machinery
import json
import sys
import tempfile
import threading
import time
import types
import unittest
from datetime import datetime, timezone
from pathlib import Path
from typing import Any
from unittest import mock

AGENTS = Path(__file__).resolve().parents[3] / "fence/ceph"
OWN, OTHER = "192.0.2.2", "198.51.100.2"
FAR = "2040-01-01T00:00:00.000000+0000"
LOST = "192.0.2.3"
FIRST_MAP = 10  # the monitors have trimmed older maps; each map dates from its epoch in seconds


def load(script: str) -> Any:
    module = types.ModuleType(script)
    importlib.machinery.SourceFileLoader(script, str(AGENTS / script)).exec_module(module)
    return module


def pool(number: int, name: str) -> dict[str, Any]:
    return {
        "pool": number, "pool_name": name, "flags_names": "hashpspool", "size": 3, "min_size": 2,
        "application_metadata": {"rbd": {}},
    }


def at(address: str) -> dict[str, Any]:
    return {"public_addrs": {"addrvec": [{"addr": f"{address}:3300"}]}}


def mon_status(**changes: object) -> bytes:
    """With the keys of Monitor::get_mon_status. The lost node has the monitor of rank 2."""
    monitors = [{"rank": rank, **at(f"192.0.2.{rank + 1}")} for rank in range(3)]
    return json.dumps({
        "name": "a", "rank": 0, "state": "leader", "election_epoch": 4, "quorum": [0, 1, 2],
        "quorum_age": 100, "monmap": {"mons": monitors}, **changes,
    }).encode()


class Monitors:
    """The map has the keys of OSDMap::dump. A range is an address of the type `cidr` whose nonce
    is the length of the prefix."""

    def __init__(self) -> None:
        self.osd_map: dict[str, Any] = {
            "modified": "2030-01-01T00:00:00.000000+0000", "flags": "sortbitwise", "osds": [],
            "pools": [pool(1, "vms"), pool(2, "data")], "blocklist": {}, "range_blocklist": {},
        }
        self.notes: dict[str, str] = {}
        self.marks: list[tuple[list[str], bool]] = []
        self.fs_map: dict[str, Any] = {"standbys": [], "filesystems": []}
        self.failed: set[str] = set()
        self.may_block = self.keeps_notes = True
        self.blocklist_commands = 0  # Monitor::handle_command logs each, whatever its result

    def mon_command(self, request: str, _given: bytes) -> tuple[int, bytes, str]:
        command = json.loads(request)
        if command["prefix"] == "osd blocklist":
            self.blocklist_commands += 1
            assert command["addr"].startswith("none/"), "these tests block nothing"
            return -errno.EINVAL if self.may_block else -errno.EACCES, b"", "refused"
        if command["prefix"].startswith("config-key") and not self.keeps_notes:
            return -errno.EACCES, b"", "access denied"
        if command["prefix"] == "config-key set":
            self.notes[command["key"]] = command["val"]
            return 0, b"", ""
        if command["prefix"] == "osd down":
            self.marks.append((command["ids"], command["definitely_dead"]))
            return 0, b"", ""
        if command["prefix"] == "mds fail":
            self.failed.add(command["role_or_gid"])
            return 0, b"", ""
        if "epoch" in command:
            if command["epoch"] < FIRST_MAP:
                return -errno.ENOENT, b"", "there is no map"
            instant = datetime.fromtimestamp(command["epoch"], timezone.utc)
            return 0, json.dumps({"modified": instant.isoformat()}).encode(), ""
        answers = {
            "report": {"osdmap_first_committed": FIRST_MAP}, "config get": "1.000000",
            "fs dump": self.fs_map,
            "osd dump": self.osd_map, "config-key dump": self.notes, "mon dump": {"mons": []},
            "health": {"status": "HEALTH_OK", "checks": {}}, "quorum_status": {"quorum_names": []},
        }
        return 0, json.dumps(answers[command["prefix"]]).encode(), ""


class CephAgents(unittest.TestCase):
    def setUp(self) -> None:
        self.monitors = Monitors()
        rados, rbd = mock.MagicMock(Error=OSError), mock.MagicMock(Error=OSError)
        rados.Rados().mon_command = self.monitors.mon_command
        rados.Rados().get_addrs.return_value = f"{OWN}:0/1234"
        self.image = rbd.Image().__enter__()
        self.image.watchers_list.return_value = []
        self.enterContext(mock.patch.dict(sys.modules, rados=rados, rbd=rbd))
        self.enterContext(mock.patch.object(sys, "path", [str(AGENTS), *sys.path]))
        self.enterContext(mock.patch("threading.Timer"))
        self.enterContext(mock.patch("ceph_client.is_local", {OWN, OTHER}.__contains__))
        self.agent, self.asker = load("fence_ceph"), load("inquest-ceph")

    def act(self, action: str) -> int:
        options = {"action": action, "nodename": "n2", "plug": f"{OWN},{OTHER}"}
        return int(self.agent.act(options)[0])

    def ask(self, what: str, **question: object) -> Any:
        answer: dict[str, Any] = {}
        self.asker.QUESTIONS[what](self.asker.Client({}), question, answer)
        return answer

    def calls_election(self, *statuses: bytes) -> bool:
        recovery = sys.modules["ceph_recovery"]
        with (
            mock.patch.object(recovery, "ask_monitor", side_effect=statuses),
            mock.patch.object(recovery, "begin_election", return_value="new election") as begin,
            mock.patch("time.sleep"),
        ):
            recovery.call_election("socket", {LOST})
        return bool(begin.called)

    def test_only_an_unanswered_login_makes_a_read_silent(self):
        reads, connect = sys.modules["ceph_reads"], sys.modules["rados"].Rados().connect
        self.enterContext(mock.patch.object(reads.Login, "begin_connecting"))
        clock = self.enterContext(mock.patch("time.monotonic", return_value=100))
        login = reads.Login({})
        self.image.size.return_value = 1

        def state_after(number: int) -> str:
            connect.side_effect = OSError(number, "") if number else None
            login.connect()
            return str(login.read("vms/web")["state"])

        self.assertEqual(state_after(errno.ETIMEDOUT), "unknown")
        clock.return_value += 2
        self.assertEqual(state_after(errno.ETIMEDOUT), "silent")
        self.assertEqual(state_after(errno.EACCES), "unknown")
        self.assertEqual(state_after(0), "ready")

    def test_the_reader_ends_only_when_the_key_of_its_client_is_refused(self):
        reads, connect = sys.modules["ceph_reads"], sys.modules["rados"].Rados().connect
        leave = self.enterContext(mock.patch.object(reads, "leave"))
        login = reads.Login({})
        # librados answers ENOTSUP or ENOENT for a missing keyring, as while pmxcfs restarts.
        for number in (errno.EACCES, 0, errno.ETIMEDOUT, errno.ENOTSUP, errno.ENOENT, errno.EACCES):
            leave.assert_not_called()
            connect.side_effect = OSError(number, "") if number else None
            login.connect()
        leave.assert_called_once()

    def test_the_reader_ends_only_when_its_keyring_has_changed(self):
        reads = sys.modules["ceph_reads"]
        contents = [OSError(), b"old", OSError(), b"old", b"new"]
        with (
            mock.patch.object(reads, "leave", side_effect=SystemExit),
            mock.patch.object(Path, "read_bytes", side_effect=contents) as read,
            mock.patch("time.sleep"),
            self.assertRaises(SystemExit),
        ):
            reads.end_with_key("keyring")
        self.assertEqual(read.call_count, len(contents))

    def test_a_new_key_has_the_new_cipher_if_the_monitors_and_this_host_have_it(self):
        old, new = {"name": "aes", "value": 1}, {"name": "aes256k", "value": 2}
        client = mock.Mock()
        for allowed, option, wanted in (
            ([old, new], "false", "aes256k"), ([old, new], None, None), ([old], "false", None),
            (None, "false", None),
        ):
            client.command.return_value = {"auth_allowed_ciphers": allowed} if allowed else {}
            client.rados.conf_get.return_value = option
            self.assertEqual(self.asker.new_key_type(client).get("key_type"), wanted)

    def test_the_first_remaining_monitor_calls_the_election(self):
        self.assertTrue(self.calls_election(mon_status()))
        second = mon_status(rank=1, state="peon")
        self.assertTrue(self.calls_election(second, second))
        self.assertFalse(self.calls_election(second, mon_status(rank=1, election_epoch=5)))

    def test_only_its_winner_restarts_an_election(self):
        self.assertTrue(self.calls_election(mon_status(state="electing", quorum=[])))
        self.assertFalse(self.calls_election(mon_status(state="electing", quorum=[], rank=1)))

    def test_no_election_is_restarted_without_a_majority(self):
        pair = {"mons": [{"rank": 0, **at(OWN)}, {"rank": 1, **at(LOST)}]}
        self.assertFalse(self.calls_election(mon_status(state="electing", quorum=[], monmap=pair)))

    def test_only_a_client_of_this_host_that_still_watches_is_evicted(self):
        here, there, successor = f"{OWN}:0/5", f"{LOST}:0/6", f"{OWN}:0/7"
        ids = {here: 1, there: 1, successor: 2}
        self.image.watchers_list = lambda: [{"addr": a, "id": n} for a, n in ids.copy().items()]
        clients = [{"image": "vms/web", "watch": {"address": one, "id": 1}} for one in ids]
        with mock.patch.object(self.asker.Client, "command") as command:
            command.side_effect = lambda _prefix, **arguments: ids.pop(arguments["addr"])
            self.assertEqual(self.ask("evict", clients=clients)["evict"], [here])
        self.assertEqual([*ids], [there, successor])

    def test_the_reader_confirms_only_a_watch_of_this_host(self):
        login = sys.modules["ceph_reads"].Login({})
        login.connect()
        for hosts in (list[str](), [LOST], [LOST, OWN]):
            self.image.watchers_list.return_value = [{"addr": f"{one}:0/5"} for one in hosts]
            self.assertEqual(login.is_watched("vms/web"), OWN in hosts)

    def test_no_election_that_could_not_help(self):
        self.assertFalse(self.calls_election(mon_status(state="probing", quorum=[])))
        self.assertFalse(self.calls_election(mon_status(quorum=[0, 1])))
        self.assertFalse(self.calls_election(mon_status(quorum=[0, 2])))
        self.assertFalse(self.calls_election(mon_status(quorum_age=1)))

    def test_only_old_osds_of_that_node_are_marked_dead(self):
        up_from = {0: 50, 1: FIRST_MAP - 1, 2: 100, 3: 50, 4: 0}
        self.monitors.osd_map["osds"] = [
            *({"osd": osd, "up_from": epoch, **at(LOST)} for osd, epoch in up_from.items()),
            {"osd": 5, "up_from": 50, **at(OWN)},
        ]
        self.monitors.osd_map["osd_xinfo"] = [
            {"osd": 0, "dead_epoch": 40}, {"osd": 3, "dead_epoch": 60},
        ]
        options = {"action": "mark-dead", "plug": LOST, "started_before": "100"}
        self.agent.act(options)
        self.agent.act(options | {"started_before": "5"})
        for wrong, words in (({"plug": OWN}, "this host"), ({"started_before": ""}, "1970")):
            with self.assertRaisesRegex(self.agent.Refused, words):
                self.agent.act(options | wrong)
        self.assertEqual(self.monitors.marks, [(["0", "1"], True)])

    def test_a_file_system_that_has_changed_since_keeps_its_server(self):
        def file_system(gid: int, host: str, seconds: int) -> object:
            modified = datetime.fromtimestamp(seconds, timezone.utc).isoformat()
            server = {"gid": gid, "addr": f"{host}:6801/17"}
            return {"mdsmap": {"modified": modified, "info": {f"gid_{gid}": server}}}

        self.monitors.osd_map["osd_xinfo"] = []
        self.monitors.fs_map = {
            "standbys": [{"gid": 1, "addr": f"{LOST}:6803/18"}],
            "filesystems": [
                file_system(2, LOST, 99), file_system(3, LOST, 100), file_system(4, OWN, 99),
            ],
        }
        self.agent.act({"action": "mark-dead", "plug": LOST, "started_before": "100"})
        self.assertEqual(self.monitors.failed, {"1", "2"})

    def test_the_cut_does_not_wait_for_metadata_servers(self):
        cut, answered = sys.modules["ceph_cut"], threading.Event()
        self.addCleanup(answered.set)
        self.enterContext(mock.patch.object(cut, "is_local", return_value=False))
        self.enterContext(
            mock.patch.object(cut, "fail_metadata_servers", lambda *_: answered.wait(20))
        )
        blocklist = self.monitors.osd_map["blocklist"]
        self.enterContext(
            mock.patch.object(cut.Cut, "block", lambda *_: blocklist.update({f"{LOST}:0/0": FAR}))
        )
        began = time.monotonic()
        self.assertEqual(self.agent.act({"action": "off", "plug": LOST})[0], 0)
        self.assertLess(time.monotonic() - began, 10)

    def test_a_blocklisted_kernel_client_bars_only_its_own_user(self):
        device = Path(self.enterContext(tempfile.TemporaryDirectory())) / "0"
        device.mkdir()
        (device / "client_addr").write_text(f"{OWN}:0/17\n")
        self.enterContext(mock.patch.object(self.asker, "Path", return_value=device.parent))
        self.monitors.osd_map["blocklist"] = {f"{OWN}:0/17": FAR}
        for user, found in (("admin", f"{OWN}:0/17"), ("admin2", "")):
            options = f"name={user},key=client.{user}"
            (device / "config_info").write_text(f"{LOST}:6789 {options} vms web -\n")
            self.assertEqual(self.ask("images", images=[])["blocked_kernel"], found)

    def test_routine_questions_send_no_blocklist_command(self):
        self.assertEqual(self.act("status"), 0)
        self.assertEqual(self.ask("images", images=["vms/web"])["images"]["vms/web"]["state"],
                         "ready")
        self.assertEqual(self.monitors.blocklist_commands, 0)

    def test_missing_caps_are_still_found(self):
        self.assertTrue(self.ask("cluster")["cluster"]["may_block"])
        self.monitors.may_block = False
        for action in ("monitor", "off", "on"):
            with self.assertRaisesRegex(self.agent.Refused, "may not change the blocklist"):
                self.act(action)
        self.assertFalse(self.ask("cluster")["cluster"]["may_block"])
        self.assertFalse(self.ask("images", images=[], tests_caps=True)["may_break_locks"])

    def test_the_probe_fails_for_a_user_that_may_only_read(self):
        self.monitors.keeps_notes = False
        self.assertEqual(self.act("status"), 0)
        self.monitors.may_block = False
        with self.assertRaisesRegex(self.agent.Refused, "may not change the blocklist"):
            self.act("status")

    def test_a_full_data_pool_makes_the_image_full(self):
        self.monitors.osd_map["pools"][1]["flags_names"] = "hashpspool,full,full_quota"
        self.image.data_pool_id.return_value = 2
        found = self.ask("images", images=["vms/web"])["images"]["vms/web"]
        self.assertEqual((found["state"], found["full_pool"]), ("full", "data"))
        self.image.data_pool_id.return_value = 1
        self.assertEqual(self.ask("images", images=["vms/web"])["images"]["vms/web"]["state"],
                         "ready")

    def test_a_range_keeps_a_node_blocked_and_is_no_cut(self):
        self.monitors.osd_map["range_blocklist"] = {
            "cidr:[2001:db8::]:0/32": FAR, "cidr:192.0.2.9:0/24": FAR,
        }
        with self.assertRaisesRegex(self.agent.Refused, f"{OWN} is blocked by the range"):
            self.act("on")
        self.assertEqual(self.ask("cluster")["cluster"]["ranges"], {OWN: "192.0.2.9/24"})
        self.monitors.osd_map["range_blocklist"] = {"cidr:128.0.0.0:0/1": FAR}
        self.assertEqual(self.act("status"), 0)

    def test_a_range_of_addresses_that_do_not_reach_ceph_is_ignored(self):
        self.monitors.osd_map["range_blocklist"] = {"cidr:198.51.100.0:0/24": FAR}
        self.assertEqual(self.act("on"), 0)
        del self.monitors.osd_map["range_blocklist"]  # early releases of Ceph 16 have none
        self.assertEqual(self.act("on"), 0)

    def test_a_pool_spares_a_host_only_while_it_has_all_copies(self):
        hosts: list[Any] = [{"name": f"n{one}", **at(f"192.0.2.{one}")} for one in range(1, 5)]
        osds = [{"osd": number, "up": 1, "in": 1, **one} for number, one in enumerate(hosts)]
        groups = {"state_name": "active+clean"}
        manager = {**pool(3, ".mgr"), "size": 1, "application_metadata": {"mgr": {}}}
        answers: dict[str, Any] = {
            "quorum_status": {"quorum_names": ["n1", "n2"], "monmap": {"mons": hosts[:3]}},
            "mon metadata": [{"name": "n1", "hostname": "first"}],
            "osd dump": {"osds": osds, "pools": [pool(1, "vms"), manager]},
            "osd tree": {"nodes": [
                {"type": "host", "name": one["name"], "children": [one["osd"]]} for one in osds
            ]},
            "status": {"pgmap": {"pgs_by_state": [groups]}},
        }
        self.enterContext(mock.patch.object(self.asker.Client, "command", answers.get))

        def spare() -> list[int]:
            return [len(one["voters"]) - one["needed"] for one in self.ask("quorums")["quorums"]]

        first = self.ask("quorums")["quorums"][0]["voters"][0]
        self.assertEqual(first["names"], ["192.0.2.1", "first"])
        self.assertEqual(spare(), [0, 1])
        answers["osd dump"]["pools"].append({**pool(4, "scratch"), "size": 2})
        for stored, hosts_to_spare in ((2**30, [0, 1]), (19, [1])):
            answers["df"] = {"pools": [{"id": 4, "stats": {"stored": stored}}]}
            self.assertEqual(spare(), [0, *hosts_to_spare])
            self.assertEqual(self.ask("quorums")["quorums"][-1]["storages"], ["rbd:vms"])
        files: object = {**pool(5, "files"), "application_metadata": {"cephfs": {}}}
        answers["osd dump"]["pools"].append(files)
        answers["osd dump"]["fsid"] = "01000000-0200-0000-0400-000008000000"
        mounts = {f"cephfs:{one}" for one in (0x1_0000000F, 0xFFFFFFFF_0000000F, 0xA_00000005)}
        for quorum in self.ask("quorums")["quorums"]:
            self.assertLess(mounts, set(quorum["storages"]))
        osds[3]["up"] = 0
        self.assertEqual(spare(), [0, 0])
        osds[3]["in"], groups["state_name"] = 0, "active+undersized+degraded"
        self.assertEqual(spare(), [0, 0])
        groups["state_name"] = "active+clean"
        self.assertEqual(spare(), [0, 1])
        for stuck in ("down", "incomplete", "activating", "active+recovery_unfound+degraded"):
            groups["state_name"] = stuck
            self.assertEqual(spare()[:2], [0, 1])
            self.assertLessEqual(spare()[2], 0)
            self.assertEqual(self.ask("quorums")["quorums"][2]["storages"], [])
        groups["state_name"] = "unknown"
        self.assertEqual(spare(), [0, 1])
        osds[2].update({"up": 0, "in": 0})
        self.assertEqual(spare(), [0, 0])
        osds[2].update({"up": 1, "in": 1})
        osds[3]["in"] = 1
        answers["osd tree"]["nodes"][2:] = [{"type": "host", "name": "n3", "children": [2, 3]}]
        found = self.ask("quorums")["quorums"][1]
        self.assertEqual([one["votes"] for one in found["voters"]], [1, 1, 0])
        self.assertEqual(found["needed"], 2)
