#include "tests/sim/world/health_probes.hpp"

#include "vmguard/rules/guest_state.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using CheckOutcome = vmguard::HealthResult::Outcome;

constexpr Duration guest_answer_time = std::chrono::milliseconds(10);
/// Of a connection, and of a question to the agent.
constexpr Duration guest_answer_timeout = std::chrono::seconds(5);
constexpr Duration hung_hypervisor_retry = std::chrono::milliseconds(500);

}  // namespace

void HealthProbes::begin(const vmguard::Tasks::HealthProbe& probe, Moment now) {
    const bool asks_agent = probe.check.kind == HealthCheck::Kind::agent;
    probes_.push_back({probe.uuid,
                       probe.check.kind,
                       asks_agent ? Step::inspect : Step::connect,
                       now + guest_answer_time,
                       {CheckOutcome::silent, "it does not answer"}});
}

void HealthProbes::connect(Probe& probe, Hypervisor& hypervisor, Moment now) {
    const ServiceAnswer answer = hypervisor.ask_service(probe.uuid, now);
    probe.next = answer == ServiceAnswer::accepts ? Step::report : Step::inspect;
    if (answer == ServiceAnswer::accepts) probe.result = {CheckOutcome::passed};
    if (answer == ServiceAnswer::refuses)
        probe.result = {CheckOutcome::failed, "it refuses connections"};
    if (answer == ServiceAnswer::none) probe.due = now + guest_answer_timeout;
}

void HealthProbes::inspect(Probe& probe, Hypervisor& hypervisor, Moment now) {
    if (hypervisor.hangs(now)) {
        probe.due = now + hung_hypervisor_retry;
        return;
    }
    const vmguard::GuestState guest = hypervisor.inspect(probe.uuid, now);
    probe.result = vmguard::with_guest_state(probe.result, probe.kind, guest);
    probe.next = Step::report;
    if (guest.agent == vmguard::GuestState::Agent::silent) probe.due = now + guest_answer_timeout;
}

HealthProbes::Results HealthProbes::work(Hypervisor& hypervisor, Moment now) {
    Results ended;
    for (Probe& probe : probes_) {
        if (probe.due <= now && probe.next == Step::connect) connect(probe, hypervisor, now);
        if (probe.due <= now && probe.next == Step::inspect) inspect(probe, hypervisor, now);
        if (probe.due > now) continue;
        if (probe.result.outcome == CheckOutcome::passed) hypervisor.note_pass(probe.uuid, now);
        ended.emplace_back(probe.uuid, probe.result);
    }
    std::erase_if(probes_, [&](const Probe& probe) { return probe.due <= now; });
    return ended;
}

Moment HealthProbes::due() const {
    return probes_.empty() ? end_of_time : std::ranges::min_element(probes_, {}, &Probe::due)->due;
}

}  // namespace inquest::sim
