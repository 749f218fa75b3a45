#include "heartbeat/health/checks.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/code.hpp"
#include "heartbeat/health/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::health {
namespace {

/// inquestd's rows of this code have remedies of their own, for a node that other levels protect.
constexpr std::string_view power_cut = "power-cut-no-failover";

/// The probe of a path sees only this node's end of it.
void add_silent_peers(const api::Status& status, api::Check& check) {
    constexpr std::string_view prefix = "path ";
    if (check.state != api::Check::ok || !check.name.starts_with(prefix)) return;
    const std::string path = check.name.substr(prefix.size());
    const std::vector<std::string> silent = silent_peers(status, path);
    if (silent.empty()) return;
    check.state = api::Check::warning;
    check.what += "; no heartbeats from " + listing(silent);
    check.code = "path-down";
    check.subject = path;
}

/// A row knows only that a node is missing; the list knows the stage, and whether it is planned.
bool is_row_of(const api::Check& check, const Finding& finding, const std::string& self) {
    const bool is_own_watchdog = check.name == "watchdog" && check.code == power_cut;
    if ((is_own_watchdog ? self : check.subject) != finding.subject) return false;
    return check.code == "node-lost" ? (row_of(finding).is & away) != 0
                                     : check.code == finding.code;
}

void take_remedy(api::Check& check, const api::Item& item, const std::string& self) {
    const bool is_item = is_row_of(check, item, self);
    const auto effect = std::ranges::find_if(
        item.effects, [&](const Finding& one) { return is_row_of(check, one, self); });
    if (!is_item && effect == item.effects.end()) return;
    const Finding& finding = is_item ? item : *effect;
    const Causes kinds = row_of(item).is;
    check.code = finding.code;
    if (((kinds & away) != 0 && item.node != self) || ((kinds & cut) != 0 && !is_item))
        check.remedy = fmt::format("{}; see {} in `inquest health`", item.what, item.code);
    else if (check.remedy.empty() || check.code == power_cut)
        check.remedy = finding.remedy;
}

}  // namespace

api::Check check_of(std::string name, const Finding& finding, const std::string& self) {
    const Fails fails = row_of(finding).fails;
    const bool has_failed =
        fails == Fails::everywhere || (fails == Fails::on_its_node && finding.node == self);
    return {.name = std::move(name),
            .state = has_failed ? api::Check::failed : api::Check::warning,
            .what = finding.what + ": " + finding.cause,
            .remedy = finding.remedy,
            .code = finding.code,
            .subject = finding.subject};
}

bool is_probe_fault(const api::Check& check) {
    const Row* row = find_row(check.code);
    return row != nullptr && row->source == Source::doctor;
}

api::Checks judged_checks(api::Checks probes, const api::Status& status,
                          const Assessment& assessment) {
    api::Checks checks = std::move(probes);
    // An inquestd of release 0.5 sends the rows of the rules too.
    std::set<std::pair<std::string, std::string>> sent;
    for (api::Check& check : checks) {
        add_silent_peers(status, check);
        if (check.is_fault()) sent.emplace(check.name, check.code);
    }
    for (const api::Check& check : assessment.checks) {
        if (!sent.contains({check.name, check.code})) checks.push_back(check);
    }
    const api::Health& list = assessment.list;
    for (api::Check& check : checks) {
        if (!check.is_fault() || is_probe_fault(check)) continue;
        // The list may lack these, for example without a daemon.
        if (check.code == "upgrade-unfinished") check.remedy = upgrade_remedy;
        if (check.code == "quorum-no-reserve") check.remedy = votes_remedy;
        if (check.code == "storage-uncovered") check.remedy = cover_remedy(check.subject);
        for (const auto* items : {&list.findings, &list.advice, &list.muted}) {
            for (const api::Item& item : *items) take_remedy(check, item, list.node);
        }
        // The list waits until it can tell a dead path from a missing node.
        if (check.remedy.empty() && (row_of({.code = check.code}).is & (away | cut | lossy)) != 0)
            check.remedy = "See `inquest status --matrix`.";
    }
    return checks;
}

}  // namespace inquest::health
