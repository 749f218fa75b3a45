"""`inquest invite` beside another administrator's command."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import IO

from agreed import member_of, refused
from check import await_all, await_verdict, eventually, expect, needs
from laboratory import Lab


def invite(lab: Lab, node: str) -> str:
    return lab.must("n1", "inquest", "invite", node, *lab.record().plan.placed(node)).out


def invite_while_a_key_waits(lab: Lab) -> str:
    """The token of n4. The key is that of a removal, and waits for n3, which is off."""
    invite(lab, "n4")
    lab.kill("n3")
    await_verdict(lab, ["n1", "n2"], "n3", "lost")

    def removal_waits_for_its_key() -> bool:
        late = lab.run("n1", "inquest", "remove", "n4", "--timeout", "2s")
        return late.code == 3 and "n4 is removed, but" in late.err

    eventually(removal_waits_for_its_key, "n4 is removed, and the new key waits for n3")
    return invite(lab, "n4")


@contextmanager
def waiting_rekey(lab: Lab) -> Iterator[IO[str]]:
    """What a `rekey` says after it has begun to wait for n3. It must succeed in the end."""
    argv, env = lab.command("n1", ["inquest", "rekey", "--timeout", "90s"])
    with subprocess.Popen(argv, env=env, stderr=subprocess.PIPE, text=True) as rekey:
        assert rekey.stderr is not None
        expect(any("reach n3" in line for line in rekey.stderr), "it waits for n3")
        yield rekey.stderr
    expect(rekey.returncode == 0, f"rekey exits with {rekey.returncode}")


@needs(nodes=4, members="nobody")
def test_a_rekey_voids_a_token_from_the_time_of_a_waiting_key(lab: Lab) -> None:
    """A key that waits may be known to a removed node, and so may an invitation."""
    lab.make_cluster(["n1", "n2", "n3"])
    token = invite_while_a_key_waits(lab)
    with waiting_rekey(lab) as output:
        impatient = lab.run("n2", "inquest", "rekey", "--timeout", "5s")
        lab.start("n3")
        said = output.read()
    refused(lab.run("n4", "inquest", "join", "-", text=token, timeout=180), "changed its keys")
    expect("n4 was given is no longer valid" in said, said)
    expect(impatient.code == 3 and "`inquest rekey` again" in impatient.err, f"{impatient}")
    lab.must("n4", "inquest", "join", "-", text=invite(lab, "n4"))
    await_all(lab, "alive")


@needs(nodes=3, members="nobody")
def test_a_repeated_removal_calls_no_good_token_void(lab: Lab) -> None:
    lab.make_cluster(["n1"])
    invite(lab, "n3")
    lab.must("n1", "inquest", "remove", "n3")
    token = invite(lab, "n2")
    again = lab.must("n1", "inquest", "remove", "n3")
    expect("no longer valid" not in again.err, f"{again}")
    lab.must("n2", "inquest", "join", "-", text=token)


@needs(nodes=4, members="nobody")
def test_a_key_change_that_waits_tells_of_open_tokens(lab: Lab) -> None:
    lab.make_cluster(["n1", "n2", "n3"])
    token = invite_while_a_key_waits(lab)
    late = lab.run("n1", "inquest", "rekey", "--timeout", "3s")
    expect("`inquest remove n4` withdraws it" in late.err, f"it tells how to close it: {late}")
    expect("reach n3, which is not heard" in late.err, f"it does not wait for n4: {late}")

    with waiting_rekey(lab) as output:
        lab.run("n4", "inquest", "join", "-", "--timeout", "5s", text=token)
        eventually(lambda: member_of(lab, "n1", "n4")["standing"] == "joined", "n4 joins")
        lab.start("n3")
        said = output.read()
    expect("n4 has joined meanwhile" in said, said)


@needs(nodes=2, members="nobody")
def test_the_keys_come_over_the_ip_side_of_an_rdma_path(lab: Lab) -> None:
    """The lab has no such card, so no heartbeat passes, and the join goes no further."""
    founding = ("inquest", "init", "--cluster", "lab", "--node", "n1", "--timeout", "5s")
    lab.run("n1", *founding, "--address", "ib=rdma:192.0.2.1@ibsw")
    token = lab.must("n1", "inquest", "invite", "n2", "--address", "ib=192.0.2.2").out
    lab.must("n2", "inquest", "join", "-", "--no-start", text=token)
    lab.must("n2", "test", "-s", "/etc/inquest/keys/cluster.keys")


@needs(nodes=3, members="nobody")
def test_a_token_outlasts_a_time_without_quorum(lab: Lab) -> None:
    lab.make_cluster(["n1", "n2"])
    token = invite(lab, "n3")
    lab.kill("n2")
    early = lab.run("n3", "inquest", "join", "-", "--timeout", "5s", text=token)
    expect(early.code == 4 and "coordinator" in early.err, f"it names what is missing: {early}")
    expect(lab.run("n3", "test", "-e", "/etc/inquest/keys/cluster.keys").code != 0, "no key yet")
    lab.start("n2")
    lab.must("n3", "inquest", "join", "-", text=token)
