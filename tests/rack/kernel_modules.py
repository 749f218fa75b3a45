"""Loads the kernel modules that only some tests need, and so are not in the boot image."""

from __future__ import annotations

import shutil
from collections.abc import Iterable

import boot_image
from laboratory import each
from machine import Machine
from rack import Rack
from state import FOLDER


def load_modules(rack: Rack, nodes: list[str], modules: Iterable[str]) -> None:
    files = boot_image.load_order(boot_image.kernel(), modules)

    def load(node: str) -> None:
        for file in files:
            shutil.copy(file, Machine(FOLDER, node).share)
        names = " ".join(file.name for file in files)
        # Some are loaded already.
        rack.run(node, "sh", "-c", f"cd /share; for one in {names}; do /busybox insmod $one; done")

    each(nodes, load)
