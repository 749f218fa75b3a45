#include "heartbeat/cli/remote/host.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/text/reply.hpp"

#include <algorithm>
#include <strings.h>

namespace inquest::cli::remote {

Host this_host(const std::string& name) { return {.name = name, .is_local = true}; }

std::vector<Host> proxmox_hosts() {
    constexpr std::size_t members_bytes_max = 1024 * 1024;
    const std::string text = files::read_start("/etc/pve/.members", members_bytes_max).value_or("");
    const Json members = parse_reply(text).value_or(Json());
    const std::string self = text_of(members, "nodename");
    const Json& nodes = object_of(members, "nodelist");
    std::vector<Host> hosts;
    for (const auto& node : nodes.items()) {
        const std::string ip = text_of(node.value(), "ip");
        hosts.push_back(
            {node.key(), {ip.empty() ? node.key() : ip}, node.key() == self, node.key()});
    }
    if (hosts.empty() && !self.empty()) hosts.push_back(this_host(self));
    std::ranges::sort(hosts, {}, &Host::name);
    return hosts;
}

Host host_named(const std::string& name) {
    for (const Host& host : proxmox_hosts()) {
        // A member's name is in lower case.
        if (::strcasecmp(host.name.c_str(), name.c_str()) == 0) return host;
    }
    return {name, {name}};
}

Host member_host(const config::HostConfig& config, const std::string& name) {
    if (config.member(config.self).name == name) return this_host(name);
    Host host = host_named(name);
    if (host.is_local) host = {name, {name}};
    host.name = name;
    for (const config::Endpoint& endpoint : config.endpoints) {
        const config::Address& address = endpoint.address;
        if (config.member(endpoint.member).name == name && config::is_ip(address) &&
            !config::is_loopback(address) && std::ranges::count(host.addresses, address.text) == 0)
            host.addresses.push_back(address.text);
    }
    // The cluster knows its addresses better than DNS does.
    if (host.proxmox_name.empty())
        std::rotate(host.addresses.begin(), host.addresses.begin() + 1, host.addresses.end());
    return host;
}

}  // namespace inquest::cli::remote
