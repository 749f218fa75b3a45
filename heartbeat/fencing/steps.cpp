#include "heartbeat/fencing/steps.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"

#include <utility>

namespace inquest::fencing {

CommandId StepWriter::run(DeviceCommand::Action action, const FenceDevice& device,
                          const AgreedMember& target) {
    steps_.run.push_back({++last_command_, action, device, target.id, target.name,
                          target.condemnation ? target.condemnation->wall_seconds : 0});
    return last_command_;
}

void StepWriter::cancel(std::optional<CommandId>& command) {
    if (command) steps_.cancel.push_back(*command);
    command.reset();
}

RequestId StepWriter::ask(ClusterEntry::Body body, Duration within) {
    const RequestId id(random_.next() >> 1 | 1);
    steps_.requests.push_back({id, std::move(body), within});
    return id;
}

bool StepWriter::confirm(const Context& context) {
    if (context.has_recent_read_barrier) return true;
    if (!context.has_coordinator || context.now < barrier_due_) return false;
    barrier_due_ = context.now + confirmation_lifetime;
    ask(NoChange{}, confirmation_lifetime);
    return false;
}

Steps StepWriter::take() { return std::exchange(steps_, {}); }

}  // namespace inquest::fencing
