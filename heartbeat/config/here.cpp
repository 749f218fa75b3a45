#include "heartbeat/config/here.hpp"

#include "heartbeat/base/ip_address.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <cstddef>
#include <ifaddrs.h>
#include <memory>
#include <netinet/in.h>
#include <optional>

namespace inquest::config {
namespace {

using Here = std::vector<LocalAddress>;

/// The interfaces that carry `address`: more than one where a person configured it twice.
std::vector<std::string> carriers(const Here& here, const Address& address) {
    std::vector<std::string> names;
    for (const LocalAddress& local : here) {
        if (local.address == address.text) names.push_back(local.interface);
    }
    return names;
}

bool used(const HostConfig& config, const Endpoint& end) {
    return end.member == config.self && is_ip(end.address) &&
           config.cluster.paths[end.path.value].admin == Switched::on;
}

/// The other member whose address is here, where none of this node's is.
const Endpoint* other_node(const HostConfig& config, const Here& here) {
    const Endpoint* other = nullptr;
    for (const Endpoint& end : config.endpoints) {
        if (!is_ip(end.address) || is_loopback(end.address) || carriers(here, end.address).empty())
            continue;
        if (end.member == config.self) return nullptr;
        if (other == nullptr) other = &end;
    }
    return other;
}

Complaint wrong_node(const HostConfig& config, const Endpoint& other) {
    const std::string& name = config.member(other.member).name;
    return {Severity::error,
            "node.toml",
            config.self_line,
            "node",
            "this looks like the file of another node: this host has the address " +
                other.address.text + " of " + name + " and none of " +
                config.member(config.self).name + "'s",
            "set node = \"" + name + "\", or put the right file there"};
}

std::optional<Complaint> misplaced(const HostConfig& config, const Endpoint& end, const Here& here,
                                   Severity of_absence) {
    const std::string& path = config.cluster.paths[end.path.value].name;
    const Interface& wanted = config.interfaces[end.path.value];
    const std::vector<std::string> found = carriers(here, end.address);
    const std::string key = "interface." + path;
    if (found.empty() && wanted.name.empty()) {
        return Complaint{
            of_absence,
            "cluster.toml",
            end.line,
            end.key,
            "no interface of this host has the address " + end.address.text,
            of_absence == Severity::warning
                ? "the path is blind until an interface has it"
                : "correct it; or, if its interface is absent only today, name that under "
                  "[interface] in node.toml"};
    }
    if (found.empty()) {
        return Complaint{
            Severity::warning,
            "node.toml",
            wanted.line,
            key,
            wanted.name + " does not have the address " + end.address.text +
                " now, so the path is blind",
            "bring the interface up with that address, if `inquest config show` has it too"};
    }
    if (wanted.name.empty() || std::count(found.begin(), found.end(), wanted.name) > 0) {
        return std::nullopt;
    }
    return Complaint{
        Severity::warning,
        "node.toml",
        wanted.line,
        key,
        "the address " + end.address.text + " is on " + found.front() + ", not on " + wanted.name,
        "set it to \"" + found.front() + "\", or move the address"};
}

}  // namespace

Result<std::vector<LocalAddress>> addresses_here() {
    ifaddrs* list = nullptr;
    if (getifaddrs(&list) != 0) return failed(errno);
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner(list, freeifaddrs);
    std::vector<LocalAddress> here;
    for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
        const std::string label = entry->ifa_name;  // "eth0:1" for an alias
        const auto mask = ip_of(entry->ifa_netmask);
        if (const auto ip = ip_of(entry->ifa_addr))
            here.push_back(
                {label.substr(0, label.find(':')), ip->to_string(), mask ? mask->to_string() : ""});
    }
    return here;
}

Complaints misplaced(const HostConfig& config, const std::vector<LocalAddress>& here,
                     Absent absent) {
    if (const Endpoint* other = other_node(config, here)) return {wrong_node(config, *other)};
    const bool is_this_host =
        std::any_of(config.endpoints.begin(), config.endpoints.end(), [&](const Endpoint& end) {
            return used(config, end) && !carriers(here, end.address).empty();
        });
    const Severity of_absence =
        is_this_host && absent == Absent::tolerated ? Severity::warning : Severity::error;
    Complaints complaints;
    for (const Endpoint& end : config.endpoints) {
        if (!used(config, end)) continue;
        if (auto complaint = misplaced(config, end, here, of_absence))
            complaints.push_back(*complaint);
    }
    sort_by_place(complaints);
    return complaints;
}

bool is_in_subnet(const LocalAddress& local, const std::string& address) {
    const int family = local.address.find(':') == std::string::npos ? AF_INET : AF_INET6;
    std::array<unsigned char, sizeof(in6_addr)> own{}, mask{}, other{};
    if (inet_pton(family, local.address.c_str(), own.data()) != 1 ||
        inet_pton(family, local.netmask.c_str(), mask.data()) != 1 ||
        inet_pton(family, address.c_str(), other.data()) != 1)
        return false;
    for (std::size_t i = 0; i < mask.size(); ++i) {
        if (((own[i] ^ other[i]) & mask[i]) != 0) return false;
    }
    return true;
}

}  // namespace inquest::config
