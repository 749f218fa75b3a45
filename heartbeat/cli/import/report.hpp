// A plan, or its result, as text, as JSON and as an exit code. Pure.
#pragma once

#include "heartbeat/cli/import/plan/plan.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>
#include <vector>

namespace inquest::cli::importing {

struct Report {
    std::string source;   ///< the word behind `inquest import`
    std::string manager;  ///< what people call the other manager
    bool is_undo = false;
    bool is_for_real = false;
    Plan plan{};
};

std::string report_text(const Screen& screen, const Report& report);
Json report_json(const Report& report);
wire::Exit report_exit(const Report& report);

/// Takes the results from the report of `node`. Returns its items with work that the report lacks.
std::vector<Item*> merge_report(const Json& report, const std::string& node, Plan& plan);

}  // namespace inquest::cli::importing
