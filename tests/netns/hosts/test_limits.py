"""Input at and beyond the values of docs/reference/limits.md, with capped memory and time."""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path as FilePath

from check import expect, needs
from guard_line import Domain, Guard
from laboratory import Lab, Output
from limits_table import documented_limits
from watchdog import inside

CAPS = ("prlimit", f"--as={512 << 20}", "--cpu=10")
HUGE_BYTES = 1 << 40
INPUT = "/tmp/limits/cluster.toml"
LIMITS = documented_limits()
COROSYNC = FilePath(__file__).resolve().parents[2] / "unit/cli/import/pacemaker/corosync.conf"

CHECK = "inquest config check /tmp/limits"
APPLY = f"inquest vm apply --check {INPUT}"
IMPORT = f"inquest import pacemaker --corosync /tmp/corosync.conf --cib {INPUT}"


@dataclass(frozen=True)
class Case:
    """`text` makes the input of a size. `refusal` is part of the error, with {} for the limit."""

    row: str
    command: str
    text: Callable[[int], str]
    refusal: str


def numbered(form: str, count: int, between: str = "") -> str:
    return between.join(form.format(number) for number in range(1, count + 1))


def padded(text: str) -> Callable[[int], str]:
    return lambda size: text.ljust(size)


def cluster(nodes: int = 3, paths: int = 2, name: str = "lab") -> str:
    text = f'cluster = "{name}"\n'
    text += numbered('[[path]]\nname = "p{0}"\nkind = "udp"\nfate = "f{0}"\n', paths)
    for node in range(1, nodes + 1):
        text += f'[[node]]\nname = "n{node}"\nid = {node}\n'
        text += numbered(f'address.p{{0}} = "2001:db8:f:{{0}}::{node}"\n', paths)
    return text


def device(settings: str = "", name: str = "d") -> str:
    return f'[[fence.device]]\nname = "{name}"\nagent = "fence_x"\nrun_by = ["n2"]\n{settings}\n'


def devices(count: int, levels: str = '"d1"') -> str:
    one = device('options.ip = "bmc{0}"', "d{0}")
    return f"{cluster()}fence.levels = [{levels}]\n{numbered(one, count)}"


def covering(count: int) -> str:
    pools = numbered('"rbd:p{}"', count, ",")
    return cluster() + device(f'proves = "storage"\ncovers = [{pools}]')


def probing(count: int) -> str:
    return "[vm.web]\nprobe = [" + numbered('"2001:db8::{}"', count, ",") + "]"


def cib(resources: str = "") -> str:
    return f"<cib><configuration><resources>{resources}</resources></configuration></cib>"


def resource(settings: int) -> str:
    pairs = numbered('<nvpair name="k{}" value="v"/>', settings)
    head = '<primitive id="r{0}" class="ocf" provider="heartbeat" type="Dummy">'
    return f"{head}<meta_attributes>{pairs}</meta_attributes></primitive>"


COUNTS = (
    Case("nodes", CHECK, cluster, "than {}"),
    Case("paths", CHECK, lambda n: cluster(paths=n), "than {}"),
    Case("name of a cluster, node, path or fate", CHECK, lambda n: cluster(name="a" * n), "{}"),
    Case("fence devices", CHECK, devices, "than {}"),
    Case("levels of a node", CHECK, lambda n: devices(n, numbered('"d{}"', n, ",")), "{} levels"),
    Case("parts of a level", CHECK, lambda n: devices(n, f'"{numbered("d{}", n, "+")}"'), "to {}"),
    Case("name of a device", CHECK, lambda n: cluster() + device(name="d" * n), "{}"),
    Case(
        "options of a device",
        CHECK,
        lambda n: cluster() + device(numbered("options.o{} = 1\n", n)),
        "{} options",
    ),
    Case("an option or a plug", CHECK, lambda n: cluster() + device(f"plugs.n3='{'x' * n}'"), "{}"),
    Case("storages in `covers`", CHECK, covering, "up to {}"),
    Case("addresses in `--probe`", APPLY, probing, "{}"),
    Case(
        "restarts in `--max-restarts`",
        APPLY,
        '[vm.web]\nmax_restarts = "{}/1h"'.format,
        "count of at most {}",
    ),
    Case("resources in a CIB", IMPORT, lambda n: cib(numbered(resource(0), n)), "{} resources"),
    Case("settings of a resource", IMPORT, lambda n: cib(resource(n).format(1)), "{} settings"),
)

#: At the limit these inputs fail for another reason, such as a VM that does not exist.
OTHERWISE_WRONG = (
    Case("parts of a dotted TOML key", CHECK, lambda n: numbered("a", n, ".") + "=1", "{} "),
    Case("unknown keys in a TOML table", CHECK, lambda n: numbered("k{}=1\n", n), "last unknown"),
    Case("guarded VMs", APPLY, lambda n: numbered("[vm.v{}]\n", n) + "x = 1", "at most {}"),
    Case("name of a VM, in UTF-8", APPLY, lambda n: f'[vm.{"v" * n}]', "{} bytes"),
    Case("nesting of a CIB", IMPORT, lambda n: cib("<a>" * (n - 1) + "</a>" * (n - 1)), "than {}"),
)


class Trial:
    def __init__(self, lab: Lab, node: str) -> None:
        self.lab, self.node = lab, node
        self.file = FilePath(inside(lab, node, INPUT))
        self.file.parent.mkdir(exist_ok=True)

    def run(self, command: str) -> Output:
        return self.lab.run(self.node, *CAPS, "sh", "-c", command, timeout=180)

    def expect_refusal(self, command: str, words: str) -> None:
        done = self.run(command)
        said = done.out + done.err
        is_clear = words in said and "bad_alloc" not in said
        expect(done.code in (1, 2) and is_clear, f"{command}: {words!r}: {done.code} {said[:400]}")

    def at_and_beyond(self, case: Case, codes: tuple[int, ...] = (0, 3)) -> None:
        limit = LIMITS[case.row]
        refusal = case.refusal.format(limit)
        self.file.write_text(case.text(limit))
        done = self.run(case.command)
        said = done.out + done.err
        is_read = done.code in codes and (done.code in (0, 3) or refusal not in said)
        expect(is_read, f"{case.row}: {limit} is within the limit: {done.code} {said[:400]}")
        self.file.write_text(case.text(limit + 1))
        self.expect_refusal(case.command, refusal)

    def huge(self, command: str, words: str) -> None:
        os.truncate(self.file, HUGE_BYTES)
        self.expect_refusal(command, words)


def try_counts(member: Trial) -> None:
    for case in COUNTS + OTHERWISE_WRONG:
        member.at_and_beyond(case, (0, 1, 3) if case in OTHERWISE_WRONG else (0, 3))
        member.file.write_text(case.text(LIMITS[case.row] + 1000))
        member.expect_refusal(case.command, "")


def try_sizes(member: Trial, bare: Trial) -> None:
    shown = member.run("inquest config show").out
    for case in (
        Case("`cluster.toml` or `node.toml`", CHECK, padded(cluster()), "1 MiB"),
        Case("the file of `config push`", f"inquest config push {INPUT}", padded(shown), "16 MiB"),
        Case("the file of `vm apply`", APPLY, padded("[vm.web]\n"), "4 MiB"),
        Case("a CIB", IMPORT, padded(cib()), "32 MiB"),
    ):
        member.at_and_beyond(case)
        member.huge(case.command, case.refusal)
    member.huge(f"inquest-sim run {INPUT}", "4 MiB")
    member.expect_refusal("inquest config push /dev/zero", "16 MiB")
    member.expect_refusal("inquest config push /tmp", "cannot be read")
    member.expect_refusal("inquest vm apply - </dev/zero", "4 MiB")
    setup = f"inquest setup --answers {INPUT}"
    bare.at_and_beyond(Case("the file of `setup --answers`", setup, padded("="), "256 KiB"), (1,))
    bare.huge(setup, "256 KiB")
    bare.huge(f"inquest join {INPUT}", "not a token")
    bare.huge(f"inquest ledger restore {INPUT}", "backup")
    bare.expect_refusal("inquest join - </dev/zero", "not a token")
    typed = "script -qec 'stty raw -echo; inquest setup --this-node' /dev/null </dev/zero"
    bare.expect_refusal(typed, "1 MiB")


def try_secrets(member: Trial) -> None:
    """The device's agent does not exist, so the check fails at the limit too."""
    member.file.write_text(cluster() + device('secrets = "d"').replace("n2", "n1"))
    member.run("cp -a /tmp/limits /tmp/fenced && mkdir -m 700 /tmp/fenced/fence")
    check = f"install -m 600 {INPUT} /tmp/fenced/fence/d && inquest config check /tmp/fenced"
    for case in (
        Case("a secrets file", check, padded("password=x\n#"), "{} bytes"),
        Case("secrets in that file", check, lambda n: numbered("s{}=x\n", n), "{} secrets"),
        Case("one secret", check, lambda n: "password=" + "x" * n, "{} bytes"),
    ):
        member.at_and_beyond(case, (1,))


def try_targets(member: Trial) -> None:
    add = "inquest notify add t{} --program /bin/true"
    limit = LIMITS["notification targets"]
    done = member.run(numbered(add, limit, " && "))
    expect(done.code == 0, f"{limit} targets are added: {done.err}")
    member.expect_refusal(add.format(0), str(limit))


@needs(nodes=2, ipv6=True, members="nobody")
def test_input_at_a_limit_is_read_and_more_is_refused(lab: Lab) -> None:
    lab.make_cluster(["n1"])
    member, bare = Trial(lab, "n1"), Trial(lab, "n2")
    lab.must("n1", "cp", "-a", "/etc/inquest/keys", "/tmp/limits")
    addresses = numbered("address add 2001:db8:f:{}::1/64 dev eth0 nodad\n", LIMITS["paths"])
    lab.must("n1", "ip", "-batch", "-", text=addresses)
    member.file.with_name("node.toml").write_text('node = "n1"\n')
    FilePath(inside(lab, "n1", "/tmp/corosync.conf")).write_text(COROSYNC.read_text())
    guard = Guard(inside(lab, "n1", "/run/inquest/guard.sock"))
    try:
        guard.domains["web"] = Domain("<domain><name>web</name></domain>")
        lab.must("n1", "inquest", "vm", "guard", "web")
        try_counts(member)
        probes = numbered("--probe 192.0.2.{} ", LIMITS["addresses in `--probe`"] + 1)
        member.expect_refusal(f"inquest vm guard web {probes}", "--probe takes at most")
        member.expect_refusal("inquest vm guard web --max-restarts 16/1h", "at most 15")
        try_sizes(member, bare)
        try_secrets(member)
        try_targets(member)
    finally:
        guard.die()
