// Proposes heartbeat paths that share no cable and no subnet. Pure.
#pragma once

#include "heartbeat/cli/commands/one_switch.hpp"
#include "heartbeat/cli/setup/steps/answers.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <set>
#include <string>
#include <vector>

namespace inquest::cli::setup {

struct PathProposal {
    std::string name;
    std::string address;  ///< as `inquest init` takes it
    std::string fate;
    std::string device;  ///< the interface, or the disk
    std::string remark{};
    bool is_recommended = true;
    std::string tag{};  ///< a leg's VLAN, which older answer files do not get in `address`
    std::vector<std::string> cards{};  ///< the ports below an IP network

    /// `address` without `rdma:`, as other programs write it.
    std::string plain_address() const;
};

std::vector<PathProposal> propose_paths(const Hardware& hardware);

/// The addresses of this host whose cables also carry a bridge or a macvtap, in whichever VLAN.
std::set<std::string> guest_addresses(const netmon::Table& table);

/// False for a disk, a mesh and an RDMA path, which need not pass an Ethernet switch.
bool is_switched_ethernet(const PathProposal& path);

/// True unless all Ethernet paths are known to end at one switch.
bool may_have_two_switches(const std::vector<PathProposal>& paths);

/// Gives all Ethernet paths one failure domain, which no other path has.
void put_on_one_switch(std::vector<PathProposal>& paths);

/// The members' addresses on a path, by their names.
Keys addresses_on(const ClusterState& state, const std::string& path);
/// The node in `taken`, other than `name`, that has this address; empty: there is none.
std::string other_holder(const Keys& taken, const std::string& name, const std::string& address);
/// Refuses an address that another node has. `taken` and `name` must outlive the check.
Check free_address(const Keys& taken, const std::string& name);
std::string free_slot(const Keys& taken);

/// Another node's likely address on the path where this node has `own`. `known`: an address of that
/// node on another path, if any. Empty: there is no guess.
std::string guess_address(const std::string& own, const std::string& known);

}  // namespace inquest::cli::setup
