#include "heartbeat/fencing/unfencing.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::fencing {
namespace {

constexpr std::string_view restored_line = "in ";
constexpr std::string_view doubtful_line = "doubtful ";
constexpr std::string_view heeded_line = "heeded ";

/// Each attempt adds a ledger entry, so retries slow down after this many failures.
constexpr std::uint32_t quick_tries = 12;
/// The longest pause while a VM waits for the device. It is shorter than the wait for a last node.
constexpr Duration awaited_retry_pause = std::chrono::seconds(10);
constexpr Duration end_reported_within = std::chrono::seconds(30);

std::string first_line(Incarnation incarnation) {
    return fmt::format("incarnation {}", incarnation.value);
}

/// Identifies a device. The key does not depend on the timeout.
std::string key_of(const FenceDevice& device, const AgreedMember& member) {
    wire::AgentCall call = wire::call_of(device, member.id, member.name);
    call.timeout = fence_timeout_default;
    return wire::to_text(wire::FenceOn{wire::AgentJobId(1), std::move(call)});
}

bool owns_any_in(const ClusterState& state, MemberId member, Incarnation incarnation) {
    return std::any_of(state.vms.list.begin(), state.vms.list.end(), [&](const GuardedVm& vm) {
        return vm.owner && vm.owner->member == member && vm.owner->incarnation == incarnation;
    });
}

/// What is not known may be cut.
bool may_cut(const FenceDevice& device, const GuardedVm& vm) {
    return device.covers.empty() || vm.settings.disks.empty() ||
           vm.drift.what != VmDrift::What::none || covers_disk_of(device, vm);
}

bool is_awaited_by_a_vm(const ClusterState& state, const FenceDevice& device) {
    return std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
        return vm.target_role == TargetRole::running && !is_owned(state, vm) && !has_given_up(vm) &&
               may_cut(device, vm);
    });
}

/// The first `on` of such a device locks out every node that has not run it yet.
bool makes_reservations(const FenceDevice& device) {
    return device.agent.find("scsi") != std::string::npos ||
           device.agent.find("mpath") != std::string::npos ||
           std::ranges::count(device.options, "devices", &FenceOption::name) > 0;
}

}  // namespace

// ---- What is known ------------------------------------------------------------------------------

Unfencing::Unfencing(MemberId self, Incarnation incarnation, std::string_view saved)
    : self_(self), incarnation_(incarnation) {
    bool is_first = true;
    while (!saved.empty()) {
        const std::string_view line = saved.substr(0, saved.find('\n'));
        saved.remove_prefix(std::min(line.size() + 1, saved.size()));
        // Unfencing that was recorded in an earlier boot does not count for this one.
        if (std::exchange(is_first, false) && line != first_line(incarnation)) return;
        if (line.starts_with(restored_line))
            access_[std::string(line.substr(restored_line.size()))] = Access::restored;
        else if (line.starts_with(doubtful_line))
            access_[std::string(line.substr(doubtful_line.size()))] = Access::doubtful;
        else if (line.starts_with(heeded_line))
            heeded_ = leading_number<decltype(heeded_)>(line.substr(heeded_line.size()))
                          .value_or(heeded_);
    }
}

std::string Unfencing::saved() const {
    std::string lines;
    for (const Device& device : devices_) {
        if (access(device) == Access::unknown) continue;
        lines += fmt::format("{}{}\n",
                             access(device) == Access::restored ? restored_line : doubtful_line,
                             device.key);
    }
    if (lines.empty()) return "";
    return fmt::format("{}\n{}{}\n{}", first_line(incarnation_), heeded_line, heeded_, lines);
}

Unfencing::Access Unfencing::access(const Device& device) const {
    const auto known = access_.find(device.key);
    return known == access_.end() ? Access::unknown : known->second;
}

bool Unfencing::has_access() const {
    return std::all_of(devices_.begin(), devices_.end(),
                       [&](const Device& device) { return access(device) == Access::restored; });
}

void Unfencing::doubt(Device& device) {
    access_[device.key] = Access::doubtful;
    device.is_checked = false;
    device.due = {};
}

void Unfencing::attempted(std::uint64_t index) {
    if (index <= heeded_) return;
    heeded_ = index;
    for (Device& device : devices_) {
        // A device that was added while VMs run must stay unknown: see lift().
        if (access(device) != Access::unknown) doubt(device);
    }
}

void Unfencing::update_from(const Context& context, StepWriter& out) {
    const AgreedMember* self = context.state.member(self_);
    if (self == nullptr) return;
    name_ = self->name;
    std::vector<Device> planned;
    for (const FenceLevel& level : self->fence.levels) {
        for (const FenceMethod& part : level) {
            const FenceDevice* settings = context.state.device(part.device);
            if (settings == nullptr || settings->proves != FenceProof::storage) continue;
            const std::string key = key_of(*settings, *self);
            // The ledger gives a successor no VM on this storage, and its other VMs may start.
            if (predecessor_of(context.state, *self) != nullptr) {
                access_[key] = Access::doubtful;
                continue;
            }
            const auto is_same = [&](const Device& other) { return other.key == key; };
            if (find_in(planned, is_same) != nullptr) continue;
            Device* known = find_in(devices_, is_same);
            planned.push_back(known == nullptr ? Device{.key = key} : std::exchange(*known, {}));
            planned.back().settings = *settings;
        }
    }
    for (Device& gone : devices_) {
        out.cancel(gone.query);
        out.cancel(gone.command);
    }
    devices_ = std::move(planned);
    // A snapshot skips the entries of an attempt, and may skip the acquittal too.
    if (self->incarnation != incarnation_) return;
    if (self->condemnation && self->condemnation->attempt)
        attempted(self->condemnation->attempt->index);
    attempted(self->revocation_index);
}

// ---- What is done -------------------------------------------------------------------------------

void Unfencing::step(const Context& context, StepWriter& out) {
    const AgreedMember* self = context.state.member(self_);
    if (self == nullptr) return;
    note_idleness(context);
    has_lost_vm_ = !context.has_only_own_vms && context.guests == RunningVms::some;
    const bool is_accepted = self->incarnation == incarnation_ && !self->condemnation;
    const bool is_in_touch = context.has_coordinator && context.has_lease;
    for (Device& device : devices_) {
        if (!is_accepted) {
            out.cancel(device.query);
            out.cancel(device.command);
            device.needs_alert = false;
        }
        if (!is_accepted || !is_in_touch) continue;
        if (device.failures >= quick_tries && is_awaited_by_a_vm(context.state, device.settings))
            device.due = std::min(device.due, device.failed_at + awaited_retry_pause);
        check(device, context, out);
        lift(device, context, out);
    }
}

/// The node is idle while no VM runs here and this boot owns none, so that the guard cannot have a
/// start pending.
void Unfencing::note_idleness(const Context& context) {
    is_idle_ = !has_access() && context.guests == RunningVms::none &&
               !owns_any_in(context.state, self_, incarnation_);
    if (!is_idle_) return;
    // The unfencing goes on beside the VMs on other storage, also in the daemon's next run.
    for (Device& device : devices_) {
        if (access(device) == Access::restored) continue;
        access_[device.key] = Access::doubtful;
        device.is_checked = true;
        device.bars_starts = true;
    }
}

void Unfencing::check(Device& device, const Context& context, StepWriter& out) {
    // A node with an outdated state may have been fenced for a good reason.
    if (device.needs_alert && out.confirm(context)) {
        device.needs_alert = false;
        device.has_alerted = true;
        out.alert({name_, "connected", "cut-off",
                   fmt::format("{} has cut {} off from its storage, and no condemnation stands",
                               device.settings.name, name_)});
    }
    if (device.query || device.command || context.now < device.due) return;
    const Access known = access(device);
    const bool is_lifted_anyway = is_idle_ || context.guests == RunningVms::unknown;
    const bool is_due = known == Access::restored ||
                        (!is_lifted_anyway && (known == Access::unknown || !device.is_checked));
    if (is_due)
        device.query =
            out.run(DeviceCommand::Action::status, device.settings, *context.state.member(self_));
}

/// A device that was added while VMs run gets no `on` command before its status has shown a cut.
/// SCSI reservations get none at all: the first would lock out the VMs of the other nodes.
void Unfencing::lift(Device& device, const Context& context, StepWriter& out) {
    const ClusterState& state = context.state;
    const AgreedMember& self = *state.member(self_);
    const bool may_lift_beside_vms =
        access(device) == Access::doubtful && device.is_checked && context.has_only_own_vms;
    if (device.command || access(device) == Access::restored) return;
    if (!is_idle_ && !may_lift_beside_vms) return;
    const auto& announced = device.announcement;
    const bool is_fresh = announced && context.now - announced->asked_at <= confirmation_lifetime;
    if (!is_fresh && context.now >= device.due)
        device.announcement = Announcement{
            out.ask(UnfencingBegun{self_, incarnation_, device.settings.name, state.index},
                    confirmation_lifetime),
            context.now};
    const HandledRequest* handled = is_fresh ? state.request(announced->request) : nullptr;
    if (handled == nullptr || handled->outcome != EntryRefusal::none) return;
    device.begun = handled->index;
    device.announcement.reset();
    out.cancel(device.query);
    device.command = out.run(DeviceCommand::Action::on, device.settings, self);
}

void Unfencing::take(const CommandResult& result, Instant now, StepWriter& out) {
    for (Device& device : devices_) {
        if (device.query == result.id) take_status(device, result, now);
        if (device.command == result.id) take_lift(device, result, now, out);
    }
}

void Unfencing::take_status(Device& device, const CommandResult& result, Instant now) {
    using Outcome = CommandResult::Outcome;
    device.query.reset();
    const bool is_cut = result.outcome == Outcome::is_off && !makes_reservations(device.settings);
    if (access(device) == Access::unknown && !is_cut) {
        if (result.outcome == Outcome::is_on) access_[device.key] = Access::restored;
        device.due = now + (result.outcome == Outcome::is_on ? check_interval : retry_pause);
        return;
    }
    if (result.outcome == Outcome::is_off) {
        doubt(device);
        device.needs_alert = !device.has_alerted;
    }
    device.is_checked = true;
    if (access(device) == Access::restored) device.due = now + check_interval;
}

/// After a failure the order stays open in the ledger until the command must have ended.
void Unfencing::take_lift(Device& device, const CommandResult& result, Instant now,
                          StepWriter& out) {
    device.command.reset();
    if (result.outcome != CommandResult::Outcome::switched) {
        device.error = result.why;
        device.failed_at = now;
        device.due = now + (++device.failures < quick_tries ? retry_pause : check_interval);
        return;
    }
    access_[device.key] = Access::restored;
    device.error.clear();
    device.failures = 0;
    device.bars_starts = false;
    device.due = now + check_interval;
    out.ask(OrderEnded{self_, device.begun}, end_reported_within);
    if (std::exchange(device.has_alerted, false))
        out.alert(
            {name_, "cut-off", "connected",
             fmt::format("{} has restored the storage access of {}", device.settings.name, name_)});
}

std::string Unfencing::error_of(const Device& device) const {
    const std::string& name = device.settings.name;
    const bool is_lifted_soon = is_idle_ || access(device) == Access::doubtful;
    if (!is_lifted_soon)
        return fmt::format(
            "its storage access is not confirmed yet; {} unfences it when no guarded VM runs here",
            name);
    if (!is_idle_ && has_lost_vm_ && !device.bars_starts)
        return "its storage may still be cut off: a VM that it has lost has not ended here; "
               "reboot the node if that lasts";
    if (device.error.empty())
        return fmt::format("its storage access is not confirmed yet: {} has not answered", name);
    return fmt::format("its storage access is not confirmed yet: {}: {}", name, device.error);
}

std::string Unfencing::error() const {
    for (const Device& device : devices_) {
        if (access(device) != Access::restored) return error_of(device);
    }
    return "";
}

std::optional<Unfencing::VmHold> Unfencing::hold_on(const GuardedVm& vm) const {
    std::optional<VmHold> hold;
    for (const Device& device : devices_) {
        if (access(device) == Access::restored || !may_cut(device.settings, vm)) continue;
        if (!hold || device.bars_starts) hold = VmHold{error_of(device), device.bars_starts};
    }
    return hold;
}

Instant Unfencing::next_deadline() const {
    Instant next = never;
    for (const Device& device : devices_) {
        if (!device.query && !device.command) next = std::min(next, device.due);
    }
    return next;
}

}  // namespace inquest::fencing
