// Proposes that Inquest mends bonds, and gives each leg of this host the path that this needs.
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/cli/setup/steps/leg_paths.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/core/cluster/service_options.hpp"

#include <algorithm>
#include <vector>

namespace inquest::cli::setup {
namespace {

/// A node that lacks its legs' paths asks again, since they need something of its switch ports.
bool wants_mending(const Session& session, const std::vector<LegPath>& legs, bool is_on) {
    const bool lacks_paths = !std::ranges::all_of(legs, &LegPath::is_set_up);
    if (!session.has_answer("mend_bonds") && (legs.empty() || (is_on && !lacks_paths)))
        return false;
    if (is_on && session.follows_inviter()) return true;
    heading("Bonds");
    tell(
        "A bond keeps a leg that has a carrier and drops frames. An armed cluster can change to "
        "the spare leg then, so that no VM has to move.");
    if (lacks_paths)
        tell(
            "Each leg gets a heartbeat path for that, so run `inquest setup` on each node. The "
            "switch ports must allow one more MAC address; see "
            "docs/hardware.md.");
    return session.offers("mend_bonds", "Mend bonds?");
}

}  // namespace

void offer_bond_mending(const Session& session) {
    const bool is_written = session.has_answer("mend_bonds");
    if (!session.is_at_terminal() && !is_written && !session.assumes("mend_bonds")) return;
    const ClusterState state = session.state();
    if (!has_level_4(session, state, "mend_bonds")) return;
    const AgreedMember& self = *state.member(session.host().self);
    const netmon::Table network = find_hardware().network;
    const bool mends =
        wants_mending(session, leg_paths(state, self, network), recovery_policy(state).mend_bonds);
    if (!mends && !is_written) return;
    // The wizard of another node may have added the paths while the question waited.
    const ClusterState latest = session.state();
    for (const LegPath& leg : leg_paths(latest, self, network)) {
        if (!mends || leg.is_set_up) continue;
        if (leg.id.value >= latest.paths.size()) session.change(PathSet{leg.id, leg.path});
        must(session.run({"readdress", self.name, leg.path.name + "=" + leg.address}));
    }
    RecoveryPolicy policy = recovery_policy(latest);
    if (policy.mend_bonds == mends) return;
    policy.mend_bonds = mends;
    session.change(RecoveryPolicySet{policy});
}

}  // namespace inquest::cli::setup
