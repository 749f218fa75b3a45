"""./dev demo: real guests on three nodes survive a dead switch and a dead node. With --all follow
a dead storage network, the faults of a network and the life of a cluster.

The daemons, hypervisors, cuts and the power cut are real, in network namespaces of their own. The
demo leaves nothing behind (with --keep: it leaves the lab with the guests running).
"""

from __future__ import annotations

import argparse
import signal
import sys

from check import Failed
from demo_detour import DETOUR_STEPS
from demo_guests import GUEST_STEPS
from demo_life import LIFE
from demo_network import STEPS
from demo_stage import Result, Stage, Step
from laboratory import Lab
from plan import Plan
from shell import LabError

NAME = "demo"


def play(lab: Lab, stage: Stage, steps: list[tuple[str, str, Step]], first: int) -> list[Result]:
    """All steps in order. A step that fails is shown with what was seen; the ones after it still
    run, on a network that is whole again."""
    results = []
    for number, (title, expected, step) in enumerate(steps, first):
        stage.heading(f"{number}. {title}")
        try:
            result = Result(title, expected, *step(lab, stage))
        except (Failed, LabError) as failure:
            result = Result(title, expected, str(failure))
            recover(lab)
        stage.outcome(result)
        results.append(result)
    return results


def play_apart(name: str, plan: Plan, steps: list, stage: Stage, first: int) -> list[Result]:
    """Steps on nodes of their own."""
    lab = Lab(name)
    lab.up(plan)
    try:
        own = Stage(lab)
        own.colour = stage.colour
        return play(lab, own, steps, first)
    finally:
        lab.down()


def recover(lab: Lab) -> None:
    lab.heal_all()
    for node, entry in lab.record().nodes.items():
        if entry.paused:
            lab.resume(node)


def summarise(stage: Stage, results: list[Result]) -> None:
    stage.heading("Summary")
    for number, result in enumerate(results, 1):
        word = stage.paint("ok", "32") if result.good else stage.paint("NO", "1;31")
        print(f"{number:2}. {word}  {result.step}" + ("" if result.good else f": {result.seen}"))


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev demo", description=__doc__)
    parser.add_argument("--all", action="store_true", help="the whole tour")
    parser.add_argument("--keep", action="store_true", help="leave the lab running afterwards")
    parser.add_argument("--bin", default="", metavar="DIR", help="binaries (default build/bin)")
    parser.add_argument(
        "--web", action="store_true", help="serve the status page from the beginning, and --keep"
    )
    parser.add_argument("--name", default=NAME, help=argparse.SUPPRESS)
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    lab = Lab(args.name)
    keep = False
    print("Starting three nodes with libvirt, and making them a cluster ...", flush=True)
    try:
        lab.up(Plan(nodes=3, binaries=args.bin, cluster="demo", members="ledger", vms=2, ipmi=True))
    except LabError as failure:
        print(f"demo: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    try:
        stage = Stage(lab)
        if args.web:
            stage.tell(f"Look on in a browser: http://{lab.serve_pages('n1')['n1']}/")
        results = play(lab, stage, GUEST_STEPS, 1)
        if args.all:
            hosts = Plan(nodes=3, binaries=args.bin, cluster="demo", members="ledger", vms=1)
            results += play_apart(f"{args.name}way", hosts, DETOUR_STEPS, stage, len(results) + 1)
            # Members by files condemn no node, so the viewer sees the verdicts alone.
            plain = Plan(nodes=3, binaries=args.bin, cluster="demo")
            results += play_apart(f"{args.name}net", plain, STEPS, stage, len(results) + 1)
            bare = Plan(nodes=4, binaries=args.bin, members="nobody")
            results += play_apart(f"{args.name}life", bare, LIFE, stage, len(results) + 1)
        summarise(stage, results)
        keep = args.keep or args.web
        if keep:
            tell_how_to_go_on(stage)
        elif not args.all:
            stage.tell("Next: `./dev demo --all` for the whole tour, `--keep` to try it yourself.")
        return 0 if all(result.good for result in results) else 1
    except KeyboardInterrupt:
        print("\nended; the lab is taken down", file=sys.stderr)
        return 130
    except LabError as failure:
        print(f"demo: {failure}", file=sys.stderr)
        return 1
    finally:
        if not keep:
            lab.down()


def tell_how_to_go_on(stage: Stage) -> None:
    stage.heading("The lab is still running")
    for words, does in (
        (f"--name {NAME} kill n2", "cut the power of n2"),
        (f"--name {NAME} exec n1 -- inquest status --matrix --watch", "look on"),
        (f"--name {NAME} cut n2 lan-a --out", "cut something yourself"),
        (f"--name {NAME} heal all", "and heal it"),
        (f"--name {NAME} down", "take everything away"),
    ):
        print(f"  ./dev lab {words:<58}# {does}")


if __name__ == "__main__":
    sys.exit(main())
