// Sets a long lease for one switch, or a short one for several, and says what each costs. Sets the
// wait for a host that boots.
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/core/settings/duration_text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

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
                           "on the network that long, beside its successor."
                         : ""));
}

/// Only the last node's setup knows all paths and fence levels. A plan does not wait for a witness.
bool have_all_joined(const Session& session, const ClusterState& state) {
    const auto is_awaited = [&](const AgreedMember& one) {
        return one.join_state == AgreedMember::JoinState::invited &&
               !(session.is_part() && one.role == Role::witness);
    };
    if (state.members.size() > 1 && std::ranges::none_of(state.members, is_awaited)) return true;
    if (session.is_part())
        tell("SKIPPED: the lease is chosen in the plan of the last node to join.");
    return false;
}

}  // namespace

void set_boot_grace(const Session& session) {
    if (!session.has_answer("boot_grace")) return;
    const Timing before = session.state().timing;
    const Timing timing = with_boot_grace(before, session.written_answer("boot_grace"));
    if (timing != before) session.change(TimingSet{timing});
}

void set_short_lease(const Session& session) {
    if (!session.says_yes("short_lease")) return;
    const ClusterState state = session.state();
    if (has_timing(state, short_lease_timing) || !have_all_joined(session, state)) return;
    if (!may_choose_lease(state) || has_timing(state, slow_timing) ||
        !has_independent_paths(state) || !bears_short_lease(session.host().watchdog))
        return tell("The lease stays " + text(state.timing.lease) +
                    ": `short_lease` applies only to a new cluster with the default timing and "
                    "reset_time, whose nodes are all on two independent switches.");
    heading("Lease");
    tell(short_lease_terms);
    session.change(TimingSet{for_hosts_of(state, short_lease_timing)});
}

void set_long_lease(const Session& session) {
    if (!session.is_yes("long_lease")) return;
    const ClusterState state = session.state();
    if (!have_all_joined(session, state)) return;
    const Duration usual = state.timing.lease;
    const LeaseChoice choice =
        may_choose_lease(state) ? lease_for(state, usual) : LeaseChoice{usual};
    if (choice.lease == usual && choice.obstacle.empty()) {
        if (session.says_yes("long_lease"))
            tell("The lease stays " + text(usual) +
                 ": `long_lease` applies only to a new cluster with one switch.");
        return;
    }
    heading("Lease");
    if (choice.lease == usual) return tell_usual_lease(choice);
    tell_long_lease(choice, usual);
    Timing timing = state.timing;
    timing.lease = choice.lease;
    session.change(TimingSet{timing});
}

}  // namespace inquest::cli::setup
