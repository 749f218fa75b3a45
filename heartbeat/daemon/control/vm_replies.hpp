// What the control socket answers about guarded VMs.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/guests/vm_summary.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::daemon {

/// A copy of what is agreed and known of the guarded VMs, for a LongReply.
struct VmSnapshot {
    ClusterState state;
    guests::VmView view;
    placement::Hosts hosts;
    Clocks clocks;
    bool is_in_quorum = true;
    guests::OutageWatch outages{};
    bool is_behind = false;
    std::set<MemberId> silent{};
};
/// Without a ledger its state is empty.
VmSnapshot vm_snapshot(const ReplyContext& context);
/// It refers to `known`.
guests::VmOverview vm_picture(const VmSnapshot& known);

/// `vms` of `inquest status --json`: name, owner, epoch, state.
std::vector<api::BriefVm> vms_of_status(const VmSnapshot& known);
/// All of them with all that is agreed and known, and the room that each node has.
/// It copies what it needs, so the caller may run the result on another thread.
std::function<api::Vms()> vms_of(const ReplyContext& context);
LongReply vms_reply(const ReplyContext& context);
struct ExplainedVm {
    std::string_view state;
    Explanation explanation;
};
/// Nothing where no VM of that name is guarded.
std::optional<ExplainedVm> explained_vm(const ReplyContext& context, const std::string& name);

/// A VM of this node's hypervisor as it would be guarded; nullptr: the guard is being asked.
std::string domain_reply(const ReplyContext& context, const wire::VmLookupResult* found);

}  // namespace inquest::daemon
