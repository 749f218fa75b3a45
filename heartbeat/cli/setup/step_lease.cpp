// Proposes a lease that outlasts a reboot of the only switch, and says what either choice costs.
#include "heartbeat/cli/setup/lease_choice.hpp"
#include "heartbeat/cli/setup/steps.hpp"
#include "heartbeat/core/settings/duration_text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

void set_lease(const Session& session, Duration lease) {
    Timing timing = session.state().timing;
    timing.lease = lease;
    session.change(TimingSet{timing});
}

void tell_short_lease(const LeaseChoice& choice) {
    tell(fmt::format(
        "All paths have one failure domain. If its switch is away for longer than the lease of {}, "
        "all guarded VMs lose their power, so run `inquest disarm` before you reboot it. A longer "
        "lease would delay the failover after a power cut, since {}.",
        text(choice.lease), choice.obstacle));
}

void tell_long_lease(const LeaseChoice& choice, Duration usual) {
    tell(
        fmt::format("All paths have one failure domain. If its switch is away for longer than the "
                    "lease, all guarded VMs lose their power. A lease of {} instead of {} outlasts "
                    "a reboot of three minutes.",
                    text(choice.lease), text(usual)));
    tell(fmt::format("The price: if no fence device frees a VM, its failover waits over {}.{}",
                     text(choice.lease),
                     choice.relies_on_cut
                         ? " And a guest that is only cut from its storage, as by Ceph, may answer "
                           "on the network that long, beside its successor. Say no if you will "
                           "guard VMs on other storage."
                         : ""));
}

}  // namespace

std::optional<Duration> offer_long_lease(const Session& session) {
    if (!session.is_at_terminal() && !session.will_confirm("long_lease")) return std::nullopt;
    const ClusterState state = session.state();
    // The last node's wizard knows all fence levels.
    if (state.members.size() < 2 ||
        std::ranges::count(state.members, AgreedMember::JoinState::invited,
                           &AgreedMember::join_state) > 0)
        return std::nullopt;
    const Duration usual = state.timing.lease;
    const LeaseChoice choice =
        may_choose_lease(state) ? lease_for(state, usual) : LeaseChoice{usual};
    if (choice.lease == usual && choice.obstacle.empty()) {
        if (session.is_scripted())
            tell("The lease stays " + text(usual) +
                 ": `long_lease` applies only to a new cluster with one switch.");
        return std::nullopt;
    }
    heading("Lease");
    if (choice.lease == usual) {
        tell_short_lease(choice);
        return std::nullopt;
    }
    tell_long_lease(choice, usual);
    if (!session.offers("long_lease", "Use a lease of " + text(choice.lease) + "?"))
        return std::nullopt;
    set_lease(session, choice.lease);
    return usual;
}

void recheck_long_lease(const Session& session, Duration usual) {
    const LeaseChoice choice = lease_for(session.state(), usual);
    if (choice.obstacle.empty()) return;
    set_lease(session, usual);
    tell("The lease is " + text(usual) + " again.");
    tell_short_lease(choice);
}

}  // namespace inquest::cli::setup
