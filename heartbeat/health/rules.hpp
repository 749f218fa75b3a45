// The rules that raise findings, one file for each subject. A rule raises all that it sees, and
// assess() hides the effects. Its words must not depend on which node is asked.
#pragma once

#include "heartbeat/health/assess.hpp"
#include "heartbeat/health/code.hpp"

#include <string>
#include <utility>
#include <vector>

namespace inquest::health {

struct Raised {
    std::vector<Finding> all;

    Finding& operator()(Code code, Finding finding) {
        return all.emplace_back(finding_of(code, std::move(finding)));
    }
    /// For a finding whose subject is its node.
    Finding& on(const std::string& node, Code code, Finding finding) {
        finding.subject = finding.node = node;
        return (*this)(code, std::move(finding));
    }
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

/// Null if the forecast lacks it.
const api::Outage* forecast_of(const api::Vms& vms, const std::string& node,
                               api::ForecastFault fault);

/// "a, b and 5 more", with Proxmox's names beside the IDs.
std::string vm_listing(const api::Status& status, const std::vector<std::string>& names);

}  // namespace inquest::health
