// Offers a long lease for one switch, or a short one for several, and says what each costs.
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/node_facts.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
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

void tell_usual_lease(const LeaseChoice& choice) {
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

/// The last node's wizard knows all paths and fence levels.
bool have_all_joined(const ClusterState& state) {
    return state.members.size() > 1 &&
           std::ranges::count(state.members, AgreedMember::JoinState::invited,
                              &AgreedMember::join_state) == 0;
}

/// With watchdog-mux a reset takes minutes. A short lease would save only seconds of that, and
/// would still stop VMs after a shorter outage of the network.
bool gains_by_short_lease(const config::HostConfig& host) {
    return host.watchdog && host.watchdog->door != WatchdogDoor::mux &&
           configured_watchdog(*host.watchdog).counts;
}

}  // namespace

void offer_short_lease(const Session& session) {
    const bool is_due = session.is_scripted()
                            ? session.will_confirm("short_lease")
                            : session.is_at_terminal() && gains_by_short_lease(session.host());
    if (!is_due) return;
    const ClusterState state = session.state();
    if (!have_all_joined(state) || state.timing == short_lease_timing) return;
    if (!may_choose_lease(state) || state.timing == slow_timing || !has_independent_paths(state) ||
        !bears_short_lease(session.host().watchdog)) {
        if (session.is_scripted())
            tell("The lease stays " + text(state.timing.lease) +
                 ": `short_lease` applies only to a new cluster with the default timing and "
                 "reset_time, whose nodes are all on two independent switches.");
        return;
    }
    heading("Lease");
    tell(short_lease_terms);
    if (session.chooses("short_lease", "Use the short lease?"))
        session.change(TimingSet{short_lease_timing});
}

void offer_long_lease(const Session& session) {
    const bool is_wanted = session.will_confirm("long_lease");
    if (!session.is_at_terminal() && !is_wanted && !session.assumes("long_lease")) return;
    const ClusterState state = session.state();
    if (!have_all_joined(state)) return;
    const Duration usual = state.timing.lease;
    const LeaseChoice choice =
        may_choose_lease(state) ? lease_for(state, usual) : LeaseChoice{usual};
    if (choice.lease == usual && choice.obstacle.empty()) {
        if (is_wanted)
            tell("The lease stays " + text(usual) +
                 ": `long_lease` applies only to a new cluster with one switch.");
        return;
    }
    heading("Lease");
    if (choice.lease == usual) return tell_usual_lease(choice);
    tell_long_lease(choice, usual);
    if (session.offers("long_lease", "Use a lease of " + text(choice.lease) + "?"))
        set_lease(session, choice.lease);
}

}  // namespace inquest::cli::setup
