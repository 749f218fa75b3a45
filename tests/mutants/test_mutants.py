"""One hunt shares its trials among all mutants, so it is one test."""

import pytest

from tools import BUILD, script_succeeds

MUTANTS = "tests/mutants/mutants.py"


@pytest.mark.lint
def test_mutants_fit_the_tree():
    script_succeeds(MUTANTS, "--check")


@pytest.mark.mutants
@pytest.mark.timeout(3 * 3600)
def test_every_mutant_is_killed(binaries):
    print(script_succeeds(MUTANTS, "--build", BUILD, "--run", "--real", binaries / "inquest-sim"))
