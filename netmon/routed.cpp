#include "netmon/routed.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <string>

namespace inquest::netmon {
namespace {

bool has_no_cable(const Link* link) {
    return link != nullptr && (link->name == "lo" || link->kind == "dummy");
}

std::set<LinkIndex> links_with(const Table& table, std::string_view address) {
    std::set<LinkIndex> found;
    for (const Address& own : table.addresses()) {
        if (own.text == address) found.insert(own.link);
    }
    return found;
}

bool is_usable_somewhere(const Table& table, std::string_view address) {
    return std::any_of(table.addresses().begin(), table.addresses().end(), [&](const Address& own) {
        return own.text == address && own.state == AddressState::usable;
    });
}

}  // namespace

bool is_routed(const Table& table, std::string_view address) {
    if (address.empty() || address.starts_with("127.") || address == "::1") return false;
    const std::set<LinkIndex> links = links_with(table, address);
    return links.size() > 1 || (links.size() == 1 && has_no_cable(table.link(*links.begin())));
}

std::vector<const Link*> routed_links(const Table& table, std::string_view address,
                                      std::span<const Way> ways) {
    std::set<LinkIndex> indexes = links_with(table, address);
    for (const Way& way : ways) {
        if (way.destination.from == address) indexes.insert(way.by);
    }
    std::vector<const Link*> links;
    for (const LinkIndex index : indexes) {
        const Link* const link = table.link(index);
        if (link != nullptr && !has_no_cable(link)) links.push_back(link);
    }
    return links;
}

void drop_fallback_routes(const Table& table, std::span<const Wanted> paths, std::span<Way> ways) {
    for (Way& way : ways) {
        if (!way.is_default || !is_routed(table, way.destination.from)) continue;
        const bool is_taken = std::any_of(paths.begin(), paths.end(), [&](const Wanted& path) {
            return !is_routed(table, path.address) &&
                   links_with(table, path.address).contains(way.by);
        });
        if (!is_taken) continue;
        way.by = no_link;
        way.router.clear();
    }
}

Judgement judge_with_routes(const Table& table, const Wanted& wanted, std::span<const Way> ways) {
    if (!is_routed(table, wanted.address) || !is_usable_somewhere(table, wanted.address))
        return judge(table, wanted);
    std::set<std::string> faults;
    for (const Way& way : ways) {
        if (way.destination.path == wanted.path && way.destination.from == wanted.address)
            faults.insert(route_fault(table, way));
    }
    if (faults.empty() || faults.contains("")) return {Fault::none, any_link, ""};
    return {Fault::no_route, any_link,
            fmt::format("no peer can be reached ({})", fmt::join(faults, ", "))};
}

}  // namespace inquest::netmon
