"""./dev nodes: runs the scenes, or the ordinary week, on Debian machines."""

from __future__ import annotations

import argparse
import contextlib
import importlib
import inspect
import shutil
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "rack"), str(HERE.parent / "netns")]

import media  # noqa: E402
import server_room  # noqa: E402
import week  # noqa: E402
from cluster import founded  # noqa: E402
from debian_release import CODENAMES, HOST  # noqa: E402
from logbook import expect_no_harm  # noqa: E402
from shell import LabError  # noqa: E402
from system_image import STORE, image  # noqa: E402

Scene = Callable[[Any], None]
# By the name of a scene's parameter. Only a cluster has Inquest installed.
MACHINES = {"node": 1, "pair": 2, "nodes": 3, "cluster": 3}
# These build an appliance or an earlier release, which takes this machine's Debian.
BUILT_FOR_HOST = ("witness.", "last_release.")
SMOKE = ["restarts_and_a_poweroff"]


def discover() -> dict[str, Scene]:
    return {
        f"{file.stem.removeprefix('test_')}.{name.removeprefix('test_')}": scene
        for file in sorted(HERE.glob("test_*.py"))
        for name, scene in vars(importlib.import_module(file.stem)).items()
        if name.startswith("test_")
    }


def needs_cluster(scene: Scene) -> bool:
    return "cluster" in inspect.signature(scene).parameters


def play(scenes: dict[str, Scene], disk: Path, medium: Path) -> int:
    """Plays scenes on the same machines until one fails. Returns how many have passed."""
    name, first = next(iter(scenes.items()))
    folder, is_cluster = STORE / name, needs_cluster(first)
    passed, began, nodes = 0, time.monotonic(), []
    with contextlib.ExitStack() as stack:
        try:
            count = MACHINES[next(iter(inspect.signature(first).parameters))]
            nodes = stack.enter_context(server_room.machines(folder, disk, medium, count))
            cluster = stack.enter_context(founded(nodes)) if is_cluster else None
            for name, scene in scenes.items():
                scene(cluster or (nodes if count > 1 else nodes[0]))
                if cluster:
                    cluster.settle()
                    expect_no_harm(cluster)
                print(f"PASS  {name}  {time.monotonic() - began:.0f} s", flush=True)
                passed, began = passed + 1, time.monotonic()
        except Exception:
            print(f"{traceback.format_exc()}FAIL  {name}: see {folder}", flush=True)
            server_room.save_journals(nodes)
            return passed
    shutil.rmtree(folder)
    return passed


def play_all(scenes: dict[str, Scene], disk: Path, medium: Path) -> int:
    """The scenes of a cluster share one; the others get fresh machines. Returns the failures."""
    shared = [(name, scene) for name, scene in scenes.items() if needs_cluster(scene)]
    alone = [{name: scene} for name, scene in scenes.items() if not needs_cluster(scene)]
    passed = sum(play(scene, disk, medium) for scene in alone)
    while shared:
        print("Setting up three machines with two guests, which takes a few minutes", flush=True)
        played = play(dict(shared), disk, medium)
        passed, shared = passed + played, shared[played + 1:]
    print(f"{passed} passed, {len(scenes) - passed} failed")
    return len(scenes) - passed


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev nodes", description=__doc__)
    parser.add_argument("verb", choices=["test", "week", "disk"])
    parser.add_argument("word", nargs="*", help="only scenes with it in their name, or these days")
    parser.add_argument("--smoke", action="store_true", help="only the scenes of ./dev test")
    parser.add_argument("--debian", choices=CODENAMES, default=HOST, help="the machines' release")
    parser.add_argument("--bin", type=Path, metavar="DIR", help="try the programs of this folder")
    parser.add_argument("--old", type=Path, metavar="DIR", help="the last release's programs")
    args = parser.parse_intermixed_args()
    if args.verb == "disk":
        print(f"nodes: the system disk is in {image(args.debian)}")
        return 0
    words = SMOKE if args.smoke else args.word or [""]
    scenes = {name: one for name, one in discover().items() if any(w in name for w in words)}
    if args.verb == "week":
        if not set(args.word) <= {day.__name__ for day in week.DAYS}:
            parser.error("no such day; choose from monday to sunday")
        scenes = {"week": partial(week.live_through, days=args.word)}
    if not scenes:
        parser.error(f"no such scene; choose from {', '.join(discover())}")
    if args.debian != HOST:
        for name in [name for name in scenes if name.startswith(BUILT_FOR_HOST)]:
            print(f"NOT RUN: {name} needs a host with Debian {args.debian}")
            del scenes[name]
        if not scenes:
            return 2
    disk = image(args.debian, with_ceph=any(name.startswith("ceph") for name in scenes))
    with tempfile.TemporaryDirectory() as files, tempfile.NamedTemporaryFile() as medium:
        # A module's `provide` builds what its scenes need, while the network is still there.
        for module in {inspect.getmodule(scene) for scene in scenes.values()}:
            if provide := getattr(module, "provide", None):
                provide(Path(files), args)
        server_room.leave_the_network()
        media.pack(Path(files), Path(medium.name), args.bin, args.debian)
        return 1 if play_all(scenes, disk, Path(medium.name)) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as failure:
        sys.exit(f"nodes: {failure}")
