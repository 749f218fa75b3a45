"""`inquest drill`: a proven switch, the ways in which it stops, and a wrong fence device."""

from __future__ import annotations

import guarding
import power
from check import eventually, expect, expect_one_error, needs
from drilling import results
from lab_steps.drill import drill_on_n1
from laboratory import Lab


# The drill stops for a node that stalls longer than path_limit.
@needs(nodes=3, timing={"path_limit": "2s", "condemn_after": "10s"})
def test_it_proves_a_switch_and_says_what_is_left_when_it_stops(lab: Lab) -> None:
    drill = drill_on_n1(lab, "switches")
    drill.answer("Turn off switch sw-a", lambda: lab.cut_switch("sw-a"))
    drill.answer("Turn switch sw-a on", lab.heal_all)
    drill.answer("Turn off switch sw-b", lambda: lab.cut_switch("sw-b"))
    drill.question("Turn switch sw-b on")
    drill.interrupt()
    report = drill.end(1)
    expect(results(report) == ["proven", "untested"], f"only sw-a is proven: {report}")
    expect(report["tests"][0]["detection_ms"] > 0, f"with its time: {report}")
    for text in (drill.screen(), drill.report()):
        expect("Still off: switch sw-b" in text, f"it says what is off: {text}")
    lab.heal_all()

    drill = drill_on_n1(lab, "cables")
    drill.question("Pull the cable between n1 and sw-a")
    lab.cut("n1", "lan-b")
    report = drill.end(1)
    expect("lan-b" in report["stopped"], f"the loss of the other path stops it: {report}")
    expect("Do not pull" in drill.screen(), f"it withdraws the request: {drill.screen()}")
    lab.heal_all()

    ended = lab.run("n1", "inquest", "drill", "/tmp/report")
    written = lab.must("n1", "cat", "/tmp/report").out
    expect(ended.code == 1 and "its input ended" in written, f"no input ends it: {ended}")
    expect("the cable between n1 and sw-a. If it is out" in written, f"with the cable: {written}")
    expect_one_error(lab.run("n1", "inquest", "drill", "/tmp/report").err, "exists")


@needs(nodes=3, members="ledger", strip=True, slow=True)
def test_a_device_that_hits_another_node_is_not_proven(lab: Lab) -> None:
    record = lab.record()
    for node in record.plan.node_names():
        power.launch(record, node, "inquest-fenced", "/var/log/inquest-fenced.log")
    wanted = guarding.agreed_toml(lab.must("n1", "inquest", "config", "show").out)
    wanted = wanted.replace('n2 = "n2", n3 = "n3"', 'n2 = "n3", n3 = "n2"')
    lab.write("n1", "wanted.toml", wanted.replace('path_limit = "400ms"', 'path_limit = "2s"'))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
    eventually(lambda: lab.run("n1", *"inquest fence test n3".split()).code == 0, "strip is ready")

    drill = drill_on_n1(lab, "fence")
    drill.answer("proves the fencing of n2")
    drill.answer("proves the fencing of n3", typed="n3")
    report = drill.end(1)
    expect(results(report) == ["partial", "failed"], f"nothing is proven: {drill.screen()}")
    words = "n3 still sends heartbeats and n2 fell silent"
    expect(words in drill.report(), f"the report names both nodes: {drill.screen()}")
