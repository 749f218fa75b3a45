#!/usr/bin/python3
"""./dev rack: whole machines with a bond of two network cards each, on two switches, and everything
that can go wrong with them."""

from __future__ import annotations

import argparse
import contextlib
import signal
import sys
import time
from pathlib import Path as FilePath

sys.path.append(str(FilePath(__file__).resolve().parents[1] / "netns"))

import daemons  # noqa: E402
from check import Failed  # noqa: E402
from layout import CABLES  # noqa: E402
from rack import WAYS, Rack  # noqa: E402
from shell import LabError, UsageError  # noqa: E402

NODE_VERBS = {
    "power-off": "cut a node's power",
    "power-on": "boot a node that is off",
    "panic": "a node's kernel panics, and boots again",
    "freeze": "a node stands still; its cables keep their carrier",
    "thaw": "it goes on",
    "swap": "swap the cables of a node's two legs",
    "bmc-dead": "a node's BMC loses its power, and the node runs on",
}
EPILOG = """\
nodes are n1 n2 ...; each has the legs leg-a (eth0, to switch sw-a) and leg-b (eth1, to sw-b) below
bond0. Examples:
  ./dev rack up --nodes 3
  ./dev rack exec n1 -- ip -br link
  ./dev rack unplug n1 leg-a                    the bond changes over to leg-b
  ./dev rack rough n1 leg-b --loss 20 --out     a fifth of what n1 sends there is lost
  ./dev rack cut sw-b                           and now n1 is alone
  ./dev rack heal
  ./dev rack test legs
"""


def parser() -> argparse.ArgumentParser:
    top = argparse.ArgumentParser(
        prog="./dev rack",
        description=__doc__,
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    verbs = top.add_subparsers(dest="verb", required=True, metavar="VERB")

    def verb(name: str, does: str) -> argparse.ArgumentParser:
        return verbs.add_parser(name, help=does, description=does)

    up = verb("up", "boot the machines; half a minute")
    add_shape(up)
    execute = verb("exec", "run a command in a node: exec NODE -- CMD [ARG...]")
    execute.add_argument("node", metavar="NODE")
    for name, does in (
        ("unplug", "pull the cable of a leg"),
        ("plug", "put it in again"),
        ("deafen", "the leg's port at the switch drops everything, but keeps the carrier"),
        ("narrow", "the leg's port at the switch drops full-size frames"),
        ("stick", "nothing leaves the transmit queue of the leg's card"),
        ("flap", "the leg's carrier goes and comes five times"),
    ):
        sub = verb(name, does)
        sub.add_argument("node", metavar="NODE")
        sub.add_argument("leg", metavar="LEG", help=" or ".join(CABLES))
    rough = verb("rough", "a leg loses or delays frames; without --loss and --delay it is well")
    rough.add_argument("node", metavar="NODE")
    rough.add_argument("leg", metavar="LEG", help=" or ".join(CABLES))
    rough.add_argument("--loss", type=float, default=0, metavar="PERCENT", help="100 is a cut")
    rough.add_argument("--delay", type=float, default=0, metavar="MS")
    ways = rough.add_mutually_exclusive_group()
    for way, does in (("in", "only what goes to the node"), ("out", "only what comes from it")):
        ways.add_argument(
            f"--{way}", dest="ways", action="store_const", const=(way,), default=WAYS, help=does
        )
    cut = verb("cut", "a switch loses its power")
    cut.add_argument("switch", metavar="SWITCH", help=" or ".join(CABLES.values()))
    verb("heal", "mend all switches, ports, cables, cards and BMCs")
    for name, does in NODE_VERBS.items():
        verb(name, does).add_argument("node", metavar="NODE")
    verb("down", "take everything away; nothing is left")
    return top


def add_shape(sub: argparse.ArgumentParser) -> None:
    sub.add_argument("--nodes", type=int, default=3, metavar="N", help="1 to 8 (default 3)")
    sub.add_argument(
        "--bin", default="", metavar="DIR", help="inquestd and inquest (default build/bin)"
    )


def do_up(rack: Rack, args: argparse.Namespace) -> None:
    begin = time.monotonic()
    rack.up(args.nodes, args.bin)
    print(f"{args.nodes} machines are up after {time.monotonic() - begin:.0f} s", flush=True)
    daemons.begin(rack)
    print("and inquestd runs on them; try: ./dev rack exec n1 -- inquest paths")


def do_exec(rack: Rack, args: argparse.Namespace) -> int:
    if not args.command:
        raise UsageError(f"exec {args.node}: no command: write exec {args.node} -- CMD")
    done = rack.run(args.node, *args.command, timeout=3600)
    sys.stdout.write(done.out)
    sys.stderr.write(done.err)
    return done.code


def perform(args: argparse.Namespace) -> int:
    rack = Rack()
    match args.verb:
        case "up":
            do_up(rack, args)
        case "exec":
            return do_exec(rack, args)
        case "unplug" | "plug" | "deafen" | "narrow" | "stick" | "flap":
            getattr(rack, args.verb)(args.node, args.leg)
        case "rough":
            rack.roughen(args.node, args.leg, args.loss, args.delay, args.ways)
        case "cut":
            rack.cut(args.switch)
        case verb if verb in NODE_VERBS:
            getattr(rack, verb.replace("-", "_"))(args.node)
        case _:
            getattr(rack, args.verb)()
    return 0


def main(argv: list[str]) -> int:
    # Everything after the first `--` is the command of exec, whatever it looks like.
    own, command = argv, []
    if "--" in argv:
        own, command = argv[: argv.index("--")], argv[argv.index("--") + 1 :]
    args = parser().parse_args(own)
    args.command = command
    # A terminated `up` must take away what it has built, as after Ctrl-C.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        return perform(args)
    except (LabError, Failed) as failure:
        print(f"rack: {failure}", file=sys.stderr)
        return 2 if isinstance(failure, UsageError) else 1
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    with contextlib.suppress(BrokenPipeError):
        sys.exit(main(sys.argv[1:]))
