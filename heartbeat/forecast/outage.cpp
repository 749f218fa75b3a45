#include "heartbeat/forecast/outage.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/forecast/fencing_replay.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

namespace inquest::forecast {
namespace {

using Phrases = std::vector<std::string>;

/// Each node has its own BMC. Without its name, equal nodes get equal reasons.
std::string device_name(const FenceDevice& device) {
    return is_bmc(device) ? "its BMC" : device.name;
}

// ---- Never --------------------------------------------------------------------------------------

/// Empty: it would be condemned.
std::string why_not_condemned(const NodeModel& model) {
    if (model.state.armed == Armed::no) return "the cluster is not armed";
    if (model.votes_left < model.votes_needed)
        return fmt::format("the other nodes have no quorum without it (votes: {} left, {} needed)",
                           model.votes_left, model.votes_needed);
    if (model.is_exempt || is_exempt_from_fencing(model.state, model.node()))
        return "maintenance mode exempts it from fencing";
    return "";
}

std::string why_failed(const NodeModel& model, const FenceDevice& device, Fault fault) {
    const char* const cause = is_taken_down(device, fault)             ? "has no power"
                              : model.devices.at(device.name).is_ready ? "exceeds its timeout"
                                                                       : "is not ready";
    return device_name(device) + " " + cause;
}

std::string why_no_self_fence(const AgreedMember& node) {
    if (!node.self_fencing) return "it has no open watchdog";
    if (node.enforcement != Enforcement::on) return "it does not enforce its lease";
    if (node.self_fencing->watchdog.trusted == Trusted::no) return "its watchdog is not trusted";
    return "no fencing level relies on its watchdog alone";
}

bool asks_operator(const FenceLevel& level) {
    return std::ranges::count(level, FenceMethod::Kind::operator_confirmed, &FenceMethod::kind) > 0;
}

/// `vms`: those without a proof.
std::string why_no_proof(const NodeModel& model, Fault fault, const FencingReplay& replay,
                         const std::string& vms) {
    Phrases causes;
    if (model.state.devices.empty()) causes.emplace_back("it has no fence device");
    for (const FenceDevice& device : model.state.devices) {
        if (!may_run_device(device, model.survivor()))
            causes.push_back("no other node that is up may run " + device.name);
        else if (contradiction_of(model.node(), device.name) != nullptr)
            causes.push_back(device.name + " does not switch this machine");
        else if (std::ranges::count(replay.failed_devices, device.name) > 0)
            causes.push_back(why_failed(model, device, fault));
        else if (device.proves == FenceProof::storage)
            causes.push_back(fmt::format("a cut by {} does not free {}", device.name, vms));
    }
    return (causes.empty() ? "" : join(causes, ", ") + ", and ") + why_no_self_fence(model.node()) +
           (std::ranges::any_of(model.node().fence.levels, asks_operator)
                ? ", so its VMs wait for `inquest confirm-off`"
                : "");
}

/// Empty: every VM would start after its proof.
std::string why_no_start(const NodeModel& model) {
    if (model.is_needed_by_corosync)
        return "corosync has no quorum without it, so Proxmox VE starts no VM";
    std::string vms = vm_names(model, [&](std::size_t vm) { return !model.vms[vm].has_room; });
    if (!vms.empty()) return "no other node can take " + vms;
    vms =
        vm_names(model, [&](std::size_t vm) { return model.vms[vm].lock_wait == Duration::max(); });
    return vms.empty() ? "" : "NFS 3 keeps its locks on the disks of " + vms + " until it boots";
}

// ---- How long -----------------------------------------------------------------------------------

std::string describe_devices(const NodeModel& model, const FenceLevel& level, Cause cause) {
    Phrases power, storage, all;
    for (const FenceMethod& part : level) {
        if (const FenceDevice* device = model.state.device(part.device))
            (device->proves == FenceProof::power ? power : storage).push_back(device_name(*device));
    }
    const bool is_off = cause == Cause::power_off;
    if (!power.empty())
        all.push_back(listing(power) +
                      (power.size() == 1 ? (is_off ? " reports" : " switches")
                                         : (is_off ? " report" : " switch")) +
                      " it off");
    if (!storage.empty())
        all.push_back(listing(storage) + (storage.size() == 1 ? " cuts" : " cut") + " its storage");
    return join(all, " and ");
}

/// Empty unless a device of the level is slow.
std::string describe_slowness(const NodeModel& model, const FenceLevel& level) {
    Duration slowest{};
    for (const FenceMethod& part : level) {
        if (const auto device = model.devices.find(part.device); device != model.devices.end())
            slowest = std::max(slowest, device->second.query);
    }
    if (slowest <= slow_query) return "";
    return "; each query takes about " + text(std::chrono::round<std::chrono::seconds>(slowest));
}

std::string describe_proof(const NodeModel& model, Fault fault, const FencingReplay& replay,
                           const Proof& proof) {
    const AgreedMember& node = model.node();
    Phrases steps;
    for (const std::string& failed : replay.failed_devices)
        steps.push_back(why_failed(model, *model.state.device(failed), fault));
    const std::string failures = steps.empty() ? "" : listing(steps) + ", so ";
    if (!has_device(proof.level))
        return fmt::format("{}its lease ({}) and its watchdog ({}) must run out", failures,
                           text(node.self_fencing->lease),
                           text(node.self_fencing->watchdog.reset_within));
    Phrases waits;
    if (replay.cause == Cause::silence) waits.push_back(text(replay.silence) + " of silence");
    if (replay.cause == Cause::power_off && proof.at == model.state.timing.condemn_after)
        waits.push_back(text(proof.at) + " of silence");
    if (replay.cause == Cause::panic) waits.emplace_back("its panic message");
    const Duration delay = std::max(
        node.fence.delay, replay.cause == Cause::panic ? node.fence.panic_delay : Duration::zero());
    if (replay.cause != Cause::silence && model.has_ceph_monitor && replay.ceph_cut == proof.at)
        waits.emplace_back("the election of Ceph's monitors");
    if (delay > Duration::zero()) waits.push_back("a delay of " + text(delay));
    return failures + describe_devices(model, proof.level, replay.cause) +
           (waits.empty() ? "" : " after " + listing(waits)) +
           describe_slowness(model, proof.level);
}

/// When another node can start a VM, and what that waits for besides the proof.
struct StartWait {
    Duration until{};
    const char* why = "";
};

StartWait start_wait(const NodeModel& model, const VmInput& vm, const FencingReplay& replay) {
    StartWait longest;
    const auto consider = [&](Duration until, const char* why) {
        if (until > longest.until) longest = {until, why};
    };
    consider(vm.room_wait, "the nodes that have room wait for their open fence orders to end");
    consider(model.corosync_wait.current, "Proxmox VE waits until corosync has dropped it");
    if (vm.lock_wait) consider(*vm.lock_wait, "the NFS server keeps its locks for one lease");
    if (!vm.is_on_rbd) return longest;
    if (replay.ceph_cut && *replay.ceph_cut < rbd_watch_timeout)
        consider(*replay.ceph_cut, "its RBD images are free once Ceph has blocked it");
    else
        consider(rbd_watch_timeout, "Ceph keeps its RBD images open until their watch times out");
    if (!model.has_ceph_monitor) return longest;
    if (replay.powered_off.value_or(Duration::max()) > ceph_read_lease)
        consider(ceph_read_lease, "Ceph waits until the read leases of its OSDs end");
    else if (replay.ceph_cut)
        consider(std::min(*replay.ceph_cut + ceph_takeover, ceph_read_lease),
                 "Ceph's other monitors and OSDs must take over");
    return longest;
}

/// Proxmox VE mounts the volumes of a container in turn. Its definition has a line for each that it
/// writes (vmguard/domain/summary.hpp).
Duration mount_wait(const GuardedVm& vm) {
    const std::string_view definition = vm.settings.definition.text();
    if (!definition.starts_with("proxmox-ve ")) return {};
    std::istringstream lines{std::string(definition)};
    Duration wait{};
    for (std::string line; std::getline(lines, line);) {
        const bool is_mounted = line.starts_with("rootfs ") || line.starts_with("mp");
        if (is_mounted && line.find("-disk-") != std::string::npos && !line.ends_with(".subvol"))
            wait += multi_mount_wait;
    }
    return wait;
}

/// Pre: every VM has a proof.
std::vector<std::string> long_lease_vms(const NodeModel& model, const FencingReplay& replay) {
    std::vector<std::string> names;
    if (!model.has_own_vms || model.state.timing.lease <= std::chrono::minutes(1)) return names;
    for (std::size_t vm = 0; vm < model.vms.size(); ++vm) {
        if (has_self_fencing(replay.proofs[vm]->level))
            names.push_back(model.state.vms.list[vm].name);
    }
    return names;
}

/// Pre: every VM has a proof.
Outage outage_after(const NodeModel& model, Fault fault, const FencingReplay& replay) {
    const Proof* last = &*replay.proofs.front();
    StartWait longest;
    Duration mounts{};
    for (std::size_t vm = 0; vm < model.vms.size(); ++vm) {
        mounts = std::max(mounts, mount_wait(model.state.vms.list[vm]));
        if (replay.proofs[vm]->at > last->at) last = &*replay.proofs[vm];
        const StartWait own = start_wait(model, model.vms[vm], replay);
        if (own.until > longest.until) longest = own;
    }
    std::string why =
        longest.until > last->at ? longest.why : describe_proof(model, fault, replay, *last);
    if (!model.order.why.empty()) why += "; then " + model.order.why;
    if (mounts > Duration::zero())
        why += "; then a container waits " + text(mounts) + " for ext4's multi-mount protection";
    if (model.is_seen_from_witness) why += "; only a host knows what storage and corosync add";
    return {std::max(longest.until, last->at) + model.order.length + mounts + start_time, why,
            last->at, "", long_lease_vms(model, replay)};
}

/// `never`: why the node would not be condemned.
Outage replayed_outage(const NodeModel& model, Fault fault, const FencingReplay& replay,
                       std::string never) {
    const std::string unproven =
        vm_names(model, [&](std::size_t vm) { return !replay.proofs[vm]; });
    if (!unproven.empty()) {
        const std::string why = why_no_proof(model, fault, replay, unproven);
        return {{}, never.empty() ? why : never, {}, why};
    }
    if (never.empty()) never = why_no_start(model);
    if (never.empty()) return outage_after(model, fault, replay);
    const auto time = [](const std::optional<Proof>& proof) { return proof->at; };
    return {{},
            never,
            time(*std::ranges::max_element(replay.proofs, {}, time)),
            "",
            long_lease_vms(model, replay)};
}

}  // namespace

Outage outage_of(const NodeModel& model, Fault fault) {
    const std::string never = why_not_condemned(model);
    if (model.state.armed == Armed::no || is_exempt_from_fencing(model.state, model.node()))
        return {{}, never};
    const FencingReplay replay = replay_fencing(model, fault);
    Outage outage = replayed_outage(model, fault, replay, never);
    if (never.empty()) outage.condemned_after = replay.condemned;
    return outage;
}

}  // namespace inquest::forecast
