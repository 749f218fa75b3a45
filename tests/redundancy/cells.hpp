// The rows and columns of the table, and the story of one run: a part fails, two VMs migrate, and
// the part is repaired.
#pragma once

#include "heartbeat/base/time.hpp"
#include "tests/sim/story/scenario.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace inquest::sim {

/// By then each spare leg is proven.
inline constexpr Duration cell_fault_at = std::chrono::seconds(15);
/// Each remedy that restarts a guest or fences a host has had its time by then.
inline constexpr Duration cell_judged_at = cell_fault_at + std::chrono::seconds(60);

struct TablePart {
    std::string name;
    std::string verb;           ///< with its arguments, up to the defect
    std::string path;           ///< the subject of the finding
    std::string node;           ///< empty: it belongs to no node
    std::string named_as;       ///< the finding has these words
    std::string preparation{};  ///< an event before the fault
    /// The path of Ceph, in a cluster with detours. Empty: the storage hangs on the bond, without.
    std::string ceph{};
    /// A second part that fails with it. Then the guests have no uplink left.
    std::string second_verb{};
};

struct TableLayout {
    std::string name;  ///< empty for the first
    std::vector<TablePart> parts;
};

struct TableWay {
    std::string name;
    std::string code;             ///< of the finding
    std::vector<Defect> defects;  ///< the cell has a run for each
    bool flaps = false;
};

struct TableOptions {
    unsigned nodes = 3;
    unsigned seed = 1;
    bool is_libvirt = false;
    bool is_without_mending = false;
    bool prints_log = false;
    std::string only{};  ///< runs only the cells whose "LAYOUT: PART: WAY" has these words
};

std::vector<TableLayout> table_layouts();
std::vector<TableWay> table_ways();

/// Pre: the options have 3 or 4 nodes.
Scenario cell_scenario(const TablePart& part, const TableWay& way, Defect defect,
                       const TableOptions& options);

}  // namespace inquest::sim
