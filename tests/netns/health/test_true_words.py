"""What the commands say on a bad day is true, and what they print works."""

from __future__ import annotations

from check import eventually, expect, needs
from guests import start_guarded
from lab_steps.health import await_items, await_no_item, follow, health, items_of
from laboratory import Lab

ALL = ("n1", "n2", "n3")
READ_ONLY = "mount --bind /etc/inquest /etc/inquest; mount -o remount,bind,ro /etc/inquest"
FOLLOWERS = """
for i in $(seq 130); do timeout 100 inquest events --follow >/dev/null 2>>/tmp/refused & done
for i in $(seq 90); do test "$(wc -l </tmp/refused)" -ge 34 && break; sleep 1; done
inquest status >/dev/null; code=$?
kill $(jobs -p) 2>/dev/null; cat /tmp/refused; exit $code
"""
DASHED = """
sed 's/<name>vm2</<name>-old</' /etc/libvirt/vm2.xml >/tmp/vm.xml
virsh -q define /tmp/vm.xml; virsh -q start -- -old
"""


@needs(nodes=3, members="ledger", bound=420)
def test_a_failed_write_and_forgotten_followers(lab: Lab) -> None:
    await_no_item(lab, ALL)
    lab.must("n2", "sh", "-ec", READ_ONLY)
    lab.run("n1", "inquest", "rekey", "--timeout", "20s")
    await_items(lab, ALL, "step-failed n2/inquestd", saying="/etc/inquest/keys/cluster.keys")
    lab.must("n2", "mount", "-o", "remount,bind,rw", "/etc/inquest")
    await_no_item(lab, ALL)

    report = lab.must("n1", "inquest", "report").out
    expect("No fence device is configured for n1, n2 and n3." in report, report)

    crowded = lab.run("n1", "bash", "-c", FOLLOWERS, timeout=120)
    expect(crowded.code in (0, 3), f"status answers beside the followers: {crowded}")
    expect("96 programs follow them already" in crowded.out, f"the limit is named: {crowded}")


@needs(nodes=4, vms=2, members="ledger", bound=480)
def test_a_dashed_name_and_half_of_the_votes(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    lab.must("n2", "sh", "-ec", DASHED)

    def warns() -> bool:
        said = lab.must("n1", "inquest", "maintenance", "on", "n2").err
        return "1 unguarded guest keeps running on n2" in said

    eventually(warns, "`maintenance on` counts the unguarded guest, even without ssh", 60)
    said = lab.must("n2", "inquest", "maintenance", "on").err
    expect("move or stop -old before" in said, f"`maintenance on` names it: {said}")
    lab.must("n1", "inquest", "maintenance", "off", "n2")

    lab.must("n2", "inquest", "vm", "guard", "--nodes", "n2", "--", "-old")
    name = "vm-no-failover -old"
    eventually(lambda: name in items_of(health(lab, "n1")), "no other node may take it", 90)
    item = items_of(health(lab, "n1"))[name]
    follow(lab, item, "inquest health mute")
    follow(lab, item, "inquest vm guard")

    lab.kill("n3")
    lab.kill("n4")

    def impact() -> str:
        return str(items_of(health(lab, "n1")).get("no-quorum n1", {}).get("impact"))

    eventually(lambda: "The VMs of n1 keep running" in impact(), "no halt is announced", 60, impact)
