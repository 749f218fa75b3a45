// The rules that raise findings, one file for each subject. A rule raises all that it sees, and
// assess() hides the effects. The words of a finding must not depend on which node is asked.
// A rule also says under which name `inquest doctor` shows the finding on this node, if at all.
#pragma once

#include "heartbeat/health/assess.hpp"
#include "heartbeat/health/checks.hpp"
#include "heartbeat/health/code.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::health {

struct Raised {
    std::string self;
    std::vector<Finding> all{};
    api::Checks checks{};

    Finding& operator()(Code code, Finding finding) {
        return all.emplace_back(finding_of(code, std::move(finding)));
    }
    /// For a finding whose subject is its node.
    Finding& on(const std::string& node, Code code, Finding finding) {
        finding.subject = finding.node = node;
        return (*this)(code, std::move(finding));
    }
    /// Gives a finding a row in `inquest doctor`. The list need not have that finding.
    api::Check& show(std::string name, const Finding& finding) {
        return checks.emplace_back(check_of(std::move(name), finding, self));
    }
    api::Check& show_last(std::string name) { return show(std::move(name), all.back()); }
};

void check_own_node(const Replies& replies, Raised& raise);
void check_nodes(const Replies& replies, Raised& raise);
void check_network(const Replies& replies, Raised& raise);
void check_bonds(const Replies& replies, Raised& raise);
void check_fencing(const Replies& replies, Raised& raise);
void check_reserves(const Replies& replies, Raised& raise);
void check_vms(const Replies& replies, Raised& raise);

/// Adds to the finding of a lost node what becomes of its VMs, and what a person should do.
void describe_failover(const Replies& replies, const api::Peer& peer, Finding& finding);

/// The peers whose silence points at the path. One that is silent on all paths may be down, so it
/// counts only if the path carries nothing at all.
std::vector<std::string> silent_peers(const api::Status& status, const std::string& path);

// A probe of `doctor` adds facts to these faults, and its row gets the same remedy.
inline constexpr const char* upgrade_remedy =
    "Run `inquest upgrade --all`, or remove a node that is lost for good.";
inline constexpr const char* votes_remedy =
    "Add a node or a witness with `inquest setup`, until three vote.";
/// `storage` is empty if it has no name.
std::string cover_remedy(const std::string& storage);

/// Nothing if either time is not known.
std::optional<Duration> time_since(const api::Status& status, const std::string& then);

/// "in 19 s", or "in a moment".
std::string countdown(Duration wait);

/// This node has lost its quorum only because the other voters were stopped in order.
bool have_others_left(const api::Status& status);

/// Null if the forecast lacks it.
const api::Outage* forecast_of(const api::Vms& vms, const std::string& node,
                               api::ForecastFault fault);

/// "a, b and 5 more", with Proxmox's names beside the IDs.
std::string vm_listing(const api::Status& status, const std::vector<std::string>& names);

}  // namespace inquest::health
