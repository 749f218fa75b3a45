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
        case CellCost::loss: return "slow";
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
            fmt::print(stderr, "{}: {} ({}): {}\n", part.name, way.name, word(defect), objection);
        worst = std::max(worst, objections.empty() ? judge.cost() : CellCost::failed);
    }
    return worst;
}

}  // namespace

bool print_table(const TableOptions& options) {
    std::string head = "| |";
    std::string rule = "|---|";
    std::string codes = "| finding |";
    for (const TableWay& way : table_ways()) {
        head += " " + way.name + " |";
        rule += "---|";
        codes += " `" + way.code + "` |";
    }
    std::string rows;
    std::set<CellCost> costs;
    for (const TablePart& part : table_parts()) {
        rows += "| " + part.name + " |";
        for (const TableWay& way : table_ways()) {
            if ((part.name + ": " + way.name).find(options.only) != std::string::npos) {
                const CellCost cost = run_cell(part, way, options);
                costs.insert(cost);
                rows += " " + cost_text(cost);
            }
            rows += " |";
        }
        rows += "\n";
    }
    fmt::print("{}\n{}\n{}{}\n", head, rule, rows, codes);
    return !costs.empty() && !costs.contains(CellCost::failed);
}

}  // namespace inquest::sim
