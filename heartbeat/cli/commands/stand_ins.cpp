#include "heartbeat/cli/commands/stand_ins.hpp"

#include "heartbeat/cli/commands/one_switch.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli {
namespace {

bool has_any_of(const ClusterState& state, const AgreedPath& path,
                const std::set<std::string>& addresses) {
    return std::ranges::any_of(state.members, [&](const AgreedMember& member) {
        return std::ranges::any_of(member.addresses, [&](const PathAddress& one) {
            return state.paths.at(one.path.value).name == path.name &&
                   addresses.contains(one.address);
        });
    });
}

/// Each of them could stand in for `path`, and `path` for each of them.
std::vector<AgreedPath> partners_of(const ClusterState& state, const AgreedPath& path) {
    const auto is_usable = [](const AgreedPath& one) {
        return is_ip(one.kind) && one.admin == Switched::on;
    };
    std::vector<AgreedPath> all;
    for (const AgreedPath& other : state.paths) {
        if (is_usable(path) && is_usable(other) && other.fate != path.fate) all.push_back(other);
    }
    return all;
}

bool rules_out_detours(const ClusterState& state) {
    return (state.founded() && state.level < 5) ||
           std::ranges::any_of(state.devices, [](const FenceDevice& device) {
               return device.proves == FenceProof::storage && may_shut_network_ports(device.agent);
           });
}

}  // namespace

StandIns stand_ins(const ClusterState& state, const AddressUses& uses) {
    const auto has_storage = [&](const AgreedPath& path) {
        return uses.storage.empty() || has_any_of(state, path, uses.storage);
    };
    StandIns found;
    if (rules_out_detours(state)) return found;
    for (const AgreedPath& path : state.paths) {
        const std::vector<AgreedPath> partners = partners_of(state, path);
        if (partners.empty()) continue;
        const bool exposes =
            has_any_of(state, path, uses.guests) && std::ranges::any_of(partners, has_storage);
        (exposes ? found.exposing : found.plain).push_back(path.name);
    }
    return found;
}

api::Checks storage_detour_checks(const ClusterState& state, const std::set<std::string>& servers) {
    const std::vector<std::string> allowed = recovery_policy(state).detour_over;
    const auto is_allowed = [&](const AgreedPath& path) {
        return std::ranges::count(allowed, path.name) > 0;
    };
    api::Checks checks;
    if (rules_out_detours(state)) return checks;
    for (const AgreedPath& path : state.paths) {
        const std::vector<AgreedPath> partners = partners_of(state, path);
        if (!has_any_of(state, path, servers) || may_span_switches(path.fate) || partners.empty() ||
            std::ranges::any_of(partners, is_allowed))
            continue;
        checks.push_back(
            api::Check{"storage detour", api::Check::warning,
                       fmt::format("Ceph stalls if {} fails, although {} could stand in", path.name,
                                   partners.front().name),
                       fmt::format("add \"{0}\" to `detour_over` in [recovery], and run `inquest "
                                   "config push`; Ceph's traffic may then cross {0} unencrypted",
                                   partners.front().name)}
                .coded("storage-no-detour", path.name));
    }
    return checks;
}

}  // namespace inquest::cli
