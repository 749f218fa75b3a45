#include "heartbeat/forecast/service_outage.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/path_failover.hpp"
#include "heartbeat/forecast/outage.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::forecast {
namespace {

/// At its default timers, Ceph lets all clients wait so long for OSDs that are cut off.
constexpr Duration ceph_osd_stall = std::chrono::seconds(26);

/// Takes the position of a VM in the model.
using HasAction = std::function<bool(std::size_t)>;

/// What a fault takes from a VM.
struct Part {
    const char* name;
    std::string VmInput::*unwatched;
};
constexpr Part storage_part{"storage", &VmInput::unwatched_disk};
constexpr Part uplink_part{"uplink", &VmInput::unwatched_uplink};

/// Empty: each VM that has the action would move.
std::string why_no_move(const NodeModel& model, const HasAction& has_action, const Part& lost) {
    if (model.state.armed == Armed::no) return "the cluster is not armed";
    if (model.is_exempt) return "maintenance mode keeps its VMs";
    const std::string unwatched = vm_names(model, [&](std::size_t vm) {
        return has_action(vm) && !(model.vms[vm].*lost.unwatched).empty();
    });
    if (!unwatched.empty()) return fmt::format("the {} of {} is not watched", lost.name, unwatched);
    const std::string vms =
        vm_names(model, [&](std::size_t vm) { return has_action(vm) && !model.vms[vm].has_room; });
    return vms.empty() ? "" : "no other node can take " + vms;
}

/// `lead` and the VMs without the action; empty if there are none.
std::string exceptions(const NodeModel& model, const HasAction& has_action, const char* lead,
                       const char* option) {
    const std::string vms = vm_names(model, std::not_fn(has_action));
    return vms.empty() ? "" : fmt::format("{}{} (`{} report`)", lead, vms, option);
}

Outage after_failed_storage(const NodeModel& model, const HasAction& recovers) {
    if (std::string why = why_no_move(model, recovers, storage_part); !why.empty())
        return {{}, std::move(why)};
    const Duration timeout = recovery_policy(model.state).storage_timeout;
    const bool is_on_san = std::ranges::any_of(model.vms, &VmInput::is_on_san);
    const Duration path_tries = is_on_san ? path_failover_allowance : Duration::zero();
    return {path_tries + timeout + storage_noticed_within + model.order.length + start_time,
            "its VMs are powered off after " + text(timeout) + " of errors" +
                exceptions(model, recovers, ", except ", "--on-storage-loss") +
                (is_on_san ? "; multipath first tries each path, and adds its `no_path_retry`"
                           : "; I/O errors of a shared file count as a hang")};
}

/// The fence takes as long as for a host that hangs.
Outage after_hung_storage(const NodeModel& model, const HasAction& recovers) {
    if (std::string why = why_no_move(model, recovers, storage_part); !why.empty())
        return {{}, std::move(why)};
    NodeModel alive = model;
    alive.state.timing.condemn_after = Duration::zero();
    if (!can_self_fence(model.node())) {
        std::erase_if(alive.node().fence.levels,
                      [](const auto& level) { return !has_device(level); });
        if (alive.node().fence.levels.empty()) return {{}, "it has no fence device"};
    }
    const Outage fenced = outage_of(alive, Fault::hang);
    if (!fenced.length) return fenced;
    Duration extra{};
    if (std::ranges::any_of(model.vms, &VmInput::is_on_san)) extra = path_failover_allowance;
    // The other nodes stall too, and then wait as long again before their reads count. The ledger
    // does not say which nodes have OSDs.
    const bool is_on_rbd = std::ranges::any_of(model.vms, &VmInput::is_on_rbd);
    if (is_on_rbd) extra = std::max(extra, 2 * ceph_osd_stall);
    const Duration timeout = recovery_policy(model.state).storage_timeout + extra;
    return {
        timeout + storage_noticed_within + *fenced.length,
        "it is fenced after " + text(timeout) + (is_on_rbd ? " (sooner if it has no OSD)" : "") +
            ", and after its healthy VMs have migrated" +
            exceptions(model, recovers, ", unless the storage also holds ", "--on-storage-loss")};
}

Outage after_lost_uplink(const NodeModel& model, const HasAction& migrates) {
    if (std::string why = why_no_move(model, migrates, uplink_part); !why.empty())
        return {{}, std::move(why)};
    const std::string except = exceptions(model, migrates, ", except ", "--on-network-loss");
    Outage outage{
        uplink_noticed_within,
        "its VMs then migrate live over a path that is left, which adds the copy of their memory" +
            except};
    for (std::size_t position = 0; position < model.vms.size(); ++position) {
        const VmInput& input = model.vms[position];
        const GuardedVm& vm = model.state.vms.list[position];
        if (!migrates(position) || input.restart_reason.empty()) continue;
        const std::string lead =
            fmt::format("{} cannot migrate live ({})", vm.name, input.restart_reason);
        if (on_network_loss(model.state, vm) != OnNetworkLoss::recover)
            return {{}, lead + ", and lacks `--on-network-loss recover`"};
        if (input.has_other_card) return {{}, lead + ", and stays while another card may work"};
        outage = {
            uplink_noticed_within + network_restart_delay + failed_migrations_take + start_time,
            lead + ", so it restarts, which adds its shutdown"};
    }
    return outage;
}

/// Of the VM with the longest timeout. Nothing: no VM has a health check.
std::optional<Outage> after_hung_guest(const NodeModel& model) {
    std::optional<Outage> longest;
    for (const GuardedVm& vm : model.state.vms.list) {
        const ServiceOptions options = service_options(vm.settings);
        const Duration length = options.health_timeout + failed_check_noticed_within + start_time;
        if (options.health.empty() || (longest && longest->length >= length)) continue;
        longest = {length, fmt::format("{} restarts after {} of failed health checks; a guest that "
                                       "answers nothing takes up to 50s longer",
                                       vm.name, text(options.health_timeout))};
    }
    if (longest && model.state.armed == Armed::no) return Outage{{}, "the cluster is not armed"};
    return longest;
}

/// Nothing: no VM may be restarted.
std::optional<Outage> after_crash(const NodeModel& model) {
    std::optional<Outage> outage;
    for (std::size_t vm = 0; vm < model.vms.size(); ++vm) {
        if (model.state.vms.list[vm].settings.restarts.most == 0) continue;
        if (model.vms[vm].is_on_rbd)
            return Outage{ceph_eviction + start_time,
                          "after a first crash it restarts once Ceph has blocked the old client"};
        outage = Outage{start_time, "after a first crash it restarts at once"};
    }
    return outage;
}

}  // namespace

std::map<ServiceFault, Outage> service_outages_of(const NodeModel& model) {
    const ClusterState& state = model.state;
    const HasAction recovers = [&](std::size_t vm) {
        return on_storage_loss(state, state.vms.list[vm]) == OnStorageLoss::recover;
    };
    const HasAction migrates = [&](std::size_t vm) {
        return on_network_loss(state, state.vms.list[vm]) != OnNetworkLoss::report;
    };
    std::map<ServiceFault, Outage> all;
    if (!vm_names(model, recovers).empty()) {
        all[ServiceFault::storage_fails] = after_failed_storage(model, recovers);
        all[ServiceFault::storage_hangs] = after_hung_storage(model, recovers);
    }
    if (!vm_names(model, migrates).empty())
        all[ServiceFault::uplink_lost] = after_lost_uplink(model, migrates);
    if (const auto outage = after_hung_guest(model)) all[ServiceFault::guest_hangs] = *outage;
    if (const auto outage = after_crash(model)) all[ServiceFault::vm_crashes] = *outage;
    return all;
}

}  // namespace inquest::forecast
