#include "heartbeat/forecast/advice.hpp"

#include "heartbeat/config/power_off_time.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/watchdog_timing.hpp"
#include "heartbeat/forecast/fencing_replay.hpp"
#include "heartbeat/forecast/outage.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <utility>

namespace inquest::forecast {
namespace {

using namespace std::chrono_literals;

constexpr Duration gain_min = 2s;
constexpr Duration weight_of_never = 24h;
/// It still outlasts a loss of all paths for 8 s.
constexpr Duration short_lease = 12s;
constexpr Duration short_nfs_lease = 30s;

const FenceLevel self_level{{.kind = FenceMethod::Kind::self_fencing}};

// Each function applies one change to a model. False: it does not suit that node, and the model
// is as it was.

bool arm(NodeModel& model) {
    if (model.state.armed == Armed::yes) return false;
    model.state.armed = Armed::yes;
    model.node().enforcement = Enforcement::on;
    return true;
}

bool add_votes(NodeModel& model) {
    if (model.votes_left >= model.votes_needed) return false;
    model.votes_left = model.votes_needed;
    // The QDevice usually runs on the witness.
    model.is_needed_by_corosync = false;
    return true;
}

bool add_corosync_vote(NodeModel& model) {
    return std::exchange(model.is_needed_by_corosync, false);
}

bool upgrade(NodeModel& model) {
    if (model.state.level >= supported_level) return false;
    model.state.level = supported_level;
    return true;
}

bool end_maintenance(NodeModel& model) {
    bool has_changed = false;
    for (VmInput& vm : model.vms) {
        if (!vm.has_room && vm.has_room_after_maintenance) vm.has_room = has_changed = true;
    }
    return has_changed;
}

bool make_room(NodeModel& model) {
    const auto fits = [](const VmInput& vm) {
        return vm.has_room || vm.has_room_after_maintenance;
    };
    if (std::ranges::all_of(model.vms, fits)) return false;
    for (VmInput& vm : model.vms) vm.has_room = true;
    return true;
}

bool repair_devices(NodeModel& model) {
    model.node().contradictions.clear();
    bool has_changed = false;
    for (auto& [name, device] : model.devices) {
        if (device.is_ready) continue;
        device.is_ready = has_changed = true;
        model.node().reported_on.push_back(name);
    }
    return has_changed;
}

/// A device that loses its power in the fault is of no use then, repaired or not.
bool needs_repair(const NodeModel& model, Fault fault) {
    return std::ranges::any_of(model.state.devices, [&](const FenceDevice& device) {
        return !model.devices.at(device.name).is_ready && !is_taken_down(device, fault);
    });
}

bool speed_up_bmc(NodeModel& model) {
    bool has_changed = false;
    for (auto& [name, device] : model.devices) {
        if (device.query <= slow_query || !is_bmc(*model.state.device(name))) continue;
        device.query = usual_query;
        has_changed = true;
    }
    return has_changed;
}

bool is_slow_without_cipher_suite(const NodeModel& model) {
    return std::ranges::any_of(model.state.devices, [&](const FenceDevice& device) {
        return model.devices.at(device.name).query > slow_query &&
               config::lacks_cipher_suite(device);
    });
}

/// Adds the device as a level of its own, before the levels without a device.
bool add_device(NodeModel& model, const FenceDevice& device) {
    std::vector<FenceLevel>& levels = model.node().fence.levels;
    if (levels.size() >= fence_levels_max || model.devices.contains(device.name)) return false;
    if (levels.empty()) levels.push_back(self_level);
    levels.insert(std::ranges::find_if_not(levels, has_device), {{.device = device.name}});
    model.state.devices.push_back(device);
    model.devices[device.name] = {};
    model.node().reported_on.push_back(device.name);
    return true;
}

bool add_bmc(NodeModel& model) {
    if (std::ranges::count(model.state.devices, FenceProof::power, &FenceDevice::proves) > 0)
        return false;
    model.give_bmc_identity();
    return add_device(model, {.name = "a BMC", .agent = "fence_ipmilan"});
}

bool add_strip(NodeModel& model) {
    const auto is_other_power = [](const FenceDevice& device) {
        return device.proves == FenceProof::power && !is_bmc(device);
    };
    return std::ranges::none_of(model.state.devices, is_other_power) &&
           add_device(model, {.name = "a power strip", .agent = "fence_apc_snmp"});
}

/// The wizard adds the cut to the first level, which frees the images as soon as the node is off.
bool add_ceph(NodeModel& model) {
    std::vector<FenceLevel>& levels = model.node().fence.levels;
    if (std::ranges::none_of(model.vms, &VmInput::is_on_rbd) || levels.empty() ||
        std::ranges::any_of(model.state.devices, is_ceph))
        return false;
    const FenceDevice ceph{.name = "a cut", .agent = "fence_ceph", .proves = FenceProof::storage};
    levels.front().push_back({.device = ceph.name});
    model.state.devices.push_back(ceph);
    model.devices[ceph.name] = {};
    return true;
}

/// The model knows a storage only by its digest, so it moves the disks to a covered one.
bool cover_storages(NodeModel& model) {
    std::vector<std::uint64_t> covered;
    for (const FenceDevice& device : model.state.devices) {
        for (const std::string& storage : device.covers) covered.push_back(digest_of(storage));
    }
    if (covered.empty()) return false;
    bool has_changed = false;
    for (GuardedVm& vm : model.state.vms.list) {
        for (AgreedDisk& disk : vm.settings.disks) {
            if (std::ranges::count(covered, disk.storage) > 0) continue;
            disk.storage = covered.front();
            has_changed = true;
        }
    }
    return has_changed;
}

/// False if the plan cannot have that level.
bool rely_on(NodeModel& model, const Watchdog& watchdog) {
    AgreedMember& node = model.node();
    std::vector<FenceLevel>& levels = node.fence.levels;
    const bool has_level = levels.empty() || std::ranges::count(levels, self_level) > 0;
    if (owns_one_that_keeps_running(model.state, node.id) ||
        (!has_level && levels.size() >= fence_levels_max))
        return false;
    node.self_fencing = SelfFencing{watchdog, model.state.timing.lease};
    if (!has_level) levels.push_back(self_level);
    return true;
}

bool add_self_level(NodeModel& model) {
    const AgreedMember& node = model.node();
    return node.self_fencing && node.self_fencing->watchdog.trusted == Trusted::yes &&
           !can_self_fence(node) && rely_on(model, Watchdog(node.self_fencing->watchdog));
}

bool trust_watchdog(NodeModel& model) {
    const std::optional<SelfFencing> terms = model.node().self_fencing;
    return terms && terms->watchdog.trusted == Trusted::no &&
           terms->watchdog.kind != WatchdogKind::software && !model.has_softdog &&
           rely_on(model, {terms->watchdog.kind, Trusted::yes, terms->watchdog.reset_within});
}

/// The driver is unknown here, and the timeout of most counts twice.
bool use_board_watchdog(NodeModel& model) {
    const std::optional<SelfFencing>& terms = model.node().self_fencing;
    const Duration timeout = device_timeout(model.state.timing.watchdog, reset_time_default);
    return (!terms || terms->watchdog.kind != WatchdogKind::hardware) &&
           rely_on(model, {WatchdogKind::hardware, Trusted::yes,
                           reset_within(2 * timeout, reset_time_default)});
}

/// Timings that are slower than the defaults have a reason, and need their longer lease.
bool shorten_lease(NodeModel& model) {
    std::optional<SelfFencing>& terms = model.node().self_fencing;
    const Timing& timing = model.state.timing;
    if (!model.has_third_path || !terms || terms->lease <= short_lease ||
        timing.beat_interval > Timing{}.beat_interval || timing.restart_grace >= short_lease)
        return false;
    terms->lease = short_lease;
    return true;
}

bool announce_panics(NodeModel& model) { return !std::exchange(model.announces_panic, true); }

bool shorten_corosync_timers(NodeModel& model) {
    CorosyncWait& wait = model.corosync_wait;
    if (wait.offered >= wait.current) return false;
    wait.current = wait.offered;
    return true;
}

bool limit_lock_waits(NodeModel& model, bool of_nfs_3) {
    bool has_changed = false;
    for (VmInput& vm : model.vms) {
        if (vm.lock_wait <= short_nfs_lease || (vm.lock_wait == Duration::max()) != of_nfs_3)
            continue;
        vm.lock_wait = short_nfs_lease;
        has_changed = true;
    }
    return has_changed;
}

struct Change {
    std::string_view word;
    const char* what;
    bool (*apply)(NodeModel&);
    /// Whether it can help that node after that fault. Null: the replay tells.
    bool (*suits)(const NodeModel&, Fault) = nullptr;
};

constexpr std::array changes{
    Change{"arm", "arm the cluster with `inquest arm`", arm},
    Change{"votes", "bring the missing voters back, or add a witness", add_votes},
    Change{"qdevice", "repair corosync's QDevice, or add one: see `pvecm status`",
           add_corosync_vote},
    Change{"upgrade", "upgrade all nodes to this release", upgrade},
    Change{"maintenance", "let the other nodes take VMs again, with `inquest maintenance off NODE`",
           end_maintenance},
    Change{"room", "let another node take the VMs: `inquest explain VM` says why none can",
           make_room},
    Change{"repair-device", "repair the device that `inquest fence status` shows as not ready",
           repair_devices, needs_repair},
    Change{"faster-bmc", "reset the slow BMC, update its firmware, or check its network",
           speed_up_bmc},
    Change{"bmc", "add the BMC as a fence device with `inquest setup`", add_bmc},
    Change{"power-strip", "add a switched power strip as a fencing level", add_strip},
    Change{"ceph", "fence through Ceph too, with `inquest setup`", add_ceph},
    Change{"cover", "let the storage cut cover all disks: `inquest health` says how",
           cover_storages},
    Change{"self-level", "add `self` as the last fencing level", add_self_level},
    Change{"board-watchdog", "use the board's hardware watchdog, with the level `self`",
           use_board_watchdog},
    Change{"trust-watchdog", "trust the watchdog with `inquest setup`, which explains the risk",
           trust_watchdog},
    Change{"lease",
           "set `lease` to 12s, since the disk or RDMA path renews it without a network; "
           "VMs then stop if all paths or inquestd are away that long",
           shorten_lease},
    Change{"panic",
           "announce panics as other nodes do: see `inquest doctor` there, and the firewall here",
           announce_panics, [](const NodeModel&, Fault fault) { return fault == Fault::panic; }},
    Change{"corosync",
           "set corosync's `token` to 1000 and `token_coefficient` to 125; a node that stalls for "
           "over a second then holds up /etc/pve, and may drop out of corosync "
           "(docs/reference/proxmox.md#corosyncs-timers)",
           shorten_corosync_timers},
    Change{"nfs-lease", "set the NFS server's lease to 30 s",
           [](NodeModel& model) { return limit_lock_waits(model, false); }},
    Change{"nfs-4", "mount with NFS 4.1 or later, and set the server's lease to 30 s",
           [](NodeModel& model) { return limit_lock_waits(model, true); }},
};

/// Returns the time that the change saves over all nodes and faults. `copies` equal `models`
/// before and after.
Duration evaluate(const Change& change, const std::vector<NodeModel>& models,
                  std::vector<NodeModel>& copies, const std::vector<NodeForecast>& today,
                  Advice& advice) {
    Duration total{}, largest{};
    for (std::size_t node = 0; node < models.size(); ++node) {
        NodeModel& changed = copies[node];
        if (changed.is_down || !change.apply(changed)) continue;
        const Duration before_node = total;
        for (const Fault fault : all_faults) {
            const std::optional<Duration> before = today[node].after(fault).length;
            if ((change.suits != nullptr && !change.suits(models[node], fault)) ||
                before.value_or(weight_of_never) < start_time + gain_min)
                continue;
            const std::optional<Duration> after = outage_of(changed, fault).length;
            if (!after) continue;
            const Duration gain = before.value_or(weight_of_never) - *after;
            if (gain < gain_min) continue;
            total += gain;
            if (gain <= largest) continue;
            largest = gain;
            advice.fault = fault;
            advice.before = before;
            advice.after = *after;
        }
        if (total > before_node) advice.nodes.push_back(today[node].node);
        changed = models[node];
    }
    return total;
}

}  // namespace

std::vector<Advice> advice_for(const std::vector<NodeModel>& models,
                               const std::vector<NodeForecast>& today) {
    std::multimap<Duration, Advice, std::greater<>> by_gain;
    std::vector<NodeModel> copies = models;
    for (const Change& change : changes) {
        Advice advice{change.word, change.what};
        const Duration gain = evaluate(change, models, copies, today, advice);
        if (gain == Duration::zero()) continue;
        // If no node announces panics, setup has found that none can, or was told no.
        if (change.apply == announce_panics &&
            std::ranges::none_of(models, &NodeModel::announces_panic))
            continue;
        if (change.apply == speed_up_bmc &&
            std::ranges::any_of(models, is_slow_without_cipher_suite))
            advice.what = "run `inquest setup` to store the BMC's cipher suite, or use Redfish";
        // A broken device comes first, even if a further device would save more.
        by_gain.emplace(change.apply == repair_devices ? Duration::max() : gain, std::move(advice));
    }
    std::vector<Advice> all;
    for (auto& [gain, advice] : by_gain) all.push_back(std::move(advice));
    return all;
}

}  // namespace inquest::forecast
