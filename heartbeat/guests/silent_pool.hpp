// A Ceph pool that does not answer a node. That is no obstacle for a failover, whose start waits
// for Ceph. A move there would hang, or leave a healthy VM stopped.
#pragma once

#include "heartbeat/placement/scheduler.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <string>

namespace inquest::guests {

/// Such a finding lists VMs and names no member, unlike that of a hypervisor's connection.
inline constexpr auto silent_pool_kind = placement::Finding::Kind::no_connection;

inline bool is_silent_pool(const wire::VmFault& fault) {
    return fault.what == wire::VmFault::What::unfit &&
           fault.about.find(" does not answer here, so starts wait") != std::string::npos;
}

inline bool has_silent_pool(const placement::Scheduler& scheduler, MemberId member,
                            const GuardedVm& vm) {
    return !scheduler.findings(member, vm, silent_pool_kind).empty();
}

}  // namespace inquest::guests
