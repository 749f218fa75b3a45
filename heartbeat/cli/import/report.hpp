// A plan, or its result, as text, as JSON and as an exit code. Pure.
#pragma once

#include "heartbeat/cli/import/plan/plan.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>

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

/// Takes what another node's report says of the item. False if it does not have the item.
bool update_from_json(const Json& report, Item& item);

}  // namespace inquest::cli::importing
