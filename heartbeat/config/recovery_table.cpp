#include "heartbeat/config/recovery_table.hpp"

#include "heartbeat/config/known_keys.hpp"
#include "heartbeat/core/settings/duration_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>

namespace inquest::config {
namespace {

void read_paths(const Section& table, const std::vector<PathConfig>& paths,
                RecoveryPolicy& policy) {
    std::vector<std::string> names;
    for (const PathConfig& path : paths) {
        if (is_ip(path.kind)) names.push_back(path.name);
    }
    const auto names_ip_path = [&](const Value& value, std::string_view key) {
        if (std::ranges::count(names, value.text) > 0) return true;
        table.complain(
            value, key,
            value.type == Value::Type::list ? "is a list" : shown(value.text) + " is no IP path",
            fmt::format(R"(write "{}", or leave the key out)", fmt::join(names, R"(" or ")")));
        return false;
    };
    if (const Value* chosen = table.value().find("migration_path");
        chosen != nullptr && names_ip_path(*chosen, "migration_path"))
        policy.migration_path = chosen->text;
    const auto read_list = [&](const char* key, std::vector<std::string>& into) {
        const Value* list = table.value().find(key);
        if (list == nullptr) return;
        if (list->type != Value::Type::list)
            table.complain(*list, key, "is no list", R"(write it as ["lan-b"])");
        for (const Value& item : list->items) {
            if (!names_ip_path(item, key)) continue;
            if (&into == &policy.migration_exclude && item.text == policy.migration_path)
                table.complain(item, key, "names the migration_path",
                               "remove the path from one of the two keys");
            else if (std::ranges::count(into, item.text) == 0)
                into.push_back(item.text);
        }
    };
    read_list("migration_exclude", policy.migration_exclude);
    read_list("detour_over", policy.detour_over);
}

std::string render_paths(const RecoveryPolicy& policy) {
    std::string lines;
    if (!policy.migration_path.empty())
        lines = fmt::format("migration_path = \"{}\"\n", policy.migration_path);
    if (!policy.migration_exclude.empty())
        lines += fmt::format("migration_exclude = [\"{}\"]\n",
                             fmt::join(policy.migration_exclude, "\", \""));
    if (!policy.detour_over.empty())
        lines += fmt::format("detour_over = [\"{}\"]\n", fmt::join(policy.detour_over, "\", \""));
    return lines;
}

void add_migration_effects(const RecoveryPolicy& before, const RecoveryPolicy& now,
                           std::vector<std::string>& all) {
    if (before.migration_path != now.migration_path)
        all.push_back(
            fmt::format("live migrations take {} while it works",
                        now.migration_path.empty() ? "the usual network" : now.migration_path));
    if (before.migration_exclude != now.migration_exclude)
        all.push_back(now.migration_exclude.empty()
                          ? "live migrations may take each IP path"
                          : fmt::format("no live migration takes {}",
                                        fmt::join(now.migration_exclude, " or ")));
}

}  // namespace

RecoveryPolicy read_recovery(const Section& table, const std::vector<PathConfig>& paths) {
    table.complain_of_unknown(keys_of_cluster_table("[recovery]"));
    RecoveryPolicy policy;
    policy.on_storage_loss =
        table.choice<OnStorageLoss>("on_storage_loss").value_or(policy.on_storage_loss);
    policy.on_network_loss =
        table.choice<OnNetworkLoss>("on_network_loss").value_or(policy.on_network_loss);
    policy.fence_unguarded = table.flag("fence_unguarded").value_or(false);
    policy.probe_vlans = table.flag("probe_vlans").value_or(false);
    policy.power_on = table.flag("power_on").value_or(false);
    policy.mend_bonds = table.flag("mend_bonds").value_or(false);
    read_paths(table, paths, policy);
    const Duration timeout =
        table.duration("storage_timeout", "90s").value_or(policy.storage_timeout);
    if (timeout >= storage_timeout_min && timeout <= storage_timeout_max)
        policy.storage_timeout = timeout;
    else
        table.complain(*table.value().find("storage_timeout"), "storage_timeout",
                       fmt::format("is not between {} and {}", text(storage_timeout_min),
                                   text(storage_timeout_max)),
                       "choose a time in that range, such as \"60s\"");
    return policy;
}

/// Leaves out `mend_bonds` and the keys that name paths while they have their defaults.
std::string render_recovery(const RecoveryPolicy& policy) {
    return fmt::format(
        "\n[recovery]\non_storage_loss = \"{}\"\nstorage_timeout = \"{}\"\nfence_unguarded = {}\n"
        "on_network_loss = \"{}\"\nprobe_vlans = {}\npower_on = {}\n{}{}",
        word(policy.on_storage_loss), text(policy.storage_timeout), policy.fence_unguarded,
        word(policy.on_network_loss), policy.probe_vlans, policy.power_on,
        policy.mend_bonds ? "mend_bonds = true\n" : "", render_paths(policy));
}

std::vector<std::string> recovery_effects(const RecoveryPolicy& before, const RecoveryPolicy& now,
                                          const std::vector<AgreedPath>& paths) {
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
    add(before.on_network_loss != OnNetworkLoss::report,
        now.on_network_loss != OnNetworkLoss::report,
        "a VM whose bridge loses its uplink migrates live", "a lost uplink is only reported");
    add(before.on_network_loss == OnNetworkLoss::recover,
        now.on_network_loss == OnNetworkLoss::recover,
        "a VM that nobody reaches, and that cannot migrate, restarts elsewhere",
        "no VM restarts for a lost uplink");
    add(before.mend_bonds, now.mend_bonds,
        "a bond whose active leg carries nothing changes to its spare leg",
        "an active leg that carries nothing is only reported");
    add(before.probe_vlans, now.probe_vlans, "the nodes send test frames on the guests' VLANs",
        "the nodes send no test frames on the guests' VLANs");
    add(before.power_on, now.power_on,
        "a host that was fenced is powered on again, after one failure a day",
        "a fenced host stays off");
    if (before.detour_over != now.detour_over)
        all.push_back(now.detour_over.empty()
                          ? "no path stands in for one that has failed"
                          : fmt::format("the traffic of a path that has failed goes over {}",
                                        fmt::join(now.detour_over, " or ")));
    add_migration_effects(before, now, all);
    const auto is_allowed = [&](const AgreedPath& path) {
        return is_ip(path.kind) && std::ranges::count(now.migration_exclude, path.name) == 0;
    };
    if (before.migration_exclude != now.migration_exclude &&
        std::ranges::none_of(paths, is_allowed))
        all.emplace_back("warning: that leaves none of the cluster's paths for live migrations");
    if (all.empty()) all.emplace_back("the recovery policy is set, and only reports");
    return all;
}

}  // namespace inquest::config
