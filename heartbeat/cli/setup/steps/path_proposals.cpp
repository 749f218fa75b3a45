#include "heartbeat/cli/setup/steps/path_proposals.hpp"

#include "heartbeat/cli/setup/steps/leg_paths.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "netmon/bonds.hpp"
#include "netmon/hca.hpp"
#include "netmon/network.hpp"
#include "netmon/routed.hpp"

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

/// The links of each routed address. The peers are not known yet, so they are taken to be the hosts
/// with a route of their own whose addresses differ from this node's only in the last part.
std::map<std::string, Ports> find_meshes(const Hardware& hardware) {
    std::map<std::string, Ports> meshes;
    for (const netmon::Address& own : hardware.network.addresses()) {
        if (!config::parse_address(own.text) || !netmon::is_routed(hardware.network, own.text))
            continue;
        std::vector<netmon::Way> ways;
        for (const netmon::Way& way : hardware.host_routes) {
            if (guess_address(own.text, way.destination.to) == way.destination.to)
                ways.emplace_back(way).destination.from = own.text;
        }
        meshes[own.text] = netmon::routed_links(hardware.network, own.text, ways);
    }
    return meshes;
}

bool is_point_to_point(const netmon::Address& address) {
    return address.prefix_bits >= (address.text.find(':') == std::string::npos ? 30 : 126);
}

std::string port_names(const Ports& ports) {
    std::vector<std::string> names;
    for (const Link* port : ports) names.push_back(port->name);
    return listing(names);
}

class Proposer {
 public:
    explicit Proposer(const Hardware& hardware)
        : hardware_(hardware), meshes_(find_meshes(hardware)) {}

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
        for (const Link* port : ports) path.cards.push_back(port->name);
        // Its letter stays used, because answer files name the later networks by theirs.
        if (meshes_.contains(address.text)) return;
        path.is_recommended = path.remark.empty();
        if (path.is_recommended) path.remark = description(*link, ports, card);
        all.push_back(path);
        if (!path.is_recommended) return;
        taken_.put(*link);
        taken_.put(address);
        for (const Link* port : ports) {
            users_[port] = path.name;
            add_leg(*link, *port);
        }
    }

    void add_meshes() {
        for (const auto& [address, links] : meshes_) add_mesh(address, links);
    }

    void add_disk(const std::string& device) {
        const std::string name = next_name("san");
        all.push_back({name, "slot-1", name, device, "is overwritten if you choose it", false});
    }

    std::vector<PathProposal> all;

 private:
    std::string next_name(const std::string& stem) { return lettered(stem, counts_[stem]++); }

    void add_mesh(const std::string& address, const Ports& links) {
        const Link* const home = netmon::link_of(hardware_.network, {PathId(), "", address});
        if (home == nullptr) return;
        Ports ports;
        for (const Link* link : links) {
            for (const Link* port : ports_below(hardware_.network, *link)) ports.push_back(port);
        }
        const bool has_carrier = std::any_of(ports.begin(), ports.end(), [](const Link* port) {
            return port->carrier == netmon::Carrier::good;
        });
        const std::string flaw = ports.empty()  ? "has no route to another node"
                                 : !has_carrier ? "has no carrier"
                                                : shared_port(ports);
        all.push_back({.name = next_name("mesh"),
                       .address = address,
                       .fate = fate_of(ports, "fabric"),
                       .device = home->name,
                       .remark = flaw.empty() ? "routed over " + port_names(links) : flaw,
                       .is_recommended = flaw.empty()});
        if (!flaw.empty()) return;
        for (const Link* port : ports) users_[port] = all.back().name;
    }

    /// One name for each switch that LLDP reports, for each other cable, and for all of Open
    /// vSwitch.
    std::string fate_of(const Ports& ports, const char* stem_of_several = "bond") {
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
        if (fate.empty()) fate = next_name(ends.size() == 1 ? "sw" : stem_of_several);
        return fate;
    }

    std::string shared_port(const Ports& ports) const {
        for (const Link* port : ports) {
            if (users_.contains(port)) return "shares " + port->name + " with " + users_.at(port);
        }
        return "";
    }

    std::string drawback(const netmon::Address& address, const Link& link,
                         const Ports& ports) const {
        if (link.carrier != netmon::Carrier::good) return "has no carrier";
        if (std::string shared = shared_port(ports); !shared.empty()) return shared;
        for (const auto& [routed, links] : meshes_) {
            if (is_point_to_point(address) && std::count(links.begin(), links.end(), &link) > 0)
                return "is one link of a mesh";
        }
        const Link* other = netmon::link_to(taken_, address.text);
        return other == nullptr ? "" : "is in the subnet of " + other->name;
    }

    static std::string description(const Link& link, const Ports& ports,
                                   const netmon::HcaPort* card) {
        if (ends_at_open_vswitch(ports)) return "cannot see below Open vSwitch";
        if (card != nullptr)
            return (card->layer == "InfiniBand" ? "InfiniBand card " : "RoCE card ") + card->device;
        return ports.front() == &link ? "" : "over " + port_names(ports);
    }

    /// In the other modes the switch chooses the member on which a frame arrives. IPoIB carries no
    /// Ethernet frames.
    void add_leg(const Link& top, const Link& port) {
        if (port.is_ipoib()) return;
        const Link* above = hardware_.network.link(port.master);
        if (above != nullptr && above->bond && above->bond->mode == netmon::BondMode::active_backup)
            all.push_back({next_name("leg"), "dev:" + port.name, fate_of({&port}), port.name,
                           "member of " + above->name, true,
                           leg_tag(hardware_.network, top, port)});
    }

    const Hardware& hardware_;
    std::map<std::string, Ports> meshes_;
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
    proposer.add_meshes();
    for (const std::string& disk : hardware.disks) proposer.add_disk(disk);
    return proposer.all;
}

std::set<std::string> guest_addresses(const netmon::Table& table) {
    std::set<const Link*> shared;
    for (const auto& [index, link] : table.links()) {
        if (link.kind != "bridge" && link.kind != "macvtap" && !netmon::is_open_vswitch(link))
            continue;
        const Ports ports = ports_below(table, link);
        shared.insert(ports.begin(), ports.end());
    }
    const auto is_shared = [&](const Link* port) { return shared.contains(port); };
    std::set<std::string> addresses;
    for (const netmon::Address& address : table.addresses()) {
        const Link* link = table.link(address.link);
        if (link != nullptr &&
            (link->kind == "bridge" || std::ranges::any_of(ports_below(table, *link), is_shared)))
            addresses.insert(address.text);
    }
    return addresses;
}

bool is_switched_ethernet(const PathProposal& path) {
    return !path.address.starts_with("slot-") && !path.address.starts_with("rdma:") &&
           !path.fate.starts_with("fabric-");
}

bool may_have_two_switches(const std::vector<PathProposal>& paths) {
    std::set<std::string> fates;
    for (const PathProposal& path : paths) {
        if (is_switched_ethernet(path)) fates.insert(path.fate);
    }
    return fates.size() > 1 || std::ranges::any_of(fates, may_span_switches);
}

void put_on_one_switch(std::vector<PathProposal>& paths) {
    std::set<std::string> others;
    for (const PathProposal& path : paths) {
        if (!is_switched_ethernet(path)) others.insert(path.fate);
    }
    std::size_t letter = 0;
    while (others.contains(lettered("sw", letter))) ++letter;
    for (PathProposal& path : paths) {
        if (is_switched_ethernet(path)) path.fate = lettered("sw", letter);
    }
}

Keys addresses_on(const ClusterState& state, const std::string& path) {
    Keys all;
    for (const AgreedMember& member : state.members) {
        for (const PathAddress& one : member.addresses) {
            if (state.paths.at(one.path.value).name == path) all[member.name] = one.address;
        }
    }
    return all;
}

std::string other_holder(const Keys& taken, const std::string& name, const std::string& address) {
    for (const auto& [holder, theirs] : taken) {
        if (holder != name && theirs == address && !address.starts_with("dev:")) return holder;
    }
    return "";
}

Check free_address(const Keys& taken, const std::string& name) {
    return [&taken, &name](const std::string& address) {
        const std::string holder = other_holder(taken, name, address);
        return holder.empty() ? std::nullopt : Objection(Error{holder + " has that address"});
    };
}

std::string free_slot(const Keys& taken) {
    int slot = 1;
    while (!other_holder(taken, "", "slot-" + std::to_string(slot)).empty()) ++slot;
    return "slot-" + std::to_string(slot);
}

std::string guess_address(const std::string& own, const std::string& known) {
    if (own.starts_with("dev:")) return own;
    const char separator = own.find(':') == std::string::npos ? '.' : ':';
    const std::size_t host = known.rfind(separator);
    return host == std::string::npos ? ""
                                     : own.substr(0, own.rfind(separator)) + known.substr(host);
}

}  // namespace inquest::cli::setup
