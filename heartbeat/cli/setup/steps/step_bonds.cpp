// Turns the mending of bonds on or off, and gives each leg of this host the path that this needs.
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/cli/setup/steps/leg_paths.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/core/cluster/service_options.hpp"

#include <vector>

namespace inquest::cli::setup {

void set_up_bond_mending(const Session& session) {
    const bool is_written = session.has_answer("mend_bonds");
    if (!is_written && !session.assumes("mend_bonds")) return;
    const ClusterState state = session.state();
    const AgreedMember& self = *state.member(session.host().self);
    const std::vector<LegPath> legs = leg_paths(state, self, find_hardware().network);
    if (!is_written && legs.empty()) return;
    const bool mends = session.is_yes("mend_bonds");
    for (const LegPath& leg : legs) {
        if (!mends || leg.is_set_up) continue;
        if (leg.id.value >= state.paths.size()) session.change(PathSet{leg.id, leg.path});
        must(session.run({"readdress", self.name, leg.path.name + "=" + leg.address}));
    }
    RecoveryPolicy policy = recovery_policy(session.state());
    if (policy.mend_bonds == mends) return;
    policy.mend_bonds = mends;
    session.change(RecoveryPolicySet{policy});
}

}  // namespace inquest::cli::setup
