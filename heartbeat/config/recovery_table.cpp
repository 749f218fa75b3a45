#include "heartbeat/config/recovery_table.hpp"

#include "heartbeat/core/settings/duration_text.hpp"

#include <fmt/format.h>

namespace inquest::config {

RecoveryPolicy read_recovery(const Section& table) {
    table.complain_of_unknown({"on_storage_loss", "storage_timeout", "fence_unguarded",
                               "on_network_loss", "probe_vlans", "power_on"});
    RecoveryPolicy policy;
    policy.on_storage_loss =
        table.choice<OnStorageLoss>("on_storage_loss").value_or(policy.on_storage_loss);
    policy.on_network_loss =
        table.choice<OnNetworkLoss>("on_network_loss").value_or(policy.on_network_loss);
    policy.fence_unguarded = table.flag("fence_unguarded").value_or(false);
    policy.probe_vlans = table.flag("probe_vlans").value_or(false);
    policy.power_on = table.flag("power_on").value_or(false);
    const Duration timeout =
        table.duration("storage_timeout", "90s").value_or(policy.storage_timeout);
    if (timeout >= storage_timeout_min && timeout <= storage_timeout_max)
        policy.storage_timeout = timeout;
    else
        table.complain(*table.value().find("storage_timeout"), "storage_timeout",
                       fmt::format("is not between {} and {}", text(storage_timeout_min),
                                   text(storage_timeout_max)),
                       "choose a time in that range, such as \"20s\"");
    return policy;
}

std::string render_recovery(const RecoveryPolicy& policy) {
    return fmt::format(
        "\n[recovery]\non_storage_loss = \"{}\"\nstorage_timeout = \"{}\"\nfence_unguarded = {}\n"
        "on_network_loss = \"{}\"\nprobe_vlans = {}\npower_on = {}\n",
        word(policy.on_storage_loss), text(policy.storage_timeout), policy.fence_unguarded,
        word(policy.on_network_loss), policy.probe_vlans, policy.power_on);
}

std::vector<std::string> recovery_effects(const RecoveryPolicy& before, const RecoveryPolicy& now) {
    std::vector<std::string> all;
    const auto add = [&](bool was, bool is, const char* if_set, const char* if_not) {
        if (was != is) all.emplace_back(is ? if_set : if_not);
    };
    add(before.on_storage_loss == OnStorageLoss::recover,
        now.on_storage_loss == OnStorageLoss::recover,
        "a VM whose host loses its storage restarts elsewhere, and a host whose storage hangs is "
        "fenced",
        "lost storage is only reported");
    if (before.storage_timeout != now.storage_timeout)
        all.push_back(fmt::format("a disk counts as lost after {} instead of {}",
                                  text(now.storage_timeout), text(before.storage_timeout)));
    add(before.fence_unguarded, now.fence_unguarded,
        "a host whose storage hangs may be fenced although unguarded VMs run there",
        "unguarded VMs keep a host from being fenced for its storage");
    add(before.on_network_loss == OnNetworkLoss::migrate,
        now.on_network_loss == OnNetworkLoss::migrate,
        "a VM whose bridge loses its uplink migrates live", "a lost uplink is only reported");
    add(before.probe_vlans, now.probe_vlans, "the nodes send test frames on the guests' VLANs",
        "the nodes send no test frames on the guests' VLANs");
    add(before.power_on, now.power_on,
        "a host that was fenced for silence is powered on again, once a day at most",
        "a fenced host stays off");
    if (all.empty()) all.emplace_back("the recovery policy is set, and only reports");
    return all;
}

}  // namespace inquest::config
