#include "tests/redundancy/table.hpp"

#include "tests/redundancy/cell_judge.hpp"
#include "tests/sim/judges/run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

namespace inquest::sim {
namespace {

std::string cost_text(CellCost cost) {
    switch (cost) {
        case CellCost::nothing: return "nothing";
        case CellCost::short_gap: return "under 3 s";
        case CellCost::storage_gap: return "storage waits";
        case CellCost::short_loss: return "briefly slow";
        case CellCost::loss: return "slow";
        case CellCost::offline: return "guests offline";
        case CellCost::failed: return "FAILED";
    }
    return "?";
}

CellCost run_cell(const TablePart& part, const TableWay& way, const TableOptions& options) {
    CellCost worst = CellCost::nothing;
    for (const Defect defect : way.defects) {
        HealthWatcher health;
        CellJudge judge(part, way, health);
        const Outcome outcome = run(cell_scenario(part, way, defect, options),
                                    Authentication::sampled, {&health, &judge});
        if (options.prints_log) fmt::print("{}", outcome.log);
        std::set<std::string> objections = judge.objections();
        for (const Violation& violation : outcome.violations)
            objections.insert(violation.rule + ": " + violation.what);
        for (const std::string& objection : objections)
            fmt::print(stderr, "{}{}: {} ({}): {}\n",
                       part.ceph.empty() ? "" : "Ceph on " + part.ceph + ": ", part.name, way.name,
                       word(defect), objection);
        worst = std::max(worst, objections.empty() ? judge.cost() : CellCost::failed);
    }
    return worst;
}

std::string rows_of(const TableLayout& layout, const TableOptions& options,
                    std::set<CellCost>& costs) {
    std::string rows;
    for (const TablePart& part : layout.parts) {
        rows += "| " + part.name + " |";
        for (const TableWay& way : table_ways()) {
            const std::string name = layout.name + ": " + part.name + ": " + way.name;
            if (name.find(options.only) != std::string::npos) {
                const CellCost cost = run_cell(part, way, options);
                costs.insert(cost);
                rows += " " + cost_text(cost);
            }
            rows += " |";
        }
        rows += "\n";
    }
    return rows;
}

}  // namespace

bool print_table(const TableOptions& options) {
    std::string head;
    std::string rule = "|---|";
    std::string codes = "| finding |";
    for (const TableWay& way : table_ways()) {
        head += " " + way.name + " |";
        rule += "---|";
        codes += " `" + way.code + "` |";
    }
    std::set<CellCost> costs;
    for (const TableLayout& layout : table_layouts()) {
        const std::string rows = rows_of(layout, options, costs);
        if (layout.name.empty())
            fmt::print("| |{}\n{}\n{}{}\n", head, rule, rows, codes);
        else
            fmt::print("| {} |{}\n{}\n{}", layout.name, head, rule, rows);
    }
    return !costs.empty() && !costs.contains(CellCost::failed);
}

}  // namespace inquest::sim
