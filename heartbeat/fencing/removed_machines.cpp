#include "heartbeat/fencing/removed_machines.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"

#include <algorithm>

namespace inquest::fencing {

/// The wait begins with the condemnation, so a member is timed before its removal.
void RemovedMachines::step(const Context& context, StepWriter& out) {
    std::map<std::uint64_t, Watch> kept;
    const auto keep = [&](std::uint64_t index) -> Watch& {
        return kept[index] = watches_.try_emplace(index, Watch{context.now}).first->second;
    };
    for (const AgreedMember& member : context.state.members) {
        if (member.condemnation) keep(member.condemnation->index);
    }
    next_ = never;
    for (const RemovedMachine& machine : context.state.removed_machines) {
        Watch& watch = keep(machine.condemnation);
        if (context.has_coordinator) look_for_proof(machine, watch, context.now, out);
        next_ = context.now + std::chrono::seconds(1);
    }
    watches_ = std::move(kept);
}

void RemovedMachines::look_for_proof(const RemovedMachine& machine, Watch& watch, Instant now,
                                     StepWriter& out) const {
    const Duration waited = certainly_elapsed(now - watch.condemned);
    const bool is_over = machine.self_fence_wait && waited >= *machine.self_fence_wait;
    const bool is_off = !machine.power.empty() && watch.devices_off == machine.power.size();
    if ((is_over || is_off) && now >= watch.next_request) {
        watch.next_request = now + retry_pause;
        const Receipt receipt = is_over ? Receipt::self_fence_elapsed : Receipt::power_off;
        out.ask(RemovedMachineOff{machine.id, receipt, waited}, retry_pause);
    }
    if (is_over || is_off || !watch.queries.empty() || now < watch.next_query) return;
    watch.next_query = now + check_interval;
    watch.devices_off = 0;
    for (const FenceDevice& device : machine.power) {
        if (may_run_device(device, self_))
            watch.queries.push_back(out.run(DeviceCommand::Action::status, device,
                                            {.id = machine.id, .name = machine.name}));
    }
}

void RemovedMachines::take(const CommandResult& result) {
    for (auto& [index, watch] : watches_) {
        if (std::erase(watch.queries, result.id) > 0 &&
            result.outcome == CommandResult::Outcome::is_off)
            ++watch.devices_off;
    }
}

}  // namespace inquest::fencing
