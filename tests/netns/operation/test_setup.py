"""`inquest setup` at a terminal and from files, `inquest bundle`, and completion."""

from __future__ import annotations

import textwrap
import tomllib
from typing import Any

import guarding
import power
from check import await_all, eventually, expect, expect_one_error, needs, status
from console import CTRL_C, tokens_on
from guests import start_guarded
from lab_steps.setup import EXAMPLES, PASSWORD, address, at_terminal, bmcs, login_at, scripted
from laboratory import Lab
from plan import DISK_INSIDE


def shrink_to_nothing(lab: Lab) -> None:
    lab.must("n2", "inquest", "leave")
    eventually(
        lambda: "no node switches itself off" in lab.run("n1", "inquest", "config", "check").out,
        "no node is left to run the BMC of n1",
    )
    lab.stop_daemon("n1")
    lab.start("n1")
    screen = at_terminal(lab, "n1", {})
    expect("n1 in the cluster prod" in screen and "END=0" in screen, "the last node works")
    lab.write("n1", "cluster.toml", "damaged")
    narrow = lab.run("n1", "script", "-qc", "stty cols 40; inquest setup >/dev/null", "/dev/null")
    expect("configuration is invalid" in " ".join(narrow.out.split()), f"{narrow}")
    expect(max(map(len, narrow.out.splitlines())) <= 40, f"the error is wrapped: {narrow}")
    said = lab.must("n1", "inquest", "reset-node", "--yes")
    expect("n2.token" in said.out and "/etc/inquest/fence still holds" in said.err, f"{said}")


@needs(nodes=2, members="nobody")
def test_mistakes_and_ctrl_c(lab):
    with bmcs(lab) as bmc:
        at_terminal(lab, "n1", {"Create": "create", "share one switch": CTRL_C})
        expect(not power.is_configured(lab.record(), "n1"), "nothing is written yet")
        login = login_at(bmc["n1"])
        screen = at_terminal(lab, "n1", {
            "Create": ["", "create"], **login, "Apply": ["1", "2", CTRL_C],
            "of the cluster": ["My Cluster", "prod"], "Paths": ["eth9", "x=192.0.2.99", "eth0"],
        })
        expect(screen.count("Not accepted") == 4 and "END=130" in screen, "four mistakes")
        expect(screen.count("ONE path only") == 1, "the plan says what one path costs")
        expect(not power.is_configured(lab.record(), "n1"), "a plan writes nothing")
        screen = at_terminal(lab, "n1", {
            "Create": "create", **login, "Password of the BMC": ["wrong", PASSWORD],
            "nodes to invite": "n2", "n2 on lan-a": [address(lab, "n1"), address(lab, "n2")],
        })
        expect("FAILED" in screen and "n2 has not joined" in screen, "it says what is missing")
        expect("nothing switches" not in screen, "an invited node needs no levels")
        (token,) = tokens_on(screen)
        kept = "/run/inquest/n2.token"
        expect(lab.must("n1", "cat", kept).out.strip() == token, "the token can be shown again")
        expect("for all BMCs? (yes/no)" in screen, "that question asks for no password")
        mailed = "inquest-join-\n" + textwrap.fill(token.removeprefix("inquest-join-"), 80)
        screen = at_terminal(lab, "n2", {
            "Create": "join", "Token": ["hello", mailed],
            "BMC address": [bmc["n1"], bmc["n2"]], "Password of the BMC": PASSWORD,
            "the other BMCs": ["wrong", PASSWORD],
        })
        expect("that is the address of bmc-n1" in screen, "a neighbour's BMC is refused")
        expect("nothing switches" not in screen, "no earlier check has left false advice")
        expect("testing its paths" in screen, "the paths are tested")
        await_all(lab, "alive")
        expect(len(status(lab, "n1")["peers"][0]["paths"]) == 2, "n2 is on both paths")
        expect(lab.must("n2", "ls", "/etc/inquest/fence").out == "bmc\n", "one password serves")
        expect("Missing: a third vote" in screen and "END=0" in screen, "two nodes are too few")
        expect(not status(lab, "n1")["armed"], "Enter does not arm a cluster with gaps")
        lab.must("n1", "inquest", "fence", "test", "n2")
        shrink_to_nothing(lab)


@needs(nodes=1, members="nobody")
def test_wrong_answers_change_nothing(lab):
    for text, words in {
        'cluster = "prod"\nwatchdgo = "none"\n': "answers:2: watchdgo",
        'cluster = "prod"\n\n[bmc]\naddress = "192.0.2.1:99999"\n': "answers:4: bmc.address",
        'cluster = "prod"\npaths = ["lan-z"]\n': "answers:2: paths",
        'cluster = "prod"\narm = "perhaps"\n': "answers:2: arm",
        f"bmc.password = {PASSWORD}\n": "answers:1:",
        'token = "inquest-join-2.AAAA"\n': "cut off",
        "": "action: is missing",
    }.items():
        said = scripted(lab, "n1", text)
        expect_one_error(said.err, words)
        expect(said.code == 1 and PASSWORD not in said.err, f"it fails, and quotes nothing: {said}")
    example = (EXAMPLES / "answers.toml").read_text()
    public = "umask 022; cat >/tmp/a; inquest setup --answers /tmp/a"
    expect_one_error(lab.run("n1", "sh", "-c", public, text=example).err, "chmod 600")
    expect_one_error(lab.run("n1", "inquest", "setup", text="create\n").err, "need a terminal")
    expect(not power.is_configured(lab.record(), "n1"), "the node is still bare")


@needs(nodes=2, disk=True, members="nobody")
def test_a_windows_file_and_the_cloud_init_example(lab):
    common = f"watchdog = 'none'\ndisk.san = '{DISK_INSIDE}'\n"
    first = (
        f"\ufeffcluster = 'lab'\npaths = ['lan-a', 'lan-b', 'san=slot-1']\n{common}"
        f"invite = ['n2']\naddress.n2.lan-a = '{address(lab, 'n2')}'\ntoken_folder = '/tmp'"
    )
    for _ in range(2):
        said = scripted(lab, "n1", first.replace("\n", "\r\n"))
        expect(said.code == 0 and not tokens_on(said.out), f"the token is in a file: {said.err}")
    token = lab.must("n1", "cat", "/tmp/n2.token").out.strip()
    example = (EXAMPLES / "cloud-init.yml").read_text().partition("content: |")[2]
    answers, *commands = example.replace("runcmd:", "").replace("TOKEN", token).split("\n  - ")
    script = "\n".join(["umask 077; cat >/run/inquest-answers.toml", *commands])
    lab.must("n2", "sh", "-ec", script, text=answers + common)
    await_all(lab, "alive")
    expect(len(status(lab, "n1")["peers"][0]["paths"]) == 3, "n2 is on all paths")


@needs(nodes=3, members="nobody")
def test_the_files_that_the_example_gives(lab: Lab) -> None:
    def read(*words: str) -> dict[str, Any]:
        return tomllib.loads(lab.must("n1", *words).out)

    with bmcs(lab) as bmc:
        example = (EXAMPLES / "answers.toml").read_text()
        example = example.replace("198.51.100.101", bmc["n1"]).replace("change-me", PASSWORD)
        said = scripted(lab, "n1", f"token_folder = '/tmp'\n{example}")
        expect(said.code == 0, f"{said}")
    own, agreed = read("cat", "/etc/inquest/node.toml"), read("inquest", "config", "show")
    host, port = bmc["n1"].split(":")
    options = {"ip": host, "ipport": port, "username": "inquest", "privlvl": "operator",
               "lanplus": "1", "power_wait": "0", "cipher": "3"}
    (device,) = agreed["fence"]["device"]
    for found, wanted in (
        (own["watchdog"], {"device": "watchdog-mux"}),
        (own["netconsole"], {"port": 7742}),
        ([agreed["timing"][key] for key in ("condemn_after", "lease", "watchdog")],
         ["10s", "30s", "23s"]),
        ([(one["name"], one["fate"], one["port"]) for one in agreed["path"]],
         [("lan-a", "sw-a", 7740), ("lan-b", "sw-b", 7740)]),
        ((device["name"], device["agent"], device["secrets"], device["options"]),
         ("bmc-n1", "fence_ipmilan", "bmc", options)),
        ([one.get("fence") for one in agreed["node"]],
         [{"levels": ["bmc-n1", "self"]}, None, None]),
        (agreed["node"][2]["address"], {"lan-a": "192.0.2.3", "lan-b": "198.51.100.3"}),
        ([agreed["recovery"][key] for key in ("on_storage_loss", "on_network_loss", "power_on")],
         ["recover", "recover", True]),
        (agreed["recovery"]["detour_over"], ["lan-a", "lan-b"]),
        (lab.must("n1", "cat", "/etc/inquest/fence/bmc").out, f"password={PASSWORD}\n"),
        (status(lab, "n1")["armed"], False),
    ):
        expect(found == wanted, f"{found} is {wanted}")
    secrets = ("/etc/inquest/fence/bmc", "/tmp/n2.token", "/tmp/n3.token")
    expect(lab.must("n1", "stat", "-c%a", *secrets).out == 3 * "600\n", "only root reads a secret")


@needs(nodes=2, members="nobody", strip=True)
def test_answers_for_one_switch(lab: Lab) -> None:
    def settings_after(answers: str, saying: str = "") -> tuple[str, str, bool]:
        said = scripted(lab, "n1", f"watchdog = 'none'\n{answers}")
        expect(said.code == 0 and saying in " ".join(said.out.split()), f"{said}")
        agreed = tomllib.loads(lab.must("n1", "inquest", "config", "show").out)
        policy = agreed["recovery"]
        return agreed["timing"]["lease"], policy["on_network_loss"], bool(policy.get("mend_bonds"))

    found = settings_after("cluster = 'lab'\none_switch = true\nmigrate_network = true")
    expect(found == ("30s", "migrate", False), f"the old key gives what it gave: {found}")
    lab.join("n1", "n2")
    found = settings_after("short_lease = true", "two independent switches")
    expect(found[0] == "30s", f"one switch rules the short lease out: {found}")
    found = settings_after("long_lease = true\nrecover_network = true", "neither Ceph nor")
    expect(found == ("30s", "recover", False), f"a watchdog needs the usual lease: {found}")
    shown = lab.must("n1", "inquest", "config", "show").out
    lab.write("n1", "wanted.toml", guarding.agreed_toml(shown, slow=False))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
    found = settings_after("mend_bonds = true\nlong_lease = false")
    expect(found == ("30s", "recover", True), f"a missing key changes nothing: {found}")
    found = settings_after("recover_network = false", "The price")
    expect(found == ("4m", "migrate", True), f"a power strip allows the long one: {found}")


@needs(nodes=2, vms=1, members="ledger")
def test_bundle_and_completion(lab):
    start_guarded(lab, "n1", "vm1")
    for typed, wanted in {
        "vm move ": ["vm1"], "vm move vm1 --timeout 5s ": ["n1", "n2"],
        "explain ": ["n1", "n2", "vm1"], "readdress n1 ": ["lan-a=", "lan-b="],
    }.items():
        offered = lab.must("n1", "inquest", "__complete", *typed.split(" ")).out.split()
        expect(offered == wanted, f"`{typed}` completes to {wanted}: {offered}")

    token = lab.must("n1", *"inquest invite n3 --address lan-a=192.0.2.3".split()).out.strip()
    key = lab.must("n1", "cat", "/etc/inquest/keys/cluster.keys").out.split()[-1]
    lab.must("n1", "sh", "-ec", f"""cd /etc/inquest; mkdir -p fence
        printf 'password="planted one"\\r\\n#password=planted-old\\n' >fence/bmc
        echo '# root has planted-note' >>node.toml
        printf '%s\\n' 'login planted one failed' 'tried planted-old' 'Passwd = planted-other' \\
            'key {key}' 'pasted {token}' 'harmless line' >>/var/lib/inquest/inquestd.log""")
    for file, sign in (("/tmp/running", "quorate"), ("/tmp/stopped", "inquestd is not running")):
        lab.must("n1", "inquest", "bundle", file)
        text = lab.must("n1", "cat", file).out
        expect(not [one for one in ("planted", key, token[20:60]) if one in text], text)
        expect(all(one in text for one in (sign, "harmless line", "[[path]]")), text)
        expect("===== inquest health --json\n" in text, text)
        expect(lab.must("n1", "stat", "-c%a", file).out == "600\n", "only root reads it")
        expect_one_error(lab.run("n1", "inquest", "bundle", file).err, "exists")
        lab.stop_daemon("n1")
