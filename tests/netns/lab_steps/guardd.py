"""A guard without a cluster, and the libvirtd below it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import hypervisor
import power
import ticker
from check import eventually
from guardd import Guardd, Inquestd
from laboratory import Lab


@contextmanager
def guarded(lab: Lab, node: str = "n1") -> Iterator[tuple[Inquestd, Guardd]]:
    inquestd, guardd = Inquestd(lab, node), Guardd(lab, node)
    # libvirtd finds out only when it starts whether there are hooks.
    restart_libvirtd(lab, node)
    guardd.start("--shutdown", "1", "--move", "qemu+tcp://{}/system")
    try:
        eventually(lambda: inquestd.presence, "the guard has come", seen=guardd.log)
        yield inquestd, guardd
    except BaseException:
        print(guardd.log())
        raise
    finally:
        inquestd.close()


def restart_libvirtd(lab: Lab, node: str) -> None:
    """It answers other nodes too from then on."""
    file = power.home(lab.record(), node) / "libvirt/etc/libvirtd.conf"
    if "listen_tcp" not in file.read_text():
        file.write_text(f'{file.read_text()}listen_tls = 0\nlisten_tcp = 1\nauth_tcp = "none"\n')
    hypervisor.end(lab.record(), node)
    hypervisor.start(lab.record(), node, "--listen")


def boots(lab: Lab, guest: str) -> int:
    tick = ticker.last_tick(lab.name, guest)
    return tick.boot if tick else 0
