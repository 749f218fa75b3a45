// Proposes heartbeat paths that share no cable and no subnet. Pure.
#pragma once

#include "heartbeat/cli/setup/hardware.hpp"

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

    /// `address` without `rdma:`, as other programs write it.
    std::string plain_address() const;
};

std::vector<PathProposal> propose_paths(const Hardware& hardware);

/// Another node's likely address on the path where this node has `own`. `known`: an address of that
/// node on another path, if any. Empty: there is no guess.
std::string guess_address(const std::string& own, const std::string& known);

}  // namespace inquest::cli::setup
