#include "heartbeat/cli/text/lldp.hpp"

#include "heartbeat/cli/text/reply.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace inquest::cli {
namespace {

constexpr std::size_t ports_max = 256;

/// In json0 everything is a list, also what there is only one of.
const Json& first_of(const Json& object, const char* name) {
    static const Json nothing = Json::object();
    const Json& list = list_of(object, name);
    return list.empty() ? nothing : list.front();
}

std::string value_of(const Json& object, const char* name) {
    return text_of(first_of(object, name), "value");
}

/// Hosts speak LLDP too. One that says what it can do, and cannot bridge, is no switch.
bool may_be_switch(const Json& chassis) {
    const Json& abilities = list_of(chassis, "capability");
    return abilities.empty() ||
           std::any_of(abilities.begin(), abilities.end(), [](const Json& ability) {
               return text_of(ability, "type") == "Bridge" && flag_of(ability, "enabled");
           });
}

/// A KVM host bridges for its guests. At the other end of a plain cable, or of a switch that does
/// not speak itself, there may be a node of the cluster.
bool is_peer(const SwitchPort& port, const api::Paths& paths) {
    const std::string host = port.name.substr(0, port.name.find('.'));
    for (const api::Path& path : paths.paths) {
        for (const api::PathPeer& peer : path.peers) {
            const std::string& name = peer.name;
            if (!name.empty() && (name == host || name == port.name)) return true;
        }
    }
    return false;
}

/// Links that stand on others have no cable of their own.
bool is_cable(const api::Link& link) {
    constexpr std::array<std::string_view, 6> built{"bond", "bridge",  "vlan",
                                                    "team", "macvlan", "ipvlan"};
    return std::find(built.begin(), built.end(), link.kind) == built.end();
}

/// A path, and the one switch that takes it with it.
struct Ending {
    std::string path;
    std::string fate;
    std::set<std::string> cables;
    const SwitchPort* port = nullptr;  ///< one of those there
};

const SwitchPort* port_at(const std::vector<SwitchPort>& ports, const std::string& interface) {
    const auto found = std::find_if(ports.begin(), ports.end(), [&](const SwitchPort& port) {
        return port.interface == interface;
    });
    return found == ports.end() ? nullptr : &*found;
}

/// Only where all its cables are known to end at one switch: a bond over two outlives each.
std::vector<Ending> endings(const std::vector<SwitchPort>& ports, const api::Paths& paths) {
    std::vector<Ending> found;
    for (const api::Path& path : paths.paths) {
        Ending ending{.path = path.name, .fate = path.fate, .cables = {}};
        bool is_one = true;
        for (const api::Link& link : path.local.links) {
            if (!is_cable(link)) continue;
            const SwitchPort* port = port_at(ports, link.name);
            is_one = is_one && port != nullptr && !is_peer(*port, paths) &&
                     (ending.port == nullptr || ending.port->chassis == port->chassis);
            ending.port = port;
            ending.cables.insert(link.name);
        }
        if (is_one && ending.port != nullptr) found.push_back(std::move(ending));
    }
    return found;
}

std::string name_of(const SwitchPort& port) {
    return port.name.empty() ? port.chassis : port.name + " (" + port.chassis + ")";
}

/// A path over one leg of a bond is there to watch that leg, whoever else goes over it.
bool watches(const Ending& one, const Ending& other) {
    return std::includes(other.cables.begin(), other.cables.end(), one.cables.begin(),
                         one.cables.end());
}

void compare(const Ending& one, const Ending& other, api::Checks& checks) {
    if (watches(one, other) || watches(other, one)) return;
    const bool is_one_switch = one.port->chassis == other.port->chassis;
    const bool is_one_fate = !one.fate.empty() && one.fate == other.fate;
    const std::string both = one.path + " and " + other.path;
    // With one fate inquestd has said it already.
    if (is_one_switch && !is_one_fate)
        checks.push_back(
            api::Check{both, api::Check::warning,
                       "both end at the switch " + name_of(*one.port) + ", and cluster.toml says " +
                           one.fate + " and " + other.fate + ": they fail together",
                       "plug one of them into another switch, or give both the same `fate`"});
    if (!is_one_switch && is_one_fate)
        checks.push_back(
            api::Check{both, api::Check::ok,
                       "cluster.toml says " + one.fate + " for both, and here they end at " +
                           name_of(*one.port) + " and " + name_of(*other.port) +
                           ": if nothing else joins these, give each a `fate` of its own"});
}

}  // namespace

std::vector<SwitchPort> switch_ports(std::string_view lldpcli_json0) {
    std::vector<SwitchPort> found;
    const auto reply = parse_reply(lldpcli_json0);
    if (!reply) return found;
    for (const Json& interface : list_of(first_of(*reply, "lldp"), "interface")) {
        if (found.size() == ports_max) break;
        const Json& chassis = first_of(interface, "chassis");
        const Json& id = first_of(chassis, "id");
        const Json& port = first_of(interface, "port");
        SwitchPort told{.interface = text_of(interface, "name"),
                        .chassis = text_of(id, "type") + " " + text_of(id, "value"),
                        .name = value_of(chassis, "name"),
                        .port = value_of(port, "descr")};
        if (told.port.empty()) told.port = value_of(port, "id");
        if (told.interface.empty() || text_of(id, "value").empty()) continue;
        if (!may_be_switch(chassis)) continue;
        // A hub, or a switch that passes LLDP on: there is more than one, and nobody knows which.
        const auto known = std::find_if(found.begin(), found.end(), [&](const SwitchPort& each) {
            return each.interface == told.interface;
        });
        if (known == found.end())
            found.push_back(std::move(told));
        else if (known->chassis != told.chassis)
            known->chassis.clear();
    }
    std::erase_if(found, [](const SwitchPort& port) { return port.chassis.empty(); });
    return found;
}

api::Checks switch_checks(const std::vector<SwitchPort>& ports, const api::Paths& paths) {
    api::Checks checks;
    const std::vector<Ending> all = endings(ports, paths);
    for (const Ending& ending : all) {
        const bool is_one_cable = ending.cables.size() == 1;
        checks.push_back(api::Check{"switch of " + ending.path, api::Check::ok,
                                    name_of(*ending.port) +
                                        (is_one_cable ? ", port " + ending.port->port : "") +
                                        ", by LLDP"});
    }
    for (std::size_t one = 0; one < all.size(); ++one) {
        for (std::size_t other = one + 1; other < all.size(); ++other)
            compare(all[one], all[other], checks);
    }
    return checks;
}

}  // namespace inquest::cli
