#include "heartbeat/cli/commands/ceph_host.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/saved_text.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/commands/stand_ins.hpp"
#include "heartbeat/cli/text/ceph_checks.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "vmguard/ceph/asking.hpp"

#include <filesystem>
#include <sstream>
#include <unistd.h>

namespace inquest::cli {
namespace {

using namespace std::chrono_literals;
using CephAnswer = decltype(ceph::ask_cluster({}, {}));

api::Check unreachable(const Command& command, const ceph::Failure& failure,
                       const FenceDevice* device) {
    api::Check check{"Ceph", device == nullptr ? api::Check::warning : api::Check::failed,
                     failure.why, "see `ceph status`"};
    if (device != nullptr && !device->secrets.empty() && !failure.is_silence)
        check.remedy = "if the key has changed, run `inquest setup`, or put the new key into " +
                       (command.etc / "fence" / device->secrets).string();
    return std::move(check).coded("ceph-unreachable");
}

/// Calls `take` with each cluster's answer, its device or nullptr, the agreed state and this node.
template <typename Take>
void ask_clusters(const Command& command, Duration patience, Take take) {
    // Only root reads the keys.
    if (::geteuid() != 0) return;
    const auto host = config::read_folder(command.etc);
    const Or<ClusterState> state = agreed_state(command);
    const AgreedMember* self = host && state ? state->member(host->self) : nullptr;
    if (self == nullptr) return;
    bool has_device = false;
    for (const FenceDevice& device : state->devices) {
        if (device.agent != config::ceph_agent) continue;
        has_device = true;
        if (may_run_device(device, self->id) || !config::plug_addresses(device, self->id).empty())
            take(ceph::ask_cluster(ceph_login(command, device), patience), &device, *state, *self);
    }
    if (has_device || !has_ceph_configuration()) return;
    const auto cluster = ceph::ask_cluster({}, patience);
    // A node need not have the administrator's key.
    if (cluster || cluster.error().is_silence) take(cluster, nullptr, *state, *self);
}

}  // namespace

/// On Proxmox VE it is a link into /etc/pve, which may hang.
bool has_ceph_configuration() {
    std::error_code ignored;
    return std::filesystem::exists(std::filesystem::symlink_status("/etc/ceph/ceph.conf", ignored));
}

domain::CephLogin ceph_secrets(const Command& command, const FenceDevice& device) {
    domain::CephLogin secrets;
    if (device.secrets.empty()) return secrets;
    std::istringstream lines(
        files::read_start(command.etc / "fence" / device.secrets, 1 << 14).value_or(""));
    for (std::string line; std::getline(lines >> std::ws, line);) {
        line.erase(line.find_last_not_of(" \t\r") + 1);
        const auto [name, value] = split_assignment(without_byte_order_mark(line));
        if (!name.empty()) secrets[std::string(name)] = value;
    }
    return secrets;
}

domain::CephLogin ceph_login(const Command& command, const FenceDevice& device) {
    domain::CephLogin login = ceph_secrets(command, device);
    for (const FenceOption& option : device.options) login.emplace(option.name, option.value);
    login.emplace("username", "inquest");
    return login;
}

void add_ceph_checks(const Command& command, api::Checks& checks) {
    ask_clusters(command, 10s,
                 [&](const CephAnswer& cluster, const FenceDevice* device,
                     const ClusterState& state, const AgreedMember& self) {
                     if (!cluster)
                         return checks.push_back(unreachable(command, cluster.error(), device));
                     for (const api::Check& check : ceph_checks(*cluster, device, state, self))
                         checks.push_back(check);
                     for (const api::Check& check : storage_detour_checks(state, cluster->servers))
                         checks.push_back(check);
                 });
}

void add_ceph_evidence(const Command& command, Json& explanation) {
    if (!text_of(explanation, "vm").empty() || !explanation.value("because", Json()).is_array())
        return;
    ask_clusters(
        command, 3s,
        [&](const CephAnswer& cluster, const FenceDevice* device, const ClusterState& state,
            const AgreedMember&) {
            const AgreedMember* node = state.member(text_of(explanation, "node"));
            if (node == nullptr) return;
            explanation["because"].push_back(
                {{"claim", cluster ? ceph_evidence(*cluster, device, *node) : cluster.error().why},
                 {"rule", "Ceph lags by up to 25 s, and has no vote"},
                 {"instant", nullptr},
                 {"age_ms", nullptr},
                 {"because", Json::array()},
                 {"would_have_changed_it", Json::array()}});
        });
}

}  // namespace inquest::cli
