#include "heartbeat/cli/text/doctor_text.hpp"

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/health/code.hpp"

#include <algorithm>

namespace inquest::cli {
namespace {

/// The counts of refused heartbeats by reason, without the zeros.
std::string refused_text(const Screen& screen, const api::CountsByReason& refused) {
    std::string list;
    for (const auto& [reason, count] : refused) {
        if (count > 0)
            list += (list.empty() ? "" : ", ") + std::to_string(count) + " " + clean(reason);
    }
    return list.empty() ? "" : "\n" + paragraph("Heartbeats refused: ", list, screen.width);
}

bool is_fault_on(const api::Item& item, const std::string& node) {
    if (item.node != node) return false;
    return !health::has_code(item, "maintenance") ||
           std::ranges::any_of(item.effects, [&](const api::Finding& effect) {
               return effect.node == node && effect.severity > api::Severity::advice &&
                      (health::row_of(effect).is & health::closed) == 0;
           });
}

}  // namespace

std::string doctor_text(const Screen& screen, const api::Doctor& doctor) {
    Column states{"state", {}}, names{"check", {}}, findings{"finding", {}};
    for (const api::Check& check : doctor.checks) {
        const std::string state(word(check.state));
        states.cells.push_back(paint(screen, tone_of(state), state));
        names.cells.push_back(clean(check.name));
        findings.cells.push_back(clean(check.what) +
                                 (check.remedy.empty() ? "" : "\n-> " + clean(check.remedy)));
    }
    return table(screen, {states, names, findings}) + refused_text(screen, doctor.refused);
}

wire::Exit doctor_exit(const api::Checks& checks, const api::Health& list) {
    if (std::ranges::count(checks, api::Check::failed, &api::Check::state) > 0)
        return wire::Exit::failed;
    const auto is_here = [&](const api::Item& item) { return is_fault_on(item, list.node); };
    return std::ranges::any_of(checks, &api::Check::is_fault) ||
                   std::ranges::any_of(list.findings, is_here)
               ? wire::Exit::degraded
               : wire::Exit::healthy;
}

}  // namespace inquest::cli
