#include "heartbeat/cli/text/health_text.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <cstddef>
#include <map>
#include <vector>

namespace inquest::cli {
namespace {

/// "n3 is lost", "n2 and n3 have left", "7 nodes are suspect".
std::string nodes_in_state(const std::vector<std::string>& names, const std::string& state) {
    constexpr std::size_t named_max = 3;
    const bool one = names.size() == 1;
    const std::string who =
        names.size() > named_max ? fmt::format("{} nodes", names.size()) : listing(names);
    if (state == "left") return who + (one ? " has left" : " have left");
    return who + (one ? " is " : " are ") + (state.empty() ? "unknown" : state);
}

/// One clause for each verdict that the network faults do not explain.
std::vector<std::string> node_faults(const Json& status) {
    std::map<std::string, std::vector<std::string>> by_state;
    for (const Json& peer : list_of(status, "peers")) {
        const std::string verdict = text_of(peer, "verdict");
        const bool is_explained = verdict == "degraded" && !text_of(peer, "reason").empty() &&
                                  own_reason(status, peer).empty();
        if (verdict == "alive" || is_explained) continue;
        by_state[is_invited(peer) ? "invited" : verdict].push_back(text_of(peer, "name"));
    }
    std::vector<std::string> clauses;
    for (const auto& [state, names] : by_state) clauses.push_back(nodes_in_state(names, state));
    return clauses;
}

/// This node is up, since it has answered.
std::string nodes_up(const Json& status) {
    std::size_t all = 1;
    std::size_t up = 1;
    for (const Json& peer : list_of(status, "peers")) {
        if (is_invited(peer)) continue;
        ++all;
        if (is_up(peer)) ++up;
    }
    if (all == 1) return "1 node is up";
    if (up == all) return all == 2 ? "both nodes are up" : fmt::format("all {} nodes are up", all);
    return fmt::format("{} of {} nodes {} up", up, all, up == 1 ? "is" : "are");
}

}  // namespace

std::vector<std::string> network_faults(const Json& status) {
    std::vector<std::string> faults;
    for (const Json& fault : list_of(object_of(status, "matrix"), "faults")) {
        if (fault.is_string()) faults.push_back(clean(fault.get_ref<const std::string&>()));
    }
    return faults;
}

std::string health_text(const Screen& screen, const Json& status) {
    const std::vector<std::string> faults = network_faults(status);
    std::vector<std::string> clauses = node_faults(status);
    std::string list;
    if (faults.size() == 1) {
        clauses.push_back(faults.front());
    } else if (!faults.empty()) {
        clauses.push_back(fmt::format("{} network faults", faults.size()));
        for (const std::string& fault : faults) list += paragraph("  - ", fault, screen.width);
    }
    clauses.push_back(nodes_up(status));
    std::string text = join(clauses, "; ") + ".";
    // Names of nodes and paths keep their case.
    if (clauses.size() == 1 && text[0] >= 'a') text[0] = static_cast<char>(text[0] - 'a' + 'A');
    return paragraph("", text, screen.width) + list;
}

std::string own_reason(const Json& status, const Json& peer) {
    std::string reason = "; " + text_of(peer, "reason") + "; ";
    for (const std::string& fault : network_faults(status)) {
        const std::size_t at = reason.find("; " + fault + "; ");
        if (at != std::string::npos) reason.erase(at, fault.size() + 2);
    }
    return reason.size() < 4 ? "" : reason.substr(2, reason.size() - 4);
}

bool is_up(const Json& peer) {
    const std::string verdict = text_of(peer, "verdict");
    return verdict == "alive" || verdict == "degraded" || verdict == "partitioned";
}

bool is_invited(const Json& peer) { return text_of(peer, "standing") == "invited"; }

}  // namespace inquest::cli
