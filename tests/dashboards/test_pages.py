"""The page in a browser, alone and in Cockpit; the alerts and dashboards with samples."""

import pytest

from labs import claimed_lab
from tools import script_succeeds, succeeds


@pytest.mark.dashboards
def test_alerts_rules_and_dashboards():
    succeeds("tests/dashboards/run")


@pytest.mark.browser
def test_the_status_page(binaries):
    print(succeeds("tests/web/run", "--quick", "--bin", binaries))


@pytest.mark.browser
@pytest.mark.in_lab
@pytest.mark.timeout(900)
def test_cockpit(binaries):
    with claimed_lab() as lab:
        options = ("--quick", "--name", lab.name, "--bin", binaries)
        print(script_succeeds("tests/cockpit/run.py", *options))
