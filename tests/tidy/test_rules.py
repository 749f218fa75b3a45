"""The rules of the source tree."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

import clang_tidy
from tools import BUILD, ROOT, script_succeeds, succeeds

SCRIPTS = {
    "scripts_are_clean": "scripts.py ROOT",
    "scripts_are_checked": "scripts.py ROOT --self-test",
    "style_holds": "style.py ROOT",
    "style_is_checked": "style.py --self-test",
    "names_keep_their_meaning": "hiding.py ROOT",
    "judges_ask_no_rule": "judges.py ROOT",
    "docs_name_real_files": "references.py ROOT",
    "limits_are_true": "limits.py g++",
    "units_start_in_one_order": "units.py ROOT",
    "dev_waits_for_apt": "apt_locks.py",
    # The benchmarks and the rack have modules of the same name, so this needs its own process.
    "benches_judge_rightly": "../bench/test_results.py",
}
#: Too slow for every run, and seldom broken by an edit.
IN_FULL = ("names_keep_their_meaning", "dev_waits_for_apt", "benches_judge_rightly")
OF_THE_BUILD = re.findall(r"tidy_test\((\w+)", (ROOT / "tests/tidy/CMakeLists.txt").read_text())


@pytest.mark.lint
def test_format(pytestconfig):
    changed = [ROOT / file for file in pytestconfig.getoption("changed")]
    if not changed:
        succeeds("./dev", "fmt", "--check")
    elif sources := [file for file in changed if file.match("*.[ch]pp") and file.exists()]:
        formatter = shutil.which("clang-format-14") or script_succeeds("tests/tidy/clang_format.py")
        succeeds(formatter.strip(), "--dry-run", "--Werror", *sources)


@pytest.mark.parametrize("name", [
    pytest.param(name, marks=pytest.mark.walls if name in IN_FULL else pytest.mark.lint)
    for name in SCRIPTS
])
def test_sources(name, pytestconfig):
    script, *words = SCRIPTS[name].split()
    if name == "scripts_are_clean":
        words += [f"--only={file}" for file in pytestconfig.getoption("changed")]
    script_succeeds(f"tests/tidy/{script}", *(ROOT if word == "ROOT" else word for word in words))


@pytest.mark.lint
def test_no_test_is_imported():
    imports = re.compile(r"^\s*(from|import) [\w.]*\b(test_\w+|\w+_test)\b", re.MULTILINE)
    assert not [file for file in ROOT.glob("tests/**/*.py") if imports.search(file.read_text())]


@pytest.mark.lint
@pytest.mark.parametrize("name, lines", [("clang_tidy", 1956), ("scripts", 161)])
def test_the_lists_of_exempt_files_do_not_grow(name, lines):
    assert (ROOT / f"tests/tidy/{name}_exempt.txt").read_text().count("\n") <= lines


@pytest.mark.walls
@pytest.mark.parametrize("name", OF_THE_BUILD)
def test_release_build(name):
    options = ("--output-on-failure", "--no-tests=error")
    succeeds("ctest", "--test-dir", BUILD, *options, "-R", f"^{name}$")


@pytest.mark.parametrize("tier", [
    pytest.param(tier, marks=getattr(pytest.mark, tier)) for tier in clang_tidy.CHECKS
])
@pytest.mark.parametrize("unit", clang_tidy.units(ROOT), ids=lambda unit: unit.name)
def test_clang_tidy(unit, tier, pytestconfig):
    mark = clang_tidy.mark_of(unit, tier)
    if mark.exists() and not pytestconfig.getoption("fresh"):
        pytest.skip("unchanged since it passed on this machine: --fresh runs it again")
    mark.unlink(missing_ok=True)
    if findings := clang_tidy.findings(unit, tier):
        pytest.fail(findings, pytrace=False)
    mark.touch()


@pytest.mark.walls
def test_clang_tidy_sees_new_files_and_no_exempt_one(tmp_path):
    exempt = min(name for name in clang_tidy.EXEMPT if name.endswith(".hpp"))
    planted = {
        exempt: "int OldName();\n",
        "fence/new.cpp": f'#include "{exempt}"\nint InSource();\n',
        "rdma/new.hpp": "int InHeader();\n",
        "tests/unit/new/new.cpp": "int InTest();\n",
    }
    for name, text in planted.items():
        Path(tmp_path, name).parent.mkdir(parents=True, exist_ok=True)
        Path(tmp_path, name).write_text(text)
    said = "".join(clang_tidy.findings(unit, "walls") for unit in clang_tidy.units(tmp_path))
    assert set(re.findall(r"for function '(\w+)'", said)) == {"InSource", "InHeader", "InTest"}


@pytest.mark.analyser
def test_the_analyser_follows_a_null_pointer(tmp_path):
    Path(tmp_path, "fence").mkdir()
    Path(tmp_path, "fence/new.cpp").write_text("int read() { int* at = nullptr; return *at; }\n")
    [unit] = clang_tidy.units(tmp_path)
    assert "core.NullDereference" in clang_tidy.findings(unit, "analyser")


@pytest.mark.alone
def test_files_compile_alone():
    script_succeeds("tests/tidy/alone.py", ROOT)
