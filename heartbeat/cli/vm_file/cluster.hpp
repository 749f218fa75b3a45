// The cluster in the terms of the VM file.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/vm_file/format.hpp"

#include <map>
#include <string>

namespace inquest::cli::vm_file {

struct CurrentVm {
    Vm vm;  ///< always with `state`
    std::string owner{};
    bool is_in_transit = false;  ///< it moves, starts, stops, or waits for a node
};

/// Where a declared VM is that the cluster does not guard yet.
struct Location {
    std::string node;  ///< that defines it; empty: not this one
    bool is_running = false;
    Values may_run_on{};  ///< it is stopped here, and these hosts run it or do not report
};

struct Cluster {
    std::string self;
    Values hosts{};  ///< the members that may run VMs
    std::map<std::string, CurrentVm> guarded{};
    std::map<std::string, Location> unguarded{};
};

/// From the reply to `vms`. The caller adds `unguarded`.
Cluster cluster_in(const api::Vms& reply);

/// From one VM of that reply.
Vm declaration_of(const api::Vm& told);

/// Ignores `state`.
bool have_same_options(Vm a, Vm b);

}  // namespace inquest::cli::vm_file
