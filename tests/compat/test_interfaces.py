"""All that users of a release typed still works."""

import pytest

import interfaces
import old_scripts
from check import needs

pytestmark = pytest.mark.compat


@pytest.mark.parametrize("check", interfaces.CHECKS)
def test_nothing_is_lost(release, check, binaries):
    lost = list(check(release, binaries))
    assert not lost, "\n".join(lost)


@needs(nodes=3, disk=True, vms=1, members="nobody", bound=old_scripts.LIMIT_SECONDS + 120)
def test_script(release, lab):
    trace = list(old_scripts.failures(release, lab))
    assert not trace, "\n".join(trace)
