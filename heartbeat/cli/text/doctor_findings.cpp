#include "heartbeat/cli/text/doctor_findings.hpp"

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/health/checks.hpp"
#include "heartbeat/health/code.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

api::Finding finding_of_check(const api::Check& check, const std::string& node) {
    const bool is_own = check.subject.empty(), is_public = check.public_what.empty();
    const std::string_view predicate = health::find_row(check.code)->predicate;
    const std::string what =
        predicate.empty() ? fmt::format("{} does not pass the check \"{}\"", node, check.name)
                          : fmt::format("{} {}", is_own ? node : check.subject, predicate);
    // Stored mutes name this subject, so "n1//etc/pve" keeps both slashes.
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

/// cluster.toml does not say who is only invited. Such a node gets its levels from its own setup.
void excuse_invited(api::Check& check, const api::Status& status) {
    for (const api::Peer& peer : status.peers) {
        if (peer.standing != api::Standing::invited ||
            check.what.find("nothing switches " + peer.name + " off") == std::string::npos)
            continue;
        check.state = api::Check::skipped;
        check.remedy = peer.name + " has not joined; `inquest setup` there sets its levels";
    }
}

}  // namespace

void complete_codes(api::Checks& checks, const api::Status& status) {
    const auto absent = std::ranges::find_if(status.peers, [](const api::Peer& peer) {
        return !api::is_up(peer) && peer.role != Role::witness &&
               peer.standing != api::Standing::invited;
    });
    for (api::Check& check : checks) {
        excuse_invited(check, status);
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
        if (health::is_probe_fault(check))
            merge_checked(report.findings, finding_of_check(check, node));
    }
    for (api::Finding& finding : report.findings)
        finding.remedy += fmt::format("{}`inquest doctor` as root on {} checks again.",
                                      finding.remedy.empty() ? "" : " ",
                                      finding.subject.starts_with(node + "/") ? node : "each node");
    std::ranges::stable_sort(report.findings, std::greater<>(), &api::Finding::severity);
    while (api::to_json(report).size() > checked_bytes_max) report.findings.pop_back();
    return report;
}

}  // namespace inquest::cli
