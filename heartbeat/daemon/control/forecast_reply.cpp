#include "heartbeat/daemon/control/forecast_reply.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/guests/lock_waits.hpp"
#include "heartbeat/watchdog/trust.hpp"
#include "netmon/local_side.hpp"
#include "netmon/uplink.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

namespace inquest::daemon {
namespace {

std::vector<forecast::NodeInput> node_inputs(const ReplyContext& k) {
    std::vector<forecast::NodeInput> all;
    const Roster& roster = k.node.roster();
    for (std::size_t index = 0; index < roster.size(); ++index) {
        const Verdict verdict = k.node.verdict(index);
        const bool is_up = index == roster.self() || verdict == Verdict::alive ||
                           verdict == Verdict::degraded || verdict == Verdict::partitioned;
        const MemberId member = roster.id(index);
        all.push_back({member, is_up, k.panics.announces_panic(member, k.clocks.now)});
    }
    return all;
}

std::vector<forecast::ProbeInput> probe_inputs(const ReplyContext& k) {
    std::vector<forecast::ProbeInput> all;
    const AgreementRunner& runner = *k.membership.runner();
    const MemberId self = k.node.roster().id(k.node.roster().self());
    for (const fencing::Fenceability& own : runner.fenceability()) {
        if (!own.ready) continue;
        // In a large cluster this node's turn is rare. An old probe still tells the device's speed.
        const bool is_fresh = k.clocks.now - own.seen <= fencing::probe_lifetime;
        all.push_back({self, own.target, own.device.name, is_fresh ? own.ready : std::nullopt,
                       *own.ready ? std::optional(own.took) : std::nullopt});
    }
    for (const fencing::FenceView::RemoteProbe& other : runner.fence_view().remote_probes()) {
        if (k.clocks.now - other.seen <= fencing::probe_lifetime)
            all.push_back({other.by, other.target, other.device, other.ready});
    }
    return all;
}

bool is_san_storage(const std::string& storage) {
    const std::string kind = storage.substr(0, storage.find(':'));
    return kind == "wwn" || kind == "wwid" || kind == "serial" || kind == "lvm" || kind == "dm";
}

/// The forecast takes the other nodes to be wired like this one.
void add_wiring(const Links& host, const wire::Preflight& preflight,
                std::vector<forecast::VmInput>& vms) {
    using Cards = std::vector<const netmon::Link*>;
    std::map<std::string, netmon::UplinkState> known;
    const auto uplink_of = [&](const std::string& name) -> const netmon::UplinkState& {
        const auto [one, is_new] = known.try_emplace(name);
        if (is_new) one->second = host.uplink_of(name);
        return one->second;
    };
    const netmon::Link* corosync =
        netmon::link_of(host.table(), {{}, "", netmon::canonical(preflight.corosync_address)});
    std::map<VmUuid, std::vector<const wire::GuestLink*>> links;
    for (const wire::GuestLink& link : preflight.links) links[link.vm].push_back(&link);
    std::map<VmUuid, wire::Unwatched> unwatched;
    for (const wire::Unwatched& parts : preflight.unwatched) unwatched[parts.vm] = parts;
    for (forecast::VmInput& vm : vms) {
        vm.unwatched_uplink = unwatched[vm.vm].card;
        vm.unwatched_disk = unwatched[vm.vm].disk;
        for (const wire::GuestLink* link : links[vm.vm]) {
            const Cards& cards = uplink_of(link->name).cards;
            if (vm.unwatched_uplink.empty())
                vm.unwatched_uplink = uplink_of(link->name).opaque_link;
            if (!link->are_all_listed || cards != uplink_of(links[vm.vm].front()->name).cards)
                vm.has_other_card = true;
            if (corosync != nullptr && !cards.empty() && cards == uplink_of(corosync->name).cards)
                vm.restart_reason = "corosync's only link shares that uplink";
        }
    }
}

/// One node to which the VM can migrate is enough.
void add_restart_reasons(const ClusterState& state, const placement::Hosts& hosts,
                         std::vector<forecast::VmInput>& vms) {
    const placement::Scheduler scheduler(state, hosts);
    for (forecast::VmInput& input : vms) {
        const GuardedVm* vm = state.vms.vm(input.vm);
        if (vm == nullptr || !vm->owner || !input.restart_reason.empty()) continue;
        for (const placement::Host& host : hosts) {
            if (host.member == vm->owner->member || !host.resources.ready) continue;
            input.restart_reason = scheduler.restart_reason(*vm, host.member);
            if (input.restart_reason.empty()) break;
        }
    }
}

std::vector<forecast::VmInput> vm_inputs(const ReplyContext& k, const ClusterState& state) {
    std::set<std::uint64_t> pools, luns;
    if (k.preflight != nullptr) {
        for (const std::string& storage : k.preflight->storages) {
            if (storage.starts_with("rbd:")) pools.insert(digest_of(storage));
            if (is_san_storage(storage)) luns.insert(digest_of(storage));
        }
    }
    const auto is_in_pool = [&](const AgreedDisk& disk) { return pools.contains(disk.storage); };
    const auto is_on_lun = [&](const AgreedDisk& disk) { return luns.contains(disk.storage); };
    std::vector<forecast::VmInput> all;
    for (const GuardedVm& vm : state.vms.list)
        all.push_back({.vm = vm.uuid,
                       .is_on_rbd = std::ranges::any_of(vm.settings.disks, is_in_pool),
                       .is_on_san = std::ranges::any_of(vm.settings.disks, is_on_lun),
                       .lock_wait = k.preflight == nullptr
                                        ? std::nullopt
                                        : guests::lock_wait_of(*k.preflight, vm.uuid)});
    if (k.preflight != nullptr) add_wiring(k.links, *k.preflight, all);
    return all;
}

std::set<VmUuid> unplaced_vms(const std::vector<placement::Shortage>& shortages) {
    std::set<VmUuid> all;
    for (const placement::Shortage& shortage : shortages)
        all.insert(shortage.unplaced.begin(), shortage.unplaced.end());
    return all;
}

/// A node takes VMs again once its open fence order has ended, and once its maintenance has.
void add_room(const ClusterState& state, const placement::Hosts& hosts,
              const std::set<VmUuid>& unplaced, std::vector<forecast::VmInput>& vms) {
    if (unplaced.empty()) return;
    ClusterState later = state;
    Duration longest_order{};
    for (AgreedMember& member : later.members) {
        if (const auto order = std::exchange(member.pending_fence, std::nullopt))
            longest_order = std::max(longest_order, order_lifetime(*order));
    }
    const std::set<VmUuid> after_orders = longest_order == Duration::zero()
                                              ? unplaced
                                              : unplaced_vms(placement::capacity(later, hosts));
    bool has_maintenance = false;
    for (AgreedMember& member : later.members)
        has_maintenance |= std::exchange(member.maintenance, Maintenance::off) == Maintenance::on;
    const std::set<VmUuid> after_maintenance =
        has_maintenance ? unplaced_vms(placement::capacity(later, hosts)) : after_orders;
    for (forecast::VmInput& vm : vms) {
        if (!unplaced.contains(vm.vm)) continue;
        vm.has_room = !after_orders.contains(vm.vm);
        vm.has_room_after_maintenance = !after_maintenance.contains(vm.vm);
        if (vm.has_room) vm.room_wait = longest_order;
    }
}

/// To a tenth.
std::optional<double> forecast_seconds(std::optional<Duration> length) {
    if (!length) return std::nullopt;
    return std::round(std::chrono::duration<double>(*length).count() * 10) / 10;
}

api::NodeForecast node_forecast(const forecast::NodeForecast& node) {
    std::vector<api::Outage> faults;
    for (const forecast::Fault fault : forecast::all_faults)
        faults.push_back({.fault = api::Word<api::ForecastFault>(word(fault)),
                          .seconds = forecast_seconds(node.after(fault).length),
                          .why = node.after(fault).why,
                          .fenced_after = node.after(fault).fenced_after,
                          .why_unfenced = node.after(fault).why_unfenced,
                          .condemned_after = node.after(fault).condemned_after});
    std::vector<api::Outage> service;
    for (const auto& [fault, outage] : node.service_outages)
        service.push_back({.fault = api::Word<api::ForecastFault>(word(fault)),
                           .seconds = forecast_seconds(outage.length),
                           .why = outage.why});
    return {.node = node.node,
            .vms = node.vms,
            .down = node.is_down,
            .faults = std::move(faults),
            .service_faults = std::move(service),
            .long_lease_vms = node.after(forecast::Fault::power_and_bmc).long_lease_vms};
}

}  // namespace

forecast::Inputs forecast_inputs(const ReplyContext& k, const ClusterState& state) {
    if (k.membership.runner() == nullptr) return {};
    const AgreedMember* self = state.member(k.node.roster().id(k.node.roster().self()));
    return {node_inputs(k),
            probe_inputs(k),
            vm_inputs(k, state),
            k.guard == nullptr ? CorosyncWait{} : k.guard->corosync_wait,
            k.guard == nullptr ? default_starts_at_once : k.guard->starts_at_once,
            self != nullptr && self->role == Role::witness,
            k.watchdog.doubt() == watchdog::softdog_doubt};
}

void add_forecast(const ClusterState& state, const placement::Hosts& hosts, forecast::Inputs inputs,
                  const std::vector<placement::Shortage>& shortages, api::Vms& reply) {
    add_room(state, hosts, unplaced_vms(shortages), inputs.vms);
    add_restart_reasons(state, hosts, inputs.vms);
    const forecast::Forecast all = forecast_of(state, inputs);
    for (const forecast::NodeForecast& node : all.nodes)
        reply.forecast.push_back(node_forecast(node));
    for (const forecast::Advice& one : all.advice)
        reply.advice.push_back({.change = std::string(one.change),
                                .what = one.what,
                                .nodes = one.nodes,
                                .fault = api::Word<api::ForecastFault>(word(one.fault)),
                                .seconds_before = forecast_seconds(one.before),
                                .seconds_after = forecast_seconds(one.after)});
}

}  // namespace inquest::daemon
