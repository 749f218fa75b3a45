"""What a change selects, and which files count as changed."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from change_choice import STORIES, plan_of, reasons_for, total, without_repeats
from change_table import RELEASE_RUNS, Selection, rows_of
from changed import explanation
from changed_files import UnknownBase, changes_since

TEXT = "heartbeat/cli/text/past_text.cpp"
RULE = "heartbeat/placement/new_rule.cpp"
LAB = "tests/netns/vms/test_moving.py"


def chosen(*files: str) -> Selection:
    return total(reasons_for(list(files)))


def planned(kind: str, *files: str) -> list[str]:
    return [word for one, word in plan_of(chosen(*files), list(files)) if one == kind]


def test_a_text_needs_no_story_and_no_release_run():
    assert {"unit_cli", "unit_health"} <= chosen(TEXT).units
    assert STORIES not in chosen(TEXT).tests
    assert not chosen(TEXT).release


def test_a_rule_needs_the_stories_and_the_long_runs():
    assert "unit_placement" in planned("target", RULE)
    assert "unit_cli" not in planned("target", RULE)
    assert STORIES in chosen(RULE).tests
    assert chosen(RULE).release == {"deep", "torture", "upgrade"}
    assert chosen(RULE, "rdma/card.cpp").release == {"deep", "torture", "upgrade", "rack"}


@pytest.mark.parametrize("file, rows", [
    (TEXT, ["texts"]),
    ("heartbeat/cli/textual.cpp", ["commands"]),
    ("heartbeat/cli/setup/new/step.cpp", ["setup"]),
    ("heartbeat/cli/commands/vm_guard.cpp", ["commands", "vm-commands"]),
    ("heartbeat/cli/remote/README.md", ["prose"]),
    ("vmguard/rules/README.md", ["guard-readme"]),
])
def test_a_file_takes_its_best_row(file, rows):
    assert rows_of(file) == rows


@pytest.mark.parametrize("file", ["CMakeLists.txt", "heartbeat/new/a.cpp", "tests/netns/check.py"])
def test_an_unlisted_file_selects_everything(file):
    assert planned("everything", TEXT, file)
    assert chosen(file).release == set(RELEASE_RUNS)


def test_a_changed_test_selects_itself():
    assert chosen(LAB) == Selection(tests={LAB})
    assert chosen("tests/unit/placement/last_node.cpp") == Selection(units={"unit_placement"})
    assert chosen("tests/unit/cli/drill/replies/new.json") == Selection(units={"unit_cli_drill"})
    story = "tests/scenarios/clock-jumps/expect.log"
    assert chosen(story) == Selection(tests={f"{STORIES}[clock-jumps]"})
    assert planned("target", story) == ["inquest-sim"]


def test_a_shared_file_of_unit_tests_selects_its_users():
    units = chosen("tests/unit/core/node/cluster.cpp").units
    assert {"unit_core_node", "unit_core_detector"} <= units
    assert "unit_rdma" not in units


@pytest.mark.parametrize("file", [
    "CHANGELOG.md", "tests/netns/vms/test_deleted.py", "tests/seeds/deleted.timeline",
])
def test_prose_and_deleted_tests_need_lint_and_no_build(file):
    assert (planned("tier", file), planned("target", file)) == (["lint"], [])


def test_no_test_runs_twice():
    tests = {"a.py", "a.py::test_b", "c.py::test_d", "c.py::test_d[e]", "c.py::test_de"}
    assert without_repeats(tests) == ["a.py", "c.py::test_d", "c.py::test_de"]


def test_the_explanation_names_the_file_its_row_and_the_release_runs():
    lines = list(explanation(reasons_for([RULE])))
    assert lines[:2] == ["placement:", f"  for      {RULE}"]
    assert "  ./dev upgrade" in lines
    assert list(explanation(reasons_for([TEXT])))[-1] == "Release runs to repeat: none"


def git(folder: Path, *words: str) -> None:
    settings = ("-c", "user.name=Test", "-c", "user.email=test@example.org")
    subprocess.run(["git", "-C", folder, *settings, *words], check=True, capture_output=True)


def commit(folder: Path, name: str) -> None:
    (folder / name).write_text(name)
    git(folder, "add", name)
    git(folder, "commit", "-m", name)


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    git(tmp_path, "init", "origin")
    for name in ("edited", "moved"):
        commit(tmp_path / "origin", name)
    git(tmp_path, "clone", "origin", "clone")
    return tmp_path / "clone"


def test_all_that_the_upstream_lacks_has_changed(clone):
    assert changes_since(clone, None).files == []
    commit(clone.with_name("origin"), "theirs")
    git(clone, "fetch")
    commit(clone, "committed")
    git(clone, "mv", "moved", "renamed")
    for name in ("edited", "not tracked"):
        (clone / name).write_text("new")
    uncommitted = ["edited", "moved", "not tracked", "renamed"]
    assert changes_since(clone, None).files == ["committed", *uncommitted]
    assert changes_since(clone, "HEAD").files == uncommitted


def test_without_an_upstream_commits_need_a_base(clone):
    git(clone, "branch", "--unset-upstream")
    commit(clone, "committed")
    (clone / "edited").write_text("new")
    assert changes_since(clone, None).files == ["edited"]
    assert "no upstream" in changes_since(clone, None).since
    assert changes_since(clone, "HEAD~").files == ["committed", "edited"]


def test_a_wrong_base_is_refused(clone):
    with pytest.raises(UnknownBase, match="mian is no commit"):
        changes_since(clone, "mian")
    with pytest.raises(UnknownBase, match="no commit here"):
        git(clone.parent, "init", "empty")
        changes_since(clone.with_name("empty"), None)
