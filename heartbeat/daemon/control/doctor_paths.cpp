// The rows of `inquest doctor` on this node's ends of the paths, and on the links below them.
#include "heartbeat/daemon/control/doctor_checks.hpp"
#include "heartbeat/daemon/control/link_replies.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

namespace inquest::daemon {
namespace {

const char* link_code(const ReplyContext& k, const netmon::Finding& link) {
    if (link.is_slow_lacp) return "lacp-slow";
    const bool is_of_route =
        std::ranges::count(k.config.cluster.paths, link.name, &PathConfig::name) > 0;
    return is_of_route ? "path-down" : "";
}

}  // namespace

void check_paths(const ReplyContext& k, api::Checks& checks) {
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        if (!k.traffic.port(i).is_here() || !k.traffic.port(i).good()) continue;
        const std::string& path = k.config.cluster.paths[i].name;
        for (const Port::Check& found : k.traffic.port(i).checks()) {
            const auto state = found.remedy.empty() ? api::Check::ok : api::Check::warning;
            checks.push_back({found.subject + " " + path, state, found.what, found.remedy});
        }
    }
}

void check_links(const ReplyContext& k, api::Checks& checks) {
    for (const netmon::Finding& link : link_findings(k)) {
        // `status` has these as `shared_paths`.
        if (link.joins_paths) continue;
        const auto state = link.is_fault() ? api::Check::warning : api::Check::ok;
        checks.push_back(api::Check{link.name, state, link.what, link.remedy}.coded(
            link_code(k, link), link.is_path_down ? link.name : ""));
    }
}

}  // namespace inquest::daemon
