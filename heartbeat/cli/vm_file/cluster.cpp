#include "heartbeat/cli/vm_file/cluster.hpp"

#include "heartbeat/base/words.hpp"
#include "heartbeat/cli/arguments/vm_command_line.hpp"
#include "heartbeat/config/duration.hpp"

#include <algorithm>
#include <cstdint>

namespace inquest::cli::vm_file {
namespace {

Values strings_in(const Json& object, const char* field) {
    Values values;
    for (const Json& item : list_of(object, field)) {
        if (item.is_string()) values.push_back(clean(item.get<std::string>()));
    }
    return values;
}

std::string duration_in(const Json& object, const std::string& key) {
    const auto length = age_of(object, (key + "_ms").c_str());
    return length ? config::duration_text(*length) : "";
}

Vm declaration_of(const Json& json) {
    Vm vm{.name = text_of(json, "name")};
    const Json& service = object_of(json, "service");
    vm.set("state", {text_of(json, "wanted") == "stopped" ? "stopped" : "started"});
    for (const char* key : {"priority", "group", "on_isolation", "on_shutdown"})
        vm.set(key, {text_of(json, key)});
    vm.set("nodes", strings_in(json, "nodes"));
    vm.set("probe", strings_in(json, "probes"));
    vm.set("max_restarts", {text_of(json, "restarts") + "/" + duration_in(json, "window")});
    if (number_of(json, "shutdown_timeout_ms") > 0)
        vm.set("shutdown_timeout", {duration_in(json, "shutdown_timeout")});
    for (const std::string& key : strings_in(json, "overrides")) {
        if (key == "migration_timeout") vm.set(key, {duration_in(json, key)});
        if (key == "on_storage_loss" || key == "on_network_loss")
            vm.set(key, {text_of(service, key.c_str())});
    }
    for (const char* key : {"health", "spread", "together"}) vm.set(key, {text_of(service, key)});
    for (const char* key : {"health_timeout", "after_delay", "after_timeout"})
        vm.set(key, {duration_in(service, key)});
    for (const char* key : {"after", "prefer"}) vm.set(key, strings_in(service, key));
    vm.set("failback", {flag_of(service, "failback") ? "on" : "off"});
    return vm;
}

}  // namespace

Cluster cluster_in(const Json& reply) {
    Cluster cluster{.self = text_of(reply, "node")};
    for (const Json& room : list_of(reply, "rooms")) {
        if (text_of(room, "role") == "witness") continue;
        const std::string node = text_of(room, "node");
        cluster.hosts.push_back(node);
        if (node != cluster.self && number_of(room, "unguarded_vms") != 0)
            cluster.uncertain_hosts.push_back(node);
    }
    for (const Json& vm : list_of(reply, "vms")) {
        const std::string state = text_of(vm, "state");
        cluster.guarded[text_of(vm, "name")] = {declaration_of(vm), text_of(vm, "owner"),
                                                !text_of(vm, "moving_to").empty() ||
                                                    state == "starting" || state == "stopping" ||
                                                    state == "waiting"};
    }
    return cluster;
}

wire::VmGuardChange guard_request(const Vm& vm) {
    const auto duration = [&](const char* key) {
        return config::parse_duration(vm.get(key)).value_or(Duration::zero());
    };
    wire::VmGuardChange change{
        .vm = vm.name,
        .priority = static_cast<std::uint16_t>(std::stoi("0" + vm.get("priority"))),
        .group = vm.get("group"),
        .nodes = vm.list("nodes"),
        .on_isolation =
            from_word<OnIsolation>(vm.get("on_isolation")).value_or(OnIsolation::automatic),
        .restarts = restart_limit(vm.get("max_restarts")).value_or(RestartLimit{}),
        .probes = vm.list("probe"),
        .shutdown_timeout = duration("shutdown_timeout"),
        .on_shutdown = from_word<OnShutdown>(vm.get("on_shutdown")).value_or(OnShutdown::restart),
        .migration_timeout = duration("migration_timeout")};
    for (std::string key :
         {"on_storage_loss", "on_network_loss", "health_timeout", "after_delay", "after_timeout"}) {
        const std::string value = vm.get(key);
        std::ranges::replace(key, '_', '-');
        change.service[key] = value.empty() ? "default" : value;
    }
    for (const char* key : {"health", "after", "prefer", "failback", "spread", "together"})
        change.service[key] = vm.get(key);
    return change;
}

bool have_same_options(Vm a, Vm b) {
    a.options.erase("state");
    b.options.erase("state");
    return a.options == b.options;
}

}  // namespace inquest::cli::vm_file
