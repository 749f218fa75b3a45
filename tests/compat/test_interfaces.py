"""The files of each release are read, and all that users of the last one typed still works."""

import pytest

import interfaces
import old_scripts
from check import needs

pytestmark = pytest.mark.compat


@pytest.mark.parametrize("check", interfaces.DATA_CHECKS)
def test_stored_files_are_read(release, check, binaries):
    lost = list(check(release, binaries))
    assert not lost, "\n".join(lost)


@pytest.mark.parametrize("check", interfaces.INTERFACE_CHECKS)
def test_no_interface_is_lost(last_release, check, binaries):
    lost = list(check(last_release, binaries))
    assert not lost, "\n".join(lost)


@needs(nodes=3, disk=True, vms=1, members="nobody", bound=old_scripts.LIMIT_SECONDS + 120)
def test_script(last_release, lab):
    trace = list(old_scripts.failures(last_release, lab))
    assert not trace, "\n".join(trace)
