"""A node that is lost and runs on: its BMC takes its power, and sees it off."""

from __future__ import annotations

from pathlib import Path

from bmc import Bmc
from check import await_all, await_verdict, events
from demo_stage import ALL, Stage
from fencing import SECRETS, is_on, make_owner, start_fenced
from laboratory import Lab
from watchdog import inside

OTHERS = ["n1", "n2", "n4"]


def switched_off_by_its_bmc(lab: Lab, stage: Stage) -> tuple[str, str]:
    stage.tell(
        """n3 has a BMC: a small computer with power of its own, which can take the machine's. The
        cluster is told how to ask it, and any node can try at any time whether that would work."""
    )
    record = lab.record()
    host = record.nodes["n4"].init
    assert host
    with Bmc(
        address=record.plan.address("n4", record.plan.path_list()[1]),
        port=9603,
        on_off=lambda: is_on(lab, "n3") and lab.kill("n3"),
        off_takes=1.0,
        enter=("nsenter", f"--net=/proc/{host.pid}/ns/net", "--"),
    ) as bmc:
        for node in OTHERS:
            start_fenced(lab, node)
        shown = lab.must("n1", "inquest", "config", "show").out
        Path(inside(lab, "n1", "/etc/inquest/wanted.toml")).write_text(with_bmc(shown, bmc))
        lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
        make_owner(lab, "n3")
        stage.command("n1", "inquest", "fence", "test", "n3")
        stage.tell("Now both cables of n3 fail, and it runs on, with a guarded VM:")
        for path in ("lan-a", "lan-b"):
            lab.cut("n3", path)
        await_verdict(lab, OTHERS, "n3", "fenced")
        stage.events("condemned n3|bmc-n3|n3: fenced", 4)
        power = "has no power" if not is_on(lab, "n3") else "runs on"
        bmc.power = True
    lab.heal_all()
    lab.start("n3")
    await_all(lab, "alive", [*ALL, "n4"])
    said = [event["reason"] for event in events(lab, "n1") if event["event"] == "agreed"]
    by = next(text for text in reversed(said) if text.startswith("bmc-n3 has switched n3 off"))
    return f"{by.partition(',')[0]}; n3 {power}", ""


def with_bmc(shown: str, bmc: Bmc) -> str:
    """What is agreed on, and beside it this device, which is all that n3 is switched off by.
    `inquest setup` adds the level `self`; this step shows the BMC alone."""
    head, *nodes = shown.split("\n[[node]]\n")
    options = ", ".join(f'{key} = "{value}"' for key, value in bmc.options().items())
    head += (
        f'\n[[fence.device]]\nname = "bmc-n3"\nagent = "fence_ipmilan"\nsecrets = "{SECRETS}"\n'
        f"options = {{{options}}}\n"
    )
    named = [node.rstrip() + ('\n  [node.fence]\n  levels = ["bmc-n3"]' if '"n3"' in node else "")
             for node in nodes]
    return "\n[[node]]\n".join([head, *named]) + "\n"
