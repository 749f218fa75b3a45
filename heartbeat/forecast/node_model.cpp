#include "heartbeat/forecast/node_model.hpp"

#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <set>

namespace inquest::forecast {
namespace {

/// The inputs, indexed once for all nodes.
struct Index {
    Index(const ClusterState& state, const Inputs& inputs) {
        for (const NodeInput& node : inputs.nodes) nodes[node.member] = node;
        for (const VmInput& vm : inputs.vms) vms[vm.vm] = vm;
        for (const ProbeInput& probe : inputs.probes) {
            const FenceDevice* device = state.device(probe.device);
            if (device == nullptr || !node(probe.by).is_up) continue;
            probes.emplace(probe.target, &probe);
            if (!probe.took) continue;
            query_of_agent[device->agent] = std::max(query_of_agent[device->agent], *probe.took);
        }
    }

    NodeInput node(MemberId member) const {
        const auto found = nodes.find(member);
        return found == nodes.end() ? NodeInput{member} : found->second;
    }

    std::map<MemberId, NodeInput> nodes;
    std::map<VmUuid, VmInput> vms;
    std::multimap<MemberId, const ProbeInput*> probes;  ///< by target
    std::map<std::string, Duration> query_of_agent;     ///< the slowest
};

using Survivors = std::vector<const AgreedMember*>;

bool has_joined(const AgreedMember& member) {
    return member.join_state == AgreedMember::JoinState::joined;
}

/// A node does not probe its own devices, so another device with the same agent stands in.
DeviceModel device_model(const FenceDevice& device, MemberId target, const Index& index) {
    DeviceModel model;
    if (const auto like = index.query_of_agent.find(device.agent);
        like != index.query_of_agent.end())
        model.query = like->second;
    std::optional<bool> is_ready;
    for (auto [one, end] = index.probes.equal_range(target); one != end; ++one) {
        const ProbeInput& probe = *one->second;
        if (probe.device != device.name) continue;
        if (probe.ready) is_ready = is_ready.value_or(false) || *probe.ready;
        if (probe.took) model.query = *probe.took;
    }
    model.is_ready = is_ready.value_or(true);
    return model;
}

/// True if `mon_host` has one of the addresses that the device blocks for that member.
bool has_monitor(const FenceDevice& ceph, MemberId member) {
    const auto option = std::ranges::find(ceph.options, "mon_host", &FenceOption::name);
    if (option == ceph.options.end()) return false;
    const std::string hosts = "," + option->value + ",";
    return std::ranges::any_of(config::plug_addresses(ceph, member), [&](const std::string& own) {
        for (auto at = hosts.find(own); at != std::string::npos; at = hosts.find(own, at + 1)) {
            if (std::string_view(",; [:").find(hosts[at - 1]) != std::string_view::npos &&
                std::string_view(",; ]:").find(hosts[at + own.size()]) != std::string_view::npos)
                return true;
        }
        return false;
    });
}

void add_devices(const ClusterState& state, const Index& index, const Survivors& survivors,
                 NodeModel& model) {
    AgreedMember& node = model.node();
    for (const FenceDevice& device : state.devices) {
        if (!config::names_device(node.fence, device.name)) continue;
        DeviceModel& modelled = model.devices[device.name] = device_model(device, node.id, index);
        bool has_runner = false;
        for (const AgreedMember* other : survivors) {
            const bool may_run = may_run_device(device, other->id);
            has_runner = has_runner || may_run;
            if (other->votes == Vote::yes && !may_run) modelled.is_run_by_all_voters = false;
        }
        FenceDevice& copy = model.state.devices.emplace_back(device);
        copy.run_by = {has_runner ? model.survivor() : node.id};
        std::erase_if(copy.plugs, [&](const FencePlug& plug) { return plug.member != node.id; });
        if (is_ceph(device) && has_monitor(copy, node.id)) model.has_ceph_monitor = true;
    }
}

void add_vm(GuardedVm vm, VmInput input, NodeModel& model) {
    const AgreedMember& node = model.node();
    vm.owner = VmOwner{node.id, node.incarnation, node.boot_tag};
    for (const FenceDevice& device : model.state.devices) {
        for (const std::string& storage : device.covers) {
            if (storage.starts_with("rbd:") &&
                std::ranges::count(vm.settings.disks, digest_of(storage), &AgreedDisk::storage) > 0)
                input.is_on_rbd = true;
        }
    }
    model.state.vms.list.push_back(std::move(vm));
    model.vms.push_back(input);
}

void add_vms(const ClusterState& state, const Index& index, NodeModel& model) {
    for (const GuardedVm& vm : state.vms.list) {
        if (!vm.owner || vm.owner->member != model.node().id || !is_owned(state, vm) ||
            vm.target_role != TargetRole::running)
            continue;
        GuardedVm copy{.uuid = vm.uuid, .name = vm.name};
        copy.settings.definition = vm.settings.definition;
        copy.settings.disks = vm.settings.disks;
        copy.settings.on_isolation = vm.settings.on_isolation;
        copy.settings.restarts = vm.settings.restarts;
        copy.drift.what = vm.drift.what;
        set_service_options(copy.settings, service_options(vm.settings));
        const auto input = index.vms.find(vm.uuid);
        add_vm(std::move(copy), input == index.vms.end() ? VmInput{} : input->second, model);
    }
    model.has_own_vms = !model.vms.empty();
    if (model.has_own_vms) return;
    GuardedVm made_up{.name = "a VM"};
    for (const FenceDevice& device : model.state.devices) {
        if (!device.covers.empty())
            made_up.settings.disks = {{.storage = digest_of(device.covers.front())}};
    }
    add_vm(std::move(made_up), {}, model);
}

bool has_third_path(const ClusterState& state, const AgreedMember& member) {
    std::set<std::string> all_fates, network_fates;
    for (const PathAddress& address : member.addresses) {
        const AgreedPath& path = state.paths[address.path.value];
        if (path.admin == Switched::off) continue;
        all_fates.insert(path.fate);
        if (path.kind == PathKind::udp || path.kind == PathKind::l2)
            network_fates.insert(path.fate);
    }
    return all_fates.size() > 1 && all_fates != network_fates;
}

bool share_rdma_path(const ClusterState& state, const AgreedMember& one,
                     const AgreedMember& other) {
    return std::ranges::any_of(one.addresses, [&](const PathAddress& own) {
        const AgreedPath& path = state.paths[own.path.value];
        return path.kind == PathKind::rdma && path.admin == Switched::on &&
               std::ranges::count(other.addresses, own.path, &PathAddress::path) > 0;
    });
}

std::size_t starting_hosts(const Survivors& survivors) {
    const auto hosts = std::ranges::count_if(survivors, [](const AgreedMember* other) {
        return other->role != Role::witness && other->maintenance == Maintenance::off;
    });
    return std::max<std::size_t>(static_cast<std::size_t>(hosts), 1);
}

NodeModel model_of(const ClusterState& state, const AgreedMember& member, const Index& index,
                   const Inputs& inputs) {
    NodeModel model;
    model.corosync_wait = inputs.corosync_wait;
    model.is_needed_by_corosync = inputs.corosync_wait.current == CorosyncWait::max;
    if (model.is_needed_by_corosync) model.corosync_wait.current = inputs.corosync_wait.offered;
    model.is_seen_from_witness = inputs.is_witness;
    model.state.level = std::max(state.level, oldest_running_level);
    model.state.armed = state.armed;
    model.state.timing = state.timing;
    model.state.paths = state.paths;
    model.state.recovery = state.recovery;
    model.state.members = {member,
                           {.id = state.next_id(), .join_state = AgreedMember::JoinState::joined}};
    if (is_own_bmc(state, member, member.bmc)) model.give_bmc_identity();
    model.is_down = member.condemnation.has_value() || !index.node(member.id).is_up;
    // Asked of the real state, since a made-up VM would end the exemption.
    model.is_exempt = is_exempt_from_fencing(state, member);
    // A node that is down now gets the times of its next boot.
    model.node().condemnation.reset();
    model.node().unfencings.clear();
    model.node().boot_tag = 1;

    Survivors survivors;
    for (const AgreedMember& other : state.members) {
        if (other.id == member.id || !has_joined(other) || !index.node(other.id).is_up) continue;
        survivors.push_back(&other);
        if (other.votes == Vote::yes) ++model.votes_left;
    }
    model.votes_needed = votes_needed(static_cast<int>(state.votes()));
    model.announces_panic = index.node(member.id).announces_panic;
    model.has_softdog = inputs.has_softdog;
    model.has_third_path = has_third_path(state, member);
    model.is_pulse_read = std::ranges::all_of(survivors, [&](const AgreedMember* other) {
        return other->votes == Vote::no || share_rdma_path(state, member, *other);
    });
    add_devices(state, index, survivors, model);
    add_vms(state, index, model);
    model.order = order_wait(state, member.id, inputs.starts_at_once * starting_hosts(survivors));
    return model;
}

}  // namespace

std::vector<NodeModel> node_models(const ClusterState& state, const Inputs& inputs) {
    const Index index(state, inputs);
    std::vector<NodeModel> all;
    for (const AgreedMember& member : state.members) {
        if (member.role == Role::witness || !has_joined(member)) continue;
        all.push_back(model_of(state, member, index, inputs));
    }
    return all;
}

std::string vm_names(const NodeModel& model, const std::function<bool(std::size_t)>& is_chosen) {
    constexpr std::size_t named_max = 3;
    std::vector<std::string> names;
    for (std::size_t vm = 0; vm < model.vms.size(); ++vm) {
        if (is_chosen(vm)) names.push_back(model.state.vms.list[vm].name);
    }
    if (names.size() > named_max) {
        const std::size_t more = names.size() - (named_max - 1);
        names.resize(named_max - 1);
        names.push_back(std::to_string(more) + " more VMs");
    }
    return names.empty() ? "" : listing(names);
}

bool is_bmc(const FenceDevice& device) {
    return kind_of_agent(device.agent) == AgentKind::controller;
}

bool is_ceph(const FenceDevice& device) { return device.agent == config::ceph_agent; }

}  // namespace inquest::forecast
