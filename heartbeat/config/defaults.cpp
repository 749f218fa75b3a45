#include "heartbeat/config/defaults.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace inquest::config {
namespace {

enum class Default : std::uint8_t {
    no,
    yes,
    if_asked,  ///< a person reads the price and takes it by Enter; a script must name it
};

struct Row {
    std::string_view key;
    Default value;
};

constexpr std::array rows{
    Row{"ceph", Default::yes},
    Row{"detours", Default::yes},
    Row{"forbid_sleep", Default::yes},
    Row{"long_lease", Default::yes},
    Row{"mend_bonds", Default::yes},
    Row{"migrate_network", Default::yes},
    Row{"migrate_over_rdma", Default::yes},
    Row{"power_on", Default::yes},
    Row{"recover_network", Default::yes},
    Row{"recover_storage", Default::yes},
    Row{"announce_panics", Default::if_asked},  // accepts unsigned messages
    Row{"firewall", Default::if_asked},         // opens ports
    Row{"live_migration", Default::if_asked},   // opens a port
    Row{"proxmox_page", Default::if_asked},     // opens a port
    Row{"guard_by_tag", Default::if_asked},     // gives Proxmox's users a right
    Row{"notify_proxmox", Default::if_asked},   // sends messages
    Row{"notify.test", Default::if_asked},      // sends a message
    Row{"timing", Default::if_asked},           // slows each failover of virtual nodes
    Row{"ceph_timers", Default::no},            // changes all of Ceph
    Row{"detour_storage", Default::no},         // sends storage traffic past the guests
    Row{"short_lease", Default::no},            // stops VMs after a short outage
    Row{"trust_watchdog", Default::no},         // a late reset runs a VM twice
};

Default default_of(std::string_view key) {
    const auto* row = std::ranges::find(rows, key, &Row::key);
    return row == rows.end() ? Default::no : row->value;
}

}  // namespace

bool is_proposed(std::string_view key) { return default_of(key) != Default::no; }

std::set<std::string> assumed_keys() {
    std::set<std::string> keys;
    for (const Row& row : rows) {
        if (row.value == Default::yes) keys.emplace(row.key);
    }
    return keys;
}

RecoveryPolicy default_recovery() {
    const auto is_on = [](std::string_view key) { return default_of(key) == Default::yes; };
    RecoveryPolicy policy;
    if (is_on("recover_storage")) policy.on_storage_loss = OnStorageLoss::recover;
    if (is_on("migrate_network")) policy.on_network_loss = OnNetworkLoss::migrate;
    if (is_on("recover_network")) policy.on_network_loss = OnNetworkLoss::recover;
    policy.power_on = is_on("power_on");
    return policy;
}

}  // namespace inquest::config
