// The table of the options of a guarded VM. docs/internals/extending.md shows how to add a row.
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/vm_options/options.hpp"
#include "heartbeat/vm_options/storage.hpp"
#include "heartbeat/vm_options/values.hpp"

#include <chrono>

namespace inquest::vm_options {
namespace {

using namespace std::chrono_literals;

Normalized a_count_and_window(const std::string& value) {
    return restart_limit(value).map(restart_limit_text);
}

Normalized a_shutdown_timeout(const std::string& value) {
    return a_duration(value, 1ms, shutdown_timeout_max, 1ms);
}

Normalized a_migration_timeout(const std::string& value) {
    return a_duration(value, 1s, migration_timeout_max);
}

Normalized a_health_timeout(const std::string& value) {
    return a_duration(value, health_timeout_min, service_time_max);
}

Normalized a_delay(const std::string& value) { return a_duration(value, 0s, service_time_max); }

Normalized a_timeout(const std::string& value) { return a_duration(value, 1s, service_time_max); }

Normalized a_vm_name(const std::string& value) { return a_text(value, vm_name_bytes_max); }

}  // namespace

std::span<const Option> all_options() {
    using Type = Option::Type;
    static const std::vector<Option> rows{
        {.name = "priority",
         .type = Type::number,
         .default_value = "0",
         .check = a_number,
         .storage = &stored_priority,
         .value_name = "UINT",
         .help = "restart priority after a failure, highest first (default: 0)"},
        {.name = "group",
         .default_value = "",
         .check = a_name,
         .storage = &stored_group,
         .help = "anti-affinity group: its VMs never share a node; \"\" for none"},
        {.name = "nodes",
         .type = Type::set,
         .default_value = "all",
         .synonyms = {""},
         .check = a_name,
         .items_max = members_max,
         .storage = &stored_nodes,
         .help = "nodes allowed to run the VM, such as n1,n2 (default: all)"},
        {.name = "on_isolation",
         .default_value = "auto",
         .choices = words_of<OnIsolation, std::string>(),
         .storage = &stored_on_isolation,
         .help = "action when the VM's node is isolated for too long: `stop`, `pause`\n"
                 "until the watchdog resets the node, `keep-running` (only if fence\n"
                 "devices alone confirm fencing), or `auto` for the safest (default)"},
        {.name = "max_restarts",
         .default_value = "3/1h",
         .check = a_restart_limit,
         .syntax = a_count_and_window,
         .storage = &stored_restart_limit,
         .value_name = "TEXT:K/TIME",
         .help = "stop restarting the VM if it fails more often (default: 3/1h)"},
        {.name = "probe",
         .type = Type::list,
         .default_value = "none",
         .check = an_ip_address,
         .items_max = probe_addresses_max,
         .is_repeated = true,
         .storage = &stored_probes,
         .help = "guest address that blocks a start while it answers; repeatable, or `none`"},
        {.name = "shutdown_timeout",
         .check = a_shutdown_timeout,
         .syntax = a_shutdown_timeout,
         .storage = &stored_shutdown_timeout,
         .value_name = "TEXT:LENGTH",
         .help = "time to shut down before a forced power-off, up to 24h (default: 60s;\n"
                 "on Proxmox VE the guest's own shutdown timeout, or 180s)"},
        {.name = "on_shutdown",
         .default_value = "restart",
         .choices = words_of<OnShutdown, std::string>(),
         .help = "after a shutdown from inside or a power-off through the hypervisor:\n"
                 "`restart` the VM (default), or let it `stay-off`"},
        {.name = "migration_timeout",
         .check = a_migration_timeout,
         .syntax = a_migration_timeout,
         .storage = &stored_in_seconds,
         .value_name = "TEXT:LENGTH",
         .help = "abort a live migration after this time, up to 24h;\n"
                 "`default` is 5m, and 30s for each GiB of memory"},
        {.name = "on_storage_loss",
         .choices = words_of<OnStorageLoss, std::string>(),
         .value_name = "ACTION",
         .help = "if its node cannot read its disk, and another node can: `recover` it\n"
                 "there, only `report`, or the cluster's `default`"},
        {.name = "on_network_loss",
         .choices = words_of<OnNetworkLoss, std::string>(),
         .value_name = "ACTION",
         .help = "if its bridge has no uplink on its node, and has one on another:\n"
                 "`migrate` it live, `recover` it by a restart if it cannot migrate,\n"
                 "only `report`, or the cluster's `default`"},
        {.name = "health",
         .default_value = "none",
         .synonyms = {"", "default"},
         .check = a_health_check,
         .value_name = "CHECK",
         .help = "restart a guest that was healthy and now fails this check: `agent`,\n"
                 "tcp:PORT, http:URL, the path of a program, or `none` (default)"},
        {.name = "health_timeout",
         .default_value = "1m",
         .synonyms = {"default"},
         .check = a_health_timeout,
         .storage = &stored_in_seconds,
         .value_name = "LENGTH",
         .help = "how long the check must fail (default: 60s)"},
        {.name = "after",
         .type = Type::set,
         .default_value = "none",
         .synonyms = {"", "default"},
         .check = a_vm_name,
         .items_max = start_dependencies_max,
         .storage = &stored_dependencies,
         .value_name = "VMS",
         .help = "start it once these VMs are up, such as db,dns; or `none`"},
        {.name = "after_delay",
         .synonyms = {"", "none"},
         .check = a_delay,
         .storage = &stored_in_seconds,
         .value_name = "LENGTH",
         .help = "they are up once they have run this long; by default once they are\n"
                 "healthy, or, without a health check, once they run"},
        {.name = "after_timeout",
         .default_value = "5m",
         .synonyms = {"default"},
         .check = a_timeout,
         .storage = &stored_in_seconds,
         .value_name = "LENGTH",
         .help = "start it anyway after this time, with an alert (default: 5m)"},
        {.name = "prefer",
         .type = Type::list,
         .default_value = "none",
         .synonyms = {"", "default"},
         .check = a_name,
         .items_max = preferred_nodes_max,
         .storage = &stored_preferred_nodes,
         .value_name = "NODES",
         .help = "the nodes that it starts on if it can, the best first; or `none`"},
        {.name = "failback",
         .type = Type::toggle,
         .default_value = "off",
         .synonyms = {""},
         .choices = {"on", "off"},
         .value_name = "SWITCH",
         .help = "migrate it back to a preferred node that returns (default: off)"},
        {.name = "spread",
         .default_value = "none",
         .synonyms = {"", "default"},
         .check = a_name,
         .label = "spread",
         .value_name = "GROUP",
         .help = "VMs of this group avoid each other where they can; or `none`"},
        {.name = "together",
         .default_value = "none",
         .synonyms = {"", "default"},
         .check = a_name,
         .label = "together",
         .value_name = "GROUP",
         .help = "VMs of this group share a node where they can; or `none`"},
    };
    return rows;
}

}  // namespace inquest::vm_options
