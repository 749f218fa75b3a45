#include "heartbeat/cli/setup/path_proposals.hpp"

#include "heartbeat/config/address.hpp"
#include "heartbeat/core/settings/phrase.hpp"
#include "netmon/bonds.hpp"
#include "netmon/hca.hpp"
#include "netmon/network.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace inquest::cli::setup {
namespace {

using netmon::Link;
using Ports = std::vector<const Link*>;

/// The ends of cables below a link. The ports of guests on a bridge are none.
Ports ports_below(const netmon::Table& table, const Link& link) {
    if (link.kind == "tun" || link.kind == "dummy" || link.name == "lo") return {};
    const Link* lower = link.kind == "veth" ? nullptr : table.link(link.lower);
    if (lower != nullptr && lower != &link) return ports_below(table, *lower);
    if (!link.bond && link.kind != "bridge") return {&link};
    Ports ports;
    for (const auto& [index, below] : table.links()) {
        if (below.master != link.index || (below.kind == "veth" && !link.bond)) continue;
        for (const Link* port : ports_below(table, below)) ports.push_back(port);
    }
    return ports;
}

bool ends_at_open_vswitch(const Ports& ports) {
    return std::any_of(ports.begin(), ports.end(),
                       [](const Link* port) { return netmon::is_open_vswitch(*port); });
}

std::string lettered(const std::string& stem, std::size_t count) {
    constexpr std::size_t letters = 26;
    return stem + "-" +
           (count < letters ? std::string(1, static_cast<char>('a' + count))
                            : std::to_string(count + 1));
}

class Proposer {
 public:
    explicit Proposer(const Hardware& hardware) : hardware_(hardware) {}

    void add_network(const netmon::Address& address) {
        const Link* link = hardware_.network.link(address.link);
        if (link == nullptr || !config::parse_address(address.text)) return;
        const Ports ports = ports_below(hardware_.network, *link);
        if (ports.empty()) return;
        const netmon::HcaPort* card = netmon::hca_port_of(hardware_.rdma, *link);
        const bool is_infiniband = card != nullptr && card->layer == "InfiniBand";
        PathProposal path{.name = next_name(is_infiniband ? "ib" : "lan"),
                          .address = (is_infiniband ? "rdma:" : "") + address.text,
                          .fate = fate_of(ports),
                          .device = link->name,
                          .remark = drawback(address, *link, ports)};
        path.is_recommended = path.remark.empty();
        if (path.is_recommended) path.remark = description(*link, ports, card);
        all.push_back(path);
        if (!path.is_recommended) return;
        taken_.put(*link);
        taken_.put(address);
        for (const Link* port : ports) {
            users_[port] = path.name;
            add_leg(*port);
        }
    }

    void add_disk(const std::string& device) {
        const std::string name = next_name("san");
        all.push_back({name, "slot-1", name, device, "is overwritten if you choose it", false});
    }

    std::vector<PathProposal> all;

 private:
    std::string next_name(const std::string& stem) { return lettered(stem, counts_[stem]++); }

    /// One name for each switch that LLDP reports, for each other cable, and for all of Open
    /// vSwitch.
    std::string fate_of(const Ports& ports) {
        if (ends_at_open_vswitch(ports)) return "ovs";
        std::set<std::string> ends;
        for (const Link* port : ports) {
            const auto& heard = hardware_.switches;
            const auto found = std::find_if(heard.begin(), heard.end(), [&](const SwitchPort& one) {
                return one.interface == port->name;
            });
            ends.insert(found == heard.end() ? port->name : found->chassis);
        }
        std::string& fate = fates_[ends];
        if (fate.empty()) fate = next_name(ends.size() == 1 ? "sw" : "bond");
        return fate;
    }

    std::string drawback(const netmon::Address& address, const Link& link,
                         const Ports& ports) const {
        if (link.carrier != netmon::Carrier::good) return "has no carrier";
        for (const Link* port : ports) {
            if (users_.contains(port)) return "shares " + port->name + " with " + users_.at(port);
        }
        const Link* other = netmon::link_to(taken_, address.text);
        return other == nullptr ? "" : "is in the subnet of " + other->name;
    }

    static std::string description(const Link& link, const Ports& ports,
                                   const netmon::HcaPort* card) {
        if (ends_at_open_vswitch(ports)) return "cannot see below Open vSwitch";
        if (card != nullptr)
            return (card->layer == "InfiniBand" ? "InfiniBand card " : "RoCE card ") + card->device;
        std::vector<std::string> names;
        for (const Link* port : ports) names.push_back(port->name);
        return ports.front() == &link ? "" : "over " + listing(names);
    }

    /// In the other modes the switch chooses the member on which a frame arrives. IPoIB carries no
    /// Ethernet frames.
    void add_leg(const Link& port) {
        if (port.is_ipoib()) return;
        const Link* above = hardware_.network.link(port.master);
        if (above != nullptr && above->bond && above->bond->mode == netmon::BondMode::active_backup)
            all.push_back({next_name("leg"), "dev:" + port.name, fate_of({&port}), port.name,
                           "member of " + above->name});
    }

    const Hardware& hardware_;
    netmon::Table taken_;  ///< the recommended addresses
    std::map<const Link*, std::string> users_;
    std::map<std::set<std::string>, std::string> fates_;
    std::map<std::string, std::size_t> counts_;
};

}  // namespace

std::string PathProposal::plain_address() const {
    return address.starts_with("rdma:") ? address.substr(address.find(':') + 1) : address;
}

std::vector<PathProposal> propose_paths(const Hardware& hardware) {
    Proposer proposer(hardware);
    for (const netmon::Address& address : hardware.network.addresses())
        proposer.add_network(address);
    for (const std::string& disk : hardware.disks) proposer.add_disk(disk);
    return proposer.all;
}

std::string guess_address(const std::string& own, const std::string& known) {
    if (own.starts_with("dev:")) return own;
    const char separator = own.find(':') == std::string::npos ? '.' : ':';
    const std::size_t host = known.rfind(separator);
    return host == std::string::npos ? ""
                                     : own.substr(0, own.rfind(separator)) + known.substr(host);
}

}  // namespace inquest::cli::setup
