#include "heartbeat/cli/vm_file/cluster.hpp"

namespace inquest::cli::vm_file {

Vm declaration_of(const api::Vm& told) {
    Vm vm{.name = told.name};
    vm.set("state", {told.wanted == TargetRole::stopped ? "stopped" : "started"});
    for (const auto& [name, text] : told.options) {
        const Key* key = vm_options::find_option(name);
        if (key != nullptr) vm.set(name, key->items_in(text));
    }
    // The name of a VM may have a comma.
    if (told.service) vm.set("after", told.service->after);
    return vm;
}

Cluster cluster_in(const api::Vms& reply) {
    Cluster cluster{.self = reply.node};
    for (const api::Room& room : reply.rooms) {
        if (room.role == Role::witness) continue;
        cluster.hosts.push_back(room.node);
    }
    for (const api::Vm& vm : reply.vms) {
        const bool is_in_transit = vm.moving_to || vm.state == api::VmState::starting ||
                                   vm.state == api::VmState::stopping ||
                                   vm.state == api::VmState::waiting;
        cluster.guarded[vm.name] = {declaration_of(vm), vm.owner.value_or(""), is_in_transit};
    }
    return cluster;
}

bool have_same_options(Vm a, Vm b) {
    a.options.erase("state");
    b.options.erase("state");
    return a.options == b.options;
}

}  // namespace inquest::cli::vm_file
