// Observes the links of the guarded VMs: their ports in the link table, which the kernel's
// notifications keep current, the paths over those ports, and with `recovery.probe_vlans` the
// probes of the other nodes.
#pragma once

#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/port_listener.hpp"
#include "heartbeat/daemon/network/probe_socket.hpp"
#include "heartbeat/daemon/network/traffic.hpp"
#include "heartbeat/guests/port_evidence.hpp"
#include "heartbeat/guests/uplinks.hpp"
#include "heartbeat/guests/vlan_evidence.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::daemon {

class UplinkMonitor {
 public:
    struct Parts {
        const Identity& identity;
        const Node& node;
        const Links& links;
        const Traffic& traffic;  ///< has the keys
        const Membership& membership;
        Journal& journal;
    };

    UplinkMonitor(const Parts& parts, const std::filesystem::path& run)
        : parts_(parts), probing_(run, "inquestd", "cannot probe all VLANs of the guests") {}

    /// Call it with each status of the guard, which comes at least once a second. `preflight` is
    /// null while no guard has sent one.
    void update(const wire::Preflight* preflight, Instant now);
    const guests::Uplinks& uplinks() const { return uplinks_; }

 private:
    struct Observed {
        std::string label;
        std::uint16_t vlan = 0;
        guests::Uplink uplink;
        std::vector<const netmon::Link*> ports;  ///< those that work
        std::vector<const netmon::Link*> cards;  ///< below them
    };
    struct SuspectCard {
        explicit SuspectCard(const PortListener::Place& place) : listener(place) {}
        PortListener listener;
        guests::PortEvidence evidence;
    };
    struct SuspectVlan {
        explicit SuspectVlan(const PortListener::Place& place) : listener(place) {}
        PortListener listener;
        Instant open_until{};
    };
    /// By the digest of the label, which a probe carries.
    using Probed = std::map<std::uint32_t, Observed*>;

    std::vector<Observed> follow_ports(const wire::Preflight& preflight);
    Probed choose_probed(std::vector<Observed>& all);
    std::set<netmon::LinkIndex> receive_probes(const Probed& probed, Instant now);
    void probe(const Probed& probed, Instant now);
    void report_unprobed(std::size_t links, const Probed& probed);
    void listen_on_lost_vlans(std::vector<Observed>& all, Instant now);
    std::map<netmon::LinkIndex, guests::Uplink> judge_silent_cards(
        const std::set<netmon::LinkIndex>& used, Instant now);
    void follow_paths(std::vector<Observed>& all, Instant now);

    Parts parts_;
    files::FailedStep probing_;
    guests::Uplinks uplinks_;
    Instant due_{};
    std::set<std::string> had_ports_;  ///< the links that have had an uplink port
    std::map<std::uint32_t, guests::VlanEvidence> evidence_;
    std::map<netmon::LinkIndex, ProbeSocket> sockets_;
    std::map<PortListener::Place, SuspectCard> suspect_cards_;
    std::map<PortListener::Place, SuspectVlan> suspect_vlans_;
};

}  // namespace inquest::daemon
