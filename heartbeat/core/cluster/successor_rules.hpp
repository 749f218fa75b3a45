// A node that is reinstalled gets a new id. People write the rules of their VMs with names, so the
// new member takes the place of each removed one of its name.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// True if the VM's `--nodes` or `--prefer` list the member.
bool has_rule_about(const GuardedVm& vm, MemberId member);

/// Does nothing below level 4. A VM's drift and failures stay with the old machine.
void pass_rules_to_successors(ClusterState& state);

}  // namespace inquest
