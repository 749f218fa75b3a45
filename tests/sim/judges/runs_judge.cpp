#include "tests/sim/judges/runs_judge.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/sim/world/guard.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

/// A member asks about a condemned node this seldom.
constexpr Duration power_query_pause = std::chrono::seconds(5);
/// An answer that comes while the node is still heard does not count; the next one does.
constexpr Duration next_query_within = std::chrono::seconds(2);

/// Does a person's command give the cluster new work for that VM?
bool concerns(const ClusterEntry& entry, const VmUuid& vm) {
    if (Clients::made(entry.request)) return false;
    if (const auto* wanted = std::get_if<VmTargetSet>(&entry.body)) return wanted->uuid == vm;
    if (const auto* condemned = std::get_if<Condemned>(&entry.body))
        return !condemned->user.empty();
    return std::holds_alternative<MaintenanceSet>(entry.body) ||
           std::holds_alternative<ConfirmationRevoked>(entry.body) ||
           std::holds_alternative<Removed>(entry.body);
}

/// A world begins with owners that have yet to commit their boots and their watchdogs. No real
/// cluster gives a VM to such a node.
bool has_fictitious_owner(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    if (owner == nullptr || vm.owner->index != 1) return false;
    const bool lacks_terms = !owner->self_fencing && owner->enforcement == Enforcement::on;
    return owner->incarnation < vm.owner->incarnation || (is_owned(state, vm) && lacks_terms);
}

/// After a recall the VM waits for its co-owner as it would for an owner.
GuardedVm with_awaited_node(GuardedVm vm, const World& world, const Circumstances& truth) {
    if (vm.co_owner && vm.co_owner->is_recalled &&
        truth.is_in_quorum(world.place(vm.owner->member).value()))
        vm.owner = vm.co_owner->boot;
    return vm;
}

/// `one-owner` lets such a guest pass, since it cannot write. Its clients may still reach it.
bool has_second_guest_behind_cut(const World& world, const VmUuid& vm) {
    const Nodes hosts = world.executing(vm);
    return hosts.size() > 1 && std::ranges::any_of(hosts, [&](std::size_t host) {
               return world.host(host).guard() != nullptr &&
                      !hypervisor_at(world, host).cut().empty();
           });
}

}  // namespace

void RunsJudge::planned(const World&, const Event& event) {
    was_disturbed_ = was_disturbed_ || is_fault(event.verb);
}

void RunsJudge::agreed(const World& world, std::size_t, const agreement::Action& action) {
    const auto* applied = std::get_if<agreement::Applied>(&action);
    if (applied == nullptr || applied->index <= entry_seen_ || world.vms() == 0) return;
    entry_seen_ = applied->index;
    if (applied->outcome != EntryRefusal::none) return;
    for (auto& [uuid, outage] : outages_) {
        if (concerns(applied->entry, uuid)) outage = {.counts_from = world.now()};
    }
    const auto* begun = std::get_if<FenceBegun>(&applied->entry.body);
    const AgreedMember* target = begun == nullptr ? nullptr : truth_.state().member(begun->member);
    if (target == nullptr) return;
    // An attempt can begin before a device has answered, or has even been asked.
    const std::size_t host = world.place(target->id).value();
    const Duration answered_within = power_query_pause + 2 * world.fences().takes(host);
    const Duration off_for = world.now() - truth_.last_powered(host);
    const bool is_early =
        (!truth_.has_answered_off(host) && off_for < answered_within) ||
        std::max(truth_.state().timing.condemn_after, off_for) < next_query_within;
    // The level that reported it off has given no proof. Another one may reach a machine that runs.
    const bool is_next_level = begun->number > 1 && target->condemnation &&
                               target->condemnation->tries[begun->fence_level] == 1;
    const bool may_count = !begun->reported_off && (is_early || is_next_level);
    if (truth_.is_reported_off(world, *target) && !may_count) return;
    if (target->condemnation && target->condemnation->requested_by.empty() &&
        target->condemnation->cause != Cause::lost_storage)
        fences_.emplace(begun->condemnation, world.now());
}

void RunsJudge::sampled(const World& world) {
    for (const GuardedVm& vm : truth_.state().vms.list) {
        if (has_second_guest_behind_cut(world, vm.uuid))
            findings_.availability.behind_cut += sample_interval;
        if (has_fictitious_owner(truth_.state(), vm)) continue;
        if (vm.target_role == TargetRole::running) findings_.availability.wanted += sample_interval;
        const Lack lack = guests_.of(vm.uuid).service.lack;
        if (vm.target_role != TargetRole::running || lack == Lack::nothing) {
            outages_.erase(vm.uuid);
            were_fine_.insert(vm.uuid);
            continue;
        }
        // The first start of a world's VMs is judged, but it is no outage.
        if (lack == Lack::boot)
            were_fine_.insert(vm.uuid);
        else
            findings_.availability.outages += were_fine_.erase(vm.uuid);
        // `health-restarts` demands the remedy for a guest's own fault.
        if (!is_of_host(lack)) {
            outages_.erase(vm.uuid);
            findings_.availability.of(
                lack == Lack::boot ? Downtime::boot : Downtime::guest_fault) += sample_interval;
            continue;
        }
        const auto outage = outages_.try_emplace(vm.uuid, Outage{world.now()}).first;
        judge(world, with_awaited_node(vm, world, truth_), outage->second);
        findings_.availability.of(outage->second.booked) += sample_interval;
    }
    was_disturbed_ = false;
}

void RunsJudge::judge(const World& world, const GuardedVm& vm, Outage& outage) {
    const OutageCauses causes(world, truth_, guests_, fences_);
    std::optional<Downtime> cause = causes.cause(vm);
    if (!cause && departures_.doomed(vm.uuid).has(world.now())) cause = Downtime::going_down;
    if (cause) {
        outage = {.counts_from = world.now(), .booked = *cause};
        return;
    }
    if (awaits_order(world, vm, outage)) return;
    std::vector<std::uint32_t> situation = situation_of(world, vm);
    if (was_disturbed_ && situation != outage.situation) outage = {.counts_from = world.now()};
    outage.situation = std::move(situation);
    if (outage.booked == Downtime::no_cause) return;
    outage.bound = std::max(outage.bound, causes.bound(vm, outage.counts_from));
    outage.booked = Downtime::within_bound;
    if (world.now() - outage.counts_from <= outage.bound) return;
    outage.booked = Downtime::no_cause;
    findings_.note({world.now(), "runs",
                    fmt::format("{} has been down for {} s without a cause: {}", vm.name,
                                outage.bound / std::chrono::seconds(1), describe(world, vm))});
}

/// Only until its `--after-timeout`, and a tenth more for clocks that drift.
bool RunsJudge::awaits_order(const World& world, const GuardedVm& vm, Outage& outage) const {
    if (!order_.may_wait(world, vm)) return false;
    const Moment since =
        std::max(std::min(outage.awaits_order_since, world.now()), order_.timeout_restarted());
    if (world.now() - since > guests_.of(vm.uuid).asked.after_timeout * 11 / 10) return false;
    outage = {
        .counts_from = world.now(), .booked = Downtime::start_order, .awaits_order_since = since};
    return true;
}

/// A fault that changes none of this is no reason for a recovery to begin anew.
std::vector<std::uint32_t> RunsJudge::situation_of(const World& world, const GuardedVm& vm) const {
    const auto owner = owner_of(world, truth_.state(), vm);
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    std::vector<std::uint32_t> facts{static_cast<std::uint32_t>(guest.service.lack)};
    for (std::size_t host = 0; host < world.size(); ++host) {
        const Host& machine = world.host(host);
        facts.push_back(truth_.is_in_quorum(host));
        if (!truth_.is_in_quorum(host) && host != owner) continue;
        facts.push_back(machine.run());
        facts.push_back(machine.shutdown() != Host::Shutdown::none);
        if (const Guard* guard = machine.guard()) {
            facts.push_back(guard->runs());
            facts.push_back(takes_orders(world, host));
            facts.push_back(static_cast<std::uint32_t>(guest.at[host].disks));
            facts.push_back(guest.service.lack == Lack::uplink && has_uplink(world, host));
            facts.push_back(guard->hypervisor().cut().empty());
            facts.push_back(
                guard->hypervisor().can_take(vm.uuid, images_of(vm.settings.definition.text())));
        }
    }
    if (owner) {
        facts.push_back(truth_.is_heard(world, *owner));
        facts.push_back(truth_.reaches_grantors(world, *owner));
    }
    return facts;
}

std::string RunsJudge::describe(const World& world, const GuardedVm& vm) const {
    const auto owner = owner_of(world, truth_.state(), vm);
    if (!owner) return "it has no owner, and a node fits";
    const AgreedMember& member = *truth_.state().member(vm.owner->member);
    const std::optional<Condemnation>& condemnation = member.condemnation;
    const std::string standing =
        !condemnation ? "is not condemned"
        : condemnation->hold != Hold::none
            ? "is held"
            : fmt::format("has had {} fence attempts", condemnation->attempts);
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    const char* lacks = guest.at[*owner].disks != Disks::answer ? "lacks its disks, "
                        : guest.service.lack == Lack::uplink    ? "lacks its uplink, "
                                                                : "";
    return fmt::format("its owner {} {}is {} the quorum, and {}", member.name, lacks,
                       truth_.is_in_quorum(*owner) ? "in" : "outside", standing);
}

bool RunsJudge::is_any_down() const {
    return std::ranges::any_of(outages_, [&](const auto& outage) {
        return outage.second.booked == Downtime::within_bound ||
               guests_.of(outage.first).service.lack == Lack::execution;
    });
}

bool RunsJudge::is_any_bound_open() const {
    return std::ranges::any_of(outages_, [](const auto& outage) {
        return outage.second.booked == Downtime::within_bound;
    });
}

void RunsJudge::conclude() {
    for (const auto& [uuid, outage] : outages_)
        findings_.availability.undecided += outage.booked == Downtime::within_bound ? 1 : 0;
}

}  // namespace inquest::sim
