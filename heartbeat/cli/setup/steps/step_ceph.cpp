// Makes Ceph's blocklist a fence device for this node. It blocks nothing.
#include "heartbeat/cli/commands/ceph_host.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "vmguard/ceph/asking.hpp"

#include <fmt/ranges.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

constexpr Duration ceph_timeout = std::chrono::seconds(30);

/// A Ceph user belongs to one cluster, since it keeps its notes by the names of nodes.
FenceDevice new_device(const ceph::Cluster& ceph, const ClusterState& state) {
    std::string monitors;
    for (const std::string& monitor : ceph.monitors) {
        if (monitors.size() + monitor.size() < fence_word_bytes_max)
            monitors += (monitors.empty() ? "" : ",") + monitor;
    }
    FenceDevice device{.name = ceph_device,
                       .agent = config::ceph_agent,
                       .proves = FenceProof::storage,
                       .options = {{"mon_host", monitors}, {"username", "inquest-" + state.name}},
                       .secrets = ceph_device,
                       .run_by = all_but_witnesses(state),
                       .timeout = ceph_timeout};
    for (const ceph::Pool& pool : ceph.pools) {
        if (pool.is_rbd && device.covers.size() < fence_covers_max)
            device.covers.push_back("rbd:" + pool.name);
    }
    std::sort(device.covers.begin(), device.covers.end());
    return device;
}

/// Fetches the key unless the stored one works.
void store_key(const Session& session, const FenceDevice& device) {
    const domain::CephLogin login = ceph_login(session.command, device);
    const bool is_stored = std::filesystem::exists(secrets_file(session, device));
    if (is_stored && ceph::ask_cluster(login, ceph_timeout)) return;
    const std::string& user = login.at("username");
    const auto key = ceph::fence_key(user, ceph_timeout);
    if (!key) stop(key.error().why, "see fence_ceph(8) for the caps of client." + user);
    domain::CephLogin secrets = ceph_secrets(session.command, device);
    secrets["key"] = *key;
    std::string text;
    for (const auto& [name, value] : secrets) text += fmt::format("{}={}\n", name, value);
    write_secrets(session, device.secrets, text);
    if (is_stored) tell("Fetched the key of client." + user + " again.");
}

void add_plug(FenceDevice& device, const ceph::Cluster& ceph, const ClusterState& state,
              MemberId self) {
    ceph::Addresses addresses = ceph.own;
    addresses.merge(config::plug_addresses(device, self));
    for (const PathAddress& one : state.member(self)->addresses) {
        if (is_ip(state.paths[one.path.value].kind)) addresses.insert(one.address);
    }
    std::erase_if(device.plugs, [&](const FencePlug& plug) { return plug.member == self; });
    device.plugs.insert(std::find_if(device.plugs.begin(), device.plugs.end(),
                                     [&](const FencePlug& plug) { return plug.member > self; }),
                        {self, fmt::format("{}", fmt::join(addresses, ","))});
    if (!may_run_device(device, self))
        device.run_by.insert(std::upper_bound(device.run_by.begin(), device.run_by.end(), self),
                             self);
    tell(fmt::format("Fencing this node blocks {}, and frees its VMs on {}.",
                     fmt::join(addresses, ", "), fmt::join(device.covers, ", ")));
}

void report_uncovered_pools(const FenceDevice& device, const ceph::Cluster& ceph) {
    std::vector<std::string> names;
    for (const ceph::Pool& pool : ceph.pools) {
        if (pool.is_rbd && std::ranges::count(device.covers, "rbd:" + pool.name) == 0)
            names.push_back(pool.name);
    }
    if (names.empty() || device.covers.size() < fence_covers_max) return;
    tell(
        fmt::format("It frees no VMs on {}, because a device covers at most {} pools. To choose "
                    "other pools, change `covers` with `inquest config push`.",
                    fmt::join(names, ", "), fence_covers_max));
}

/// The timers apply to the whole Ceph cluster, so only a written yes changes them.
void set_ceph_timers(const Session& session, const ceph::Cluster& ceph) {
    if (ceph.long_timers.empty() || !session.says_yes("ceph_timers")) return;
    const auto changed = ceph::shorten_timers(ceph_timeout);
    if (!changed) stop(changed.error().why, "see `ceph config dump`");
    for (const ceph::Timer& timer : *changed)
        tell(fmt::format("Done. To undo it, run `ceph config set global {} {}`.", timer.name,
                         timer.value));
}

/// nullptr: the cluster has no fence_ceph device of the wizard's name.
const FenceDevice* wizards_device(const ClusterState& state) {
    const FenceDevice* device = state.device(ceph_device);
    return device != nullptr && device->agent == config::ceph_agent ? device : nullptr;
}

}  // namespace

bool has_ceph_plug(const ClusterState& state, MemberId member) {
    const FenceDevice* device = wizards_device(state);
    return device != nullptr && !config::plug_addresses(*device, member).empty();
}

bool lacks_ceph_key(const ClusterState& state, MemberId member) {
    const FenceDevice* device = wizards_device(state);
    return device != nullptr && may_run_device(*device, member) &&
           state.member(member)->role != Role::witness && !has_ceph_plug(state, member);
}

void set_up_ceph(const Session& session) {
    if (!has_ceph_configuration()) return;
    heading("Ceph");
    ClusterState state = session.state();
    const MemberId self = session.host().self;
    for (const FenceDevice& device : state.devices) {
        const bool is_ours = device.name == ceph_device && device.agent == config::ceph_agent &&
                             device.secrets == ceph_device;
        if (!is_ours && (device.name == ceph_device || device.agent == config::ceph_agent))
            return tell("The wizard leaves your device " + device.name + " as it is.");
    }
    if (!has_ceph_plug(state, self) && !session.is_yes("ceph")) {
        if (state.device(ceph_device) != nullptr)
            tell(
                "Warning: the other nodes fence through Ceph. If this node has the addresses of "
                "one that was fenced, Ceph blocks it until you run `inquest setup` with `ceph = "
                "true`.");
        return;
    }
    const auto ceph = ceph::ask_cluster({}, ceph_timeout);
    if (!ceph && session.has_answer("ceph")) stop(ceph.error().why, "see `ceph status`");
    if (!ceph) return tell("SKIPPED: " + ceph.error().why + ". See docs/reference/storage.md.");
    const auto current = [&] {
        state = session.state();
        return state.device(ceph_device) ? *state.device(ceph_device) : new_device(*ceph, state);
    };
    if (current().covers.empty()) return tell("SKIPPED: Ceph has no pool for RBD.");
    store_key(session, current());
    // Another node's wizard may have added its plug meanwhile.
    FenceDevice device = current();
    add_plug(device, *ceph, state, self);
    report_uncovered_pools(device, *ceph);
    if (state.device(ceph_device) == nullptr || *state.device(ceph_device) != device)
        session.change(FenceDeviceSet{device});
    set_ceph_timers(session, *ceph);
}

}  // namespace inquest::cli::setup
