// The steps by which one node brings the cluster as close to a VM file as it can.
#pragma once

#include "heartbeat/cli/vm_file/cluster.hpp"
#include "heartbeat/cli/vm_file/format.hpp"
#include "heartbeat/config/complaint.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::vm_file {

enum class Action : std::uint8_t { guard, change, unguard, start, stop };

constexpr std::string_view word(Action action) {
    switch (action) {
        case Action::guard: return "guard";
        case Action::change: return "change";
        case Action::unguard: return "unguard";
        case Action::start: return "start";
        case Action::stop: return "stop";
    }
    return "?";
}

/// Both sides have the VM's name. One on which it is not guarded has no options.
struct Step {
    Action action;
    Vm before;
    Vm after;
};

/// A difference that this node cannot remove now.
struct Pending {
    std::string vm;
    std::string node;  ///< that can; empty: not known
    std::string why;   ///< a sentence with the remedy
};

struct Plan {
    std::vector<Step> steps;  ///< in an order that the daemon accepts
    std::vector<Pending> pending;
    Values unlisted;  ///< guarded, and not in the file
};

enum class Unlisted : std::uint8_t { unguard, keep };

/// Only a `state` in the file starts or stops a VM. Pre: `cluster` has each declared VM in
/// `guarded` or in `unguarded`.
tl::expected<Plan, config::Complaints> make_plan(Vms declared, const Cluster& cluster,
                                                 Unlisted unlisted);

}  // namespace inquest::cli::vm_file
