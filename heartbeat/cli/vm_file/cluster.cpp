#include "heartbeat/cli/vm_file/cluster.hpp"

#include "heartbeat/config/duration.hpp"

#include <algorithm>

namespace inquest::cli::vm_file {
namespace {

/// Reads the fields that releases 0.1 to 0.4 have for their options. No later option needs one.
void set_released_options(const api::Vm& told, Vm& vm) {
    using config::duration_text;
    const auto set_if_own = [&](const std::string& key, const std::string& value) {
        if (std::ranges::count(told.overrides, key) > 0) vm.set(key, {value});
    };
    vm.set("priority", {std::to_string(told.priority)});
    vm.set("group", {told.group});
    vm.set("nodes", told.nodes);
    vm.set("on_isolation", {told.on_isolation.text()});
    vm.set("max_restarts", {std::to_string(told.restarts) + "/" + duration_text(told.window)});
    vm.set("probe", told.probes);
    if (told.shutdown_timeout > Duration::zero())
        vm.set("shutdown_timeout", {duration_text(told.shutdown_timeout)});
    vm.set("on_shutdown", {told.on_shutdown.text()});
    if (told.migration_timeout)
        set_if_own("migration_timeout", duration_text(*told.migration_timeout));
    if (!told.service) return;
    const api::Service& service = *told.service;
    set_if_own("on_storage_loss", service.on_storage_loss.text());
    set_if_own("on_network_loss", service.on_network_loss.text());
    vm.set("health", {service.health});
    vm.set("health_timeout", {duration_text(service.health_timeout)});
    vm.set("after", service.after);
    if (service.after_delay) vm.set("after_delay", {duration_text(*service.after_delay)});
    vm.set("after_timeout", {duration_text(service.after_timeout)});
    vm.set("prefer", service.prefer);
    vm.set("failback", {service.failback ? "on" : "off"});
    vm.set("spread", {service.spread});
    vm.set("together", {service.together});
}

}  // namespace

Vm declaration_of(const api::Vm& told) {
    Vm vm{.name = told.name};
    vm.set("state", {told.wanted == TargetRole::stopped ? "stopped" : "started"});
    set_released_options(told, vm);
    for (const auto& [name, text] : told.options) {
        const Key* key = vm_options::find_option(name);
        // A released list goes first, because it keeps a name with a comma whole.
        if (key != nullptr && vm.list(name).empty()) vm.set(name, key->items_in(text));
    }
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
