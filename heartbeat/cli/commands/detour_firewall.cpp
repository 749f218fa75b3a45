#include "heartbeat/cli/commands/detour_firewall.hpp"

#include "netmon/network.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fnmatch.h>
#include <optional>
#include <set>
#include <utility>

namespace inquest::cli {
namespace {

/// All that is known of a packet.
struct Arrival {
    std::string interface;
    std::string source;
};

/// For each rule that accepts it, what else that rule demands.
using Admissions = std::set<std::string>;

bool is_among(const std::string& value, const Json& pattern) {
    if (pattern.is_string())
        return ::fnmatch(pattern.get<std::string>().c_str(), value.c_str(), 0) == 0;
    const Json& set = list_of(pattern, "set");
    const Json& prefix = object_of(pattern, "prefix");
    const auto bits = number_of(prefix, "len");
    return (bits &&
            netmon::is_in_network(value, text_of(prefix, "addr"), static_cast<int>(*bits))) ||
           std::any_of(set.begin(), set.end(),
                       [&](const Json& one) { return is_among(value, one); });
}

/// Nothing if the arrival does not decide it, or it names a set.
std::optional<bool> is_met(const Json& match, const Arrival& arrival) {
    const Json& left = object_of(match, "left");
    const std::string key = text_of(object_of(left, "meta"), "key");
    const bool is_of_interface = key == "iifname" || key == "iif";
    const bool is_of_source = text_of(object_of(left, "payload"), "field") == "saddr";
    if ((!is_of_interface && !is_of_source) || text_of(match, "right").starts_with('@'))
        return std::nullopt;
    return is_among(is_of_interface ? arrival.interface : arrival.source,
                    match.value("right", Json())) != (text_of(match, "op") == "!=");
}

/// What the rule demands beyond the arrival; nothing if it does not apply.
std::optional<std::string> demands_of(const Json& rule, const Arrival& arrival) {
    std::string demands;
    for (const Json& part : list_of(rule, "expr")) {
        const std::optional<bool> met = is_met(object_of(part, "match"), arrival);
        if (met == false) return std::nullopt;
        if (!met && (part.contains("match") || part.contains("xt"))) demands += part.dump();
    }
    return demands;
}

/// Follows the packet through a chain of `table`. Returns true if some packets come out of it.
bool pass_chain(const Json& items, const Json& table, const std::string& chain,
                const Arrival& arrival, const std::string& demanded, Admissions& found) {
    bool has_returned = false;
    for (const Json& item : items) {
        const Json& rule = object_of(item, "rule");
        if (text_of(rule, "chain") != chain || text_of(rule, "table") != text_of(table, "table") ||
            text_of(rule, "family") != text_of(table, "family") || list_of(rule, "expr").empty())
            continue;
        const std::optional<std::string> demands = demands_of(rule, arrival);
        if (!demands) continue;
        const Json& verdict = list_of(rule, "expr").back();
        const std::string target = text_of(object_of(verdict, "jump"), "target") +
                                   text_of(object_of(verdict, "goto"), "target");
        if (verdict.contains("accept")) found.insert(demanded + *demands);
        const bool returns =
            target.empty() ? verdict.contains("return")
                           : pass_chain(items, table, target, arrival, demanded + *demands, found);
        const bool is_jump = verdict.contains("jump");
        const bool ends = is_jump ? !returns
                                  : returns || !target.empty() || verdict.contains("accept") ||
                                        verdict.contains("drop") || verdict.contains("reject");
        has_returned = has_returned || (returns && !is_jump);
        if (demands->empty() && ends) return has_returned;
    }
    return true;
}

/// The table that accepts more from the source on the path's own interface; empty: none.
std::string stricter_table(const Json& items, const Arrival& direct, const Arrival& detoured) {
    for (const Json& item : items) {
        const Json& chain = object_of(item, "chain");
        const char* const other_family =
            direct.source.find(':') == std::string::npos ? "ip6" : "ip";
        if (text_of(chain, "hook") != "input" || text_of(chain, "family") == other_family) continue;
        const auto admissions = [&](const Arrival& arrival) {
            Admissions found;
            if (pass_chain(items, chain, text_of(chain, "name"), arrival, "", found) &&
                text_of(chain, "policy") != "drop")
                found.insert("");
            return found;
        };
        const Admissions left = admissions(detoured);
        if (!left.contains("") && !std::ranges::includes(left, admissions(direct)))
            return text_of(chain, "table");
    }
    return "";
}

/// Such as firewalld's `meta nfproto ipv6 fib saddr . mark . iif oif missing drop`.
bool checks_reverse_path(const Json& item, bool is_ipv6) {
    const Json& rule = object_of(item, "rule");
    bool is_strict = false;
    for (const Json& part : list_of(rule, "expr")) {
        const Json& match = object_of(part, "match");
        if (text_of(match, "right") == (is_ipv6 ? "ipv4" : "ipv6")) return false;
        const Json& flags = list_of(object_of(object_of(match, "left"), "fib"), "flags");
        is_strict = is_strict || (std::count(flags.begin(), flags.end(), "saddr") > 0 &&
                                  std::count(flags.begin(), flags.end(), "iif") > 0);
    }
    return is_strict && text_of(rule, "family") != (is_ipv6 ? "ip" : "ip6");
}

/// The interface of an `rdma` path is its card.
std::string ip_interface(const api::Path& path) {
    const bool has_one =
        (path.kind == PathKind::udp || path.kind == PathKind::rdma) && !path.local.routed;
    return has_one && !path.local.links.empty() ? path.local.links.front().name : "";
}

std::optional<api::Check> firewall_fault(const Json& items, const api::Path& path,
                                         const api::Path& over) {
    const std::string own = ip_interface(path);
    const std::string other = ip_interface(over);
    if (own.empty() || other.empty() || &path == &over ||
        (!path.fate.empty() && path.fate == over.fate))
        return std::nullopt;
    const std::string name = "firewall for " + path.name;
    const bool is_ipv6 = path.local.address.find(':') != std::string::npos;
    if (std::any_of(items.begin(), items.end(),
                    [&](const Json& item) { return checks_reverse_path(item, is_ipv6); }))
        return api::Check{name, api::Check::warning,
                          "it checks the reverse path strictly, so a detour would never end",
                          "remove `iif` from its `fib saddr` rule; for firewalld, set "
                          "IPv6_rpfilter=no in /etc/firewalld/firewalld.conf"};
    for (const api::PathPeer& peer : path.peers) {
        const std::string table = stricter_table(items, {own, peer.address}, {other, peer.address});
        if (peer.address.empty() || table.empty()) continue;
        return api::Check{
            name, api::Check::warning,
            fmt::format("table {} accepts less from {} on {} than on {}, so a detour over {} would "
                        "lose traffic",
                        table, peer.address, other, own, over.name),
            fmt::format("accept the subnet of {} by its source address, and not by the interface; "
                        "`inquest setup` does that for ufw and firewalld",
                        path.name)};
    }
    return std::nullopt;
}

}  // namespace

api::Checks detour_firewall_checks(const Json& ruleset, const api::Paths& paths,
                                   const std::vector<std::string>& detour_over) {
    api::Checks checks;
    for (const api::Path& path : paths.paths) {
        for (const std::string& name : detour_over) {
            const api::Path* const over = api::find_path(paths, name);
            auto fault = over == nullptr
                             ? std::nullopt
                             : firewall_fault(list_of(ruleset, "nftables"), path, *over);
            if (!fault) continue;
            checks.push_back(std::move(*fault).coded("detour-blocked"));
            break;
        }
    }
    return checks;
}

}  // namespace inquest::cli
