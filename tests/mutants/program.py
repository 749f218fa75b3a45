"""Builds one simulator that has all mutants in it, each behind a switch.

The tree's sources are copied, the mutants written into the copy, and a main() generated that
switches on the one that INQUEST_MUTANT names. So the production code knows nothing of mutants, and
a build takes as long as one simulator however many mutants there are.
"""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import entries

FOLDERS = (
    "heartbeat/base", "heartbeat/core", "heartbeat/ledger", "heartbeat/placement", "heartbeat/wire",
    "heartbeat/agreement", "heartbeat/config", "heartbeat/fencing", "heartbeat/guests",
    "vmguard/ceph/rules",
    "heartbeat/vm_options", "vmguard/domain", "vmguard/rules", "vmguard/libvirt/xml", "tests/sim",
    "vmguard/proxmox/rules",
)
# Header and source of each: the pure part of a module, and the worlds of the unit tests.
PAIRS = (
    "heartbeat/machine/marks", "tests/unit/ledger/world", "tests/unit/ledger/trouble",
    "tests/unit/agreement/world", "heartbeat/watchdog/drivers", "vmguard/proxmox/config/startup",
    "tests/unit/core/node/cluster",
)
# Further sources of those worlds, and single headers.
PARTS = (
    "tests/unit/agreement/world_invariants.cpp", "heartbeat/api/check.hpp",
    "vmguard/ceph/caps_schedule.hpp", "vmguard/proxmox/config/syntax.hpp",
    "vmguard/proxmox/config/guest_kind.hpp", "vmguard/proxmox/config/task_record.hpp",
)
# Unit tests of rules that no simulated world reaches: all its members run one release, and
# propose only sound entries.
UNITS = (
    "config/truncation", "watchdog/drivers", "core/detector/detour_rule",
    "core/cluster/levels", "agreement/levels", "guests/duties", "vmguard/reconciler",
    "vmguard/migrations", "vmguard/hook_answers", "vmguard/extra_disks",
    "vmguard/following", "vmguard/domain_claims", "core/cluster/self_fencing",
    "agreement/power_monitor", "agreement/fencing",
    "vmguard/permits", "vmguard/last_writes", "vmguard/consoles", "vmguard/nothing_dropped",
    "agreement/answers", "core/cluster/open_orders", "core/cluster/vm_settings",
    "fencing/unfencing", "vmguard/unguard", "vmguard/moves", "vmguard/no_crash",
    "core/cluster/moves", "core/cluster/handover", "vmguard/handover",
    "placement/plans", "placement/memory", "placement/moves",
    "core/cluster/holds", "core/cluster/enforcement", "core/cluster/overlapping_levels",
    "core/cluster/contradictions", "core/cluster/removed_machines", "agreement/device_checks",
    "core/cluster/power_off",
    "agreement/restored_voter", "guests/option_patches",
    "vmguard/proxmox_rules", "vmguard/health", "vmguard/rbd",
)
SWITCH_HEADER = "mutants/active.hpp"
NAME = "inquest-sim-mutants"

HEADER = """// Generated: which mutant is switched on.
#pragma once

#include <cstdint>

namespace inquest::mutant {{

enum class Id : std::uint16_t {{
    none,
{enumerators}
}};

inline Id active = Id::none;

inline bool is_active(Id id) {{ return active == id; }}

/// May stand in constexpr functions and is never constant itself: the compiler must not compute,
/// while no mutant is switched on, what a mutant would change.
constexpr bool on(Id id) {{ return id == Id::none ? false : is_active(id); }}

}}  // namespace inquest::mutant
"""

MAIN = """// Generated: the simulator with the mutant that INQUEST_MUTANT names.
#include "mutants/active.hpp"
#include "tests/sim/command_line.hpp"
#include "tests/unit/ledger/trouble.hpp"

#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace {{

struct Named {{
    std::string_view name;
    inquest::mutant::Id id;
}};

constexpr Named mutants[] = {{
{rows}
}};

bool switch_on(std::string_view wanted) {{
    for (const Named& mutant : mutants) {{
        if (mutant.name != wanted) continue;
        inquest::mutant::active = mutant.id;
        return true;
    }}
    return wanted.empty();
}}

/// `life SEED`: one life of the ledger under random trouble.
int live(const char* seed) {{
    const inquest::test::LedgerLife life = inquest::test::live(std::strtoull(seed, nullptr, 10));
    if (life.fault.empty()) return 0;
    std::printf("  violation at 0s: ledger-life: %s\\n", life.fault.c_str());
    return 1;
}}

/// `unit FILE`: the unit tests of one source file.
int check(const char* file) {{
    doctest::Context tests;
    tests.addFilter("source-file", file);
    if (tests.run() == 0) return 0;
    std::printf("  violation at 0s: check: a unit test fails\\n");
    return 1;
}}

}}  // namespace

int main(int argc, char** argv) {{
    const char* wanted = std::getenv("INQUEST_MUTANT");
    if (!switch_on(wanted ? wanted : "")) {{
        std::fprintf(stderr, "no mutant %s\\n", wanted);
        return 2;
    }}
    if (argc == 3 && std::string_view(argv[1]) == "life") return live(argv[2]);
    if (argc == 3 && std::string_view(argv[1]) == "unit") return check(argv[2]);
    return inquest::sim::command_line(argc, argv);
}}
"""

CMAKE = """# Generated: the simulator from the mutated copy of the sources.
cmake_minimum_required(VERSION 3.25)
project(mutants LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
find_program(ccache ccache)
if(ccache)
    set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} ${ccache})
endif()
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(CLI11 REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(PUGIXML REQUIRED IMPORTED_TARGET pugixml)
file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/*.cpp)
add_executable(@NAME@ ${sources})
# A folder is one file, as in the tree's own build.
set_target_properties(@NAME@ PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
foreach(source ${sources})
    file(RELATIVE_PATH name ${CMAKE_SOURCE_DIR}/src ${source})
    string(REGEX REPLACE "wire/bus/(cluster_codec|ledger_codec|ledger_parts)" "codecs/"
           name ${name})
    cmake_path(GET name PARENT_PATH group)
    string(MAKE_C_IDENTIFIER ${group} group)
    if(NOT name MATCHES "^tests/unit/")
        set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
    endif()
endforeach()
target_include_directories(@NAME@ PRIVATE src)
# The mutants are written for their effect, not to please a compiler.
target_compile_options(@NAME@ PRIVATE -O1 -w -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
# Tables of tests take long to optimise, and run once.
set_source_files_properties(src/mutants/main.cpp @UNITS@ PROPERTIES COMPILE_OPTIONS -O0)
target_compile_definitions(@NAME@ PRIVATE INQUEST_VERSION="mutants" INQUEST_COMMIT="mutated"
                           _GLIBCXX_ASSERTIONS)
target_link_libraries(@NAME@ PRIVATE fmt::fmt nlohmann_json::nlohmann_json CLI11::CLI11
                      PkgConfig::SODIUM PkgConfig::PUGIXML Threads::Threads)
"""


def write(path: Path, text: str) -> None:
    """Leaves a file alone that has this text already, so that it is not compiled again."""
    if path.is_file() and path.read_text(encoding="utf-8") == text:
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


def check_includes(files: dict[str, str]) -> None:
    """Finds a missing header in a moment; the compiler would take minutes."""
    reached = [file for file in files if file.endswith(".cpp")]
    for file in reached:
        for header in re.findall(r'^#include "(.+)"', files[file], re.MULTILINE):
            if header not in files:
                raise entries.Fault(
                    f"{file}: includes {header}, which the mutated program lacks: "
                    "add it to PAIRS or PARTS of tests/mutants/program.py"
                )
            if header not in reached:
                reached.append(header)


def sources(root: Path, mutants: list[entries.Mutant]) -> dict[str, str]:
    """All files of the mutated program by their path below src/."""
    files: dict[str, str] = {}
    for folder in FOLDERS:
        for path in sorted((root / folder).rglob("*.[ch]pp")):
            if path.name != "main.cpp":
                files[str(path.relative_to(root))] = path.read_text(encoding="utf-8")
    singles = [root / f"{pair}.{ending}" for pair in PAIRS for ending in ("hpp", "cpp")]
    singles += [root / part for part in PARTS]
    singles += [root / f"tests/unit/{unit}.cpp" for unit in UNITS]
    for path in singles + sorted((root / "tests/unit").rglob("*.hpp")):
        files[str(path.relative_to(root))] = path.read_text(encoding="utf-8")
    for file, text in entries.applied(root, mutants).items():
        if file not in files:
            raise entries.Fault(f"{file}: lies in none of the folders {', '.join(FOLDERS)}")
        # The line numbers of assertions stay those of the tree, as far as mutants allow.
        files[file] = f'#include "{SWITCH_HEADER}"\n#line 1\n{text}'
    enumerators = "\n".join(f"    {mutant.enumerator}," for mutant in mutants)
    rows = "\n".join(
        f'    {{"{mutant.name}", inquest::mutant::Id::{mutant.enumerator}}},' for mutant in mutants
    )
    files[SWITCH_HEADER] = HEADER.format(enumerators=enumerators)
    files["mutants/main.cpp"] = MAIN.format(rows=rows)
    check_includes(files)
    return files


def generate(root: Path, folder: Path, mutants: list[entries.Mutant]) -> None:
    files = sources(root, mutants)
    for path in sorted((folder / "src").rglob("*")):
        if path.is_file() and str(path.relative_to(folder / "src")) not in files:
            path.unlink()
    for file, text in files.items():
        write(folder / "src" / file, text)
    units = " ".join(f"src/tests/unit/{unit}.cpp" for unit in UNITS)
    write(folder / "CMakeLists.txt", CMAKE.replace("@NAME@", NAME).replace("@UNITS@", units))


def build(root: Path, folder: Path, mutants: list[entries.Mutant], jobs: int) -> Path:
    """The program. Pre: Ninja, and the libraries of the simulator, are there."""
    generate(root, folder, mutants)
    binary = folder / "binary"
    for command in (
        ["cmake", "-S", str(folder), "-B", str(binary), "-G", "Ninja"],
        ["ninja", "-C", str(binary), f"-j{jobs}", NAME],
    ):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise entries.Fault(f"{' '.join(command)}:\n{done.stdout}{done.stderr}")
    return binary / NAME
