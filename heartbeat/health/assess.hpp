// Turns the replies of one inquestd into the list of what is wrong with the cluster. Every surface
// shows this list, and judges nothing itself.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/paths.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>
#include <vector>

namespace inquest::health {

/// The time of `status` is the present. The others may be some seconds older.
struct Replies {
    const api::Status& status;
    const api::Vms& vms;
    const api::Paths& paths;
    const api::Findings& findings;
};

/// What an item blames for a fault of the network.
struct FailedPart {
    std::string name;   ///< "lan-a at port eth0 of n2", "the switch of lan-a (sw-a)"
    std::string state;  ///< `down`, `unreliable` or `flapping`
    std::string node;   ///< empty: it belongs to no single node
};

struct Assessment {
    api::Health list{};
    /// Of `inquest status`, which counts what this node sees itself.
    wire::Exit status_exit = wire::Exit::healthy;
    /// Of `inquest check`: the state of the list, but `critical` only for what also fails `status`.
    api::Severity check = api::Severity::ok;
    /// For the other nodes, with the onsets of all current topics.
    api::HostReport report{};
    /// The rows that the rules add to `inquest doctor` on this node. checks.hpp completes them.
    api::Checks checks{};
    /// For the cluster's history.
    std::vector<FailedPart> failed_parts{};
};

Assessment assess(const Replies& replies);

/// The list of a node whose inquestd gives no reply.
Assessment assess_silence(const std::string& node, const std::string& time,
                          const wire::ErrorMessage& error);

/// This node has a quorum, a coordinator and a lease, so its list is that of the cluster.
bool is_in_cluster(const api::Status& status);

/// No node hears it any more.
bool is_lost(const api::Peer& peer);

/// Its impact says what becomes of VMs that are down.
bool describes_outage(const api::Item& item);

/// "n3 is in maintenance (no other node can take web)": an item and its effects in one clause.
std::string summary_of(const api::Item& item);
/// The effects alone, like ones as one, of many only the first. Empty: there are none.
std::string effects_of(const api::Item& item);

}  // namespace inquest::health
