// What the control socket answers about guarded VMs, as JSON.
#pragma once

#include "heartbeat/daemon/control/replies.hpp"
#include "heartbeat/wire/guard_line.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace inquest::daemon {

/// `vms` of `inquest status --json`: name, owner, epoch, state.
nlohmann::ordered_json vms_of_status(const Knowledge& knowledge);
/// All of them with all that is agreed and known, and the room that each node has.
std::string vms_reply(const Knowledge& knowledge);
struct ExplainedVm {
    std::string_view state;
    Explanation explanation;
};
/// Nothing where no VM of that name is guarded.
std::optional<ExplainedVm> explained_vm(const Knowledge& knowledge, const std::string& name);

/// A VM of this node's hypervisor as it would be guarded; nullptr: the guard is being asked.
std::string domain_reply(const wire::CandidateFound* found);

}  // namespace inquest::daemon
