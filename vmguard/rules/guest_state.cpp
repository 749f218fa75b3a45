#include "vmguard/rules/guest_state.hpp"

namespace inquest::vmguard {

HealthResult with_guest_state(HealthResult result, HealthCheck::Kind kind,
                              const GuestState& guest) {
    using Agent = GuestState::Agent;
    using Outcome = HealthResult::Outcome;
    const bool asks_agent = kind == HealthCheck::Kind::agent;
    if (guest.is_busy || guest.agent == Agent::frozen) return {Outcome::excused};
    if (guest.error) return {Outcome::unusable, guest.error->message};
    if (asks_agent && guest.agent == Agent::answers) return {Outcome::passed};
    if (asks_agent && guest.agent == Agent::absent)
        return {Outcome::unusable, "the VM has no channel for a guest agent"};
    result.activity = guest.activity;
    result.hides_requests = guest.hides_requests;
    // A program's failure does not say whether it has reached the guest.
    result.has_answered = guest.agent == Agent::answers ||
                          (result.outcome == Outcome::failed && kind != HealthCheck::Kind::program);
    if (guest.awaits_disk) result.outcome = Outcome::awaits_disk;
    return result;
}

HealthResult with_drain(HealthResult result, std::optional<Duration> drain) {
    result.hides_requests = false;
    if (!drain || *drain >= disk_wait_min) result.outcome = HealthResult::Outcome::awaits_disk;
    return result;
}

}  // namespace inquest::vmguard
