#include "heartbeat/cli/text/doctor_findings.hpp"

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/health/code.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

bool only_doctor_sees(const api::Check& check) {
    const health::Row* row = health::find_row(check.code);
    return row != nullptr && row->source == health::Source::doctor;
}

api::Finding finding_of_check(const api::Check& check, const std::string& node) {
    const bool is_own = check.subject.empty(), is_public = check.public_what.empty();
    const std::string_view predicate = health::find_row(check.code)->predicate;
    const std::string what =
        predicate.empty() ? fmt::format("{} does not pass the check \"{}\"", node, check.name)
                          : fmt::format("{} {}", is_own ? node : check.subject, predicate);
    return health::finding_of_any(
        check.code,
        {.subject = clean(is_own ? node + "/" + check.name : check.subject),
         .node = is_own || health::find_row(check.code)->on_node != 0 ? node : "",
         .what = clean(what),
         .cause = clean(is_public ? check.what : check.public_what),
         .remedy = is_public ? clean(check.remedy) : "Follow the advice of `inquest doctor`."});
}

/// Rows of one name become one finding, which quotes the first few of them.
void merge_checked(std::vector<api::Finding>& all, api::Finding finding) {
    constexpr std::size_t text_bytes_max = 800;
    const auto known = std::ranges::find_if(all, [&](const api::Finding& one) {
        return one.code == finding.code && one.subject == finding.subject;
    });
    if (known == all.end()) {
        all.push_back(std::move(finding));
    } else if (known->cause.size() + known->remedy.size() < text_bytes_max) {
        if (known->cause.find(finding.cause) == std::string::npos)
            known->cause += "; " + finding.cause;
        if (known->remedy.find(finding.remedy) == std::string::npos)
            known->remedy += " " + finding.remedy;
    }
}

/// A row knows only that a node is missing; the list knows the stage, and whether it is planned.
bool says_the_same(const api::Check& check, const api::Finding& finding) {
    if (check.code == "node-lost")
        return finding.subject == check.subject && (health::row_of(finding).is & health::away) != 0;
    return health::topic_of({.subject = check.subject, .code = check.code}) ==
           health::topic_of(finding);
}

void point_to_item(api::Check& check, const api::Item& item, const std::string& self) {
    const bool is_item = says_the_same(check, item);
    const auto effect = std::ranges::find_if(
        item.effects, [&](const api::Finding& one) { return says_the_same(check, one); });
    if (!is_item && effect == item.effects.end()) return;
    check.code = is_item ? item.code : effect->code;
    const health::Causes kinds = health::row_of(item).is;
    if (((kinds & health::away) != 0 && item.node != self) ||
        ((kinds & health::cut) != 0 && !is_item))
        check.remedy = fmt::format("{}; see {} in `inquest health`", item.what, item.code);
}

}  // namespace

void complete_codes(api::Checks& checks, const api::Status& status) {
    const auto absent = std::ranges::find_if(status.peers, [](const api::Peer& peer) {
        return !api::is_up(peer) && peer.role != Role::witness &&
               peer.standing != api::Standing::invited;
    });
    for (api::Check& check : checks) {
        if (!check.is_fault()) continue;
        const bool has_failed = check.state == api::Check::failed;
        if (check.code.empty()) check.code = has_failed ? "check-failed" : "check-advice";
        // Ceph warns for as long as a node with a monitor or an OSD is away.
        if (check.code == "ceph-health" && !has_failed && absent != status.peers.end()) {
            check.code = "node-lost";
            check.subject = absent->name;
        }
    }
}

api::HostReport checked_report(const api::Checks& checks, const std::string& node) {
    api::HostReport report{.node = node};
    for (const api::Check& check : checks) {
        if (only_doctor_sees(check)) merge_checked(report.findings, finding_of_check(check, node));
    }
    for (api::Finding& finding : report.findings)
        finding.remedy += fmt::format("{}`inquest doctor` as root on {} checks again.",
                                      finding.remedy.empty() ? "" : " ",
                                      finding.subject.starts_with(node + "/") ? node : "each node");
    std::ranges::stable_sort(report.findings, std::greater<>(), &api::Finding::severity);
    while (api::to_json(report).size() > checked_bytes_max) report.findings.pop_back();
    return report;
}

void point_to_causes(api::Checks& checks, const api::Health& list) {
    for (api::Check& check : checks) {
        if (!check.is_fault() || only_doctor_sees(check)) continue;
        for (const auto* items : {&list.findings, &list.advice, &list.muted}) {
            for (const api::Item& item : *items) point_to_item(check, item, list.node);
        }
    }
}

}  // namespace inquest::cli
