#include "heartbeat/cli/text/ceph_checks.hpp"

#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli {
namespace {

ceph::Addresses path_addresses(const AgreedMember& node) {
    ceph::Addresses all;
    for (const PathAddress& one : node.addresses) all.insert(one.address);
    return all;
}

std::vector<std::string> in_both(const ceph::Addresses& a, const ceph::Addresses& b) {
    std::vector<std::string> both;
    std::set_intersection(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(both));
    return both;
}

bool has_guarded_disk(const ClusterState& state, const ceph::Pool& pool) {
    const std::uint64_t storage = digest_of("rbd:" + pool.name);
    return std::any_of(state.vms.list.begin(), state.vms.list.end(), [&](const GuardedVm& vm) {
        return std::any_of(vm.settings.disks.begin(), vm.settings.disks.end(),
                           [&](const AgreedDisk& disk) { return disk.storage == storage; });
    });
}

void check_health(const ceph::Cluster& ceph, api::Checks& checks) {
    std::string what = ceph.health;
    bool stops_writes = false;
    for (const auto& [name, message] : ceph.checks) {
        what += "; " + message;
        stops_writes = stops_writes || name == "PG_AVAILABILITY" || name == "OSD_FULL";
    }
    if (ceph.health == "HEALTH_OK")
        return checks.push_back(api::Check{"Ceph", api::Check::ok, what});
    checks.push_back(api::Check{"Ceph", stops_writes ? api::Check::failed : api::Check::warning,
                                stops_writes ? "guests and starts may hang: " + what : what,
                                "see `ceph health detail`"}
                         .coded(stops_writes ? "ceph-blocks-writes" : "ceph-health", "Ceph"));
}

void check_pool(const ceph::Cluster& ceph, const ceph::Pool& pool, api::Checks& checks) {
    const auto osds =
        std::count_if(ceph.daemons.begin(), ceph.daemons.end(),
                      [](const auto& daemon) { return daemon.first.starts_with("osd."); });
    const std::string name = "pool " + pool.name;
    if (pool.is_full)
        checks.push_back(api::Check{name, api::Check::failed,
                                    "the pool is full, so guests hang and VMs cannot start",
                                    "free space, or raise its quota"}
                             .coded("pool-full", "rbd:" + pool.name));
    if (osds < pool.min_size)
        checks.push_back(api::Check{
            name, api::Check::failed,
            fmt::format(
                "too few OSDs are up ({}, min_size {}), so guests hang and VMs cannot start", osds,
                pool.min_size),
            "see `ceph osd tree`"}
                             .coded("ceph-blocks-writes", "Ceph"));
    else if (pool.size <= pool.min_size)
        checks.push_back(api::Check{
            name, api::Check::warning,
            fmt::format("with size {} and min_size {}, the loss of one replica blocks writes",
                        pool.size, pool.min_size),
            "use size 3 and min_size 2"}
                             .coded("pool-no-reserve", "rbd:" + pool.name));
}

/// Ceph's defaults are no fault, so the check is ok.
void check_timers(const ceph::Cluster& ceph, api::Checks& checks) {
    std::vector<std::string> values;
    for (const ceph::Timer& timer : ceph.long_timers)
        values.push_back(fmt::format("{} is {}", timer.name, timer.value));
    if (values.empty()) return;
    checks.push_back(api::Check{
        "Ceph timers", api::Check::ok, listing(values) + "; lower values shorten a failover",
        "`inquest setup` offers them; see \"Ceph's timers\" in docs/reference/storage.md"});
}

void check_device(const ceph::Cluster& ceph, const FenceDevice& device, const ClusterState& state,
                  const AgreedMember& self, api::Checks& checks) {
    const auto add = [&](api::Check::State level, const std::string& what,
                         const std::string& remedy) {
        checks.push_back(api::Check{"device " + device.name, level, what, remedy});
    };
    const ceph::Addresses plug = config::plug_addresses(device, self.id);
    for (const std::string& address : ceph.own) {
        if (!plug.contains(address) && self.role != Role::witness)
            add(api::Check::failed,
                "this node reaches Ceph from " + address + ", which is not in its plug",
                "add the address, and push the configuration");
    }
    for (const std::string& storage : device.covers) {
        const auto is_it = [&](const ceph::Pool& pool) { return storage == "rbd:" + pool.name; };
        if (storage.starts_with("rbd:") &&
            std::none_of(ceph.pools.begin(), ceph.pools.end(), is_it))
            add(api::Check::failed, "the device covers " + storage + ", but Ceph has no such pool",
                "correct `covers` or `mon_host`");
    }
    if (!ceph.may_block)
        add(api::Check::failed, "its Ceph user may not change the blocklist",
            "give it the caps of fence_ceph(8)");
    if (!ceph.keeps_notes)
        add(api::Check::warning,
            "its Ceph user cannot record blocklist entries, so a changed address would stay "
            "blocked",
            "give it the caps of fence_ceph(8)");
    for (const auto& [node, addresses] : ceph.cuts) {
        if (state.member(node) == nullptr && !in_both(addresses, ceph.blocked).empty())
            add(api::Check::warning,
                fmt::format("the blocklist still has {} of {}, which is not a member",
                            listing(in_both(addresses, ceph.blocked)), node),
                "once that machine is permanently off, run `ceph osd blocklist rm ADDRESS`");
    }
}

}  // namespace

api::Checks ceph_checks(const ceph::Cluster& ceph, const FenceDevice* device,
                        const ClusterState& state, const AgreedMember& self) {
    api::Checks checks;
    check_health(ceph, checks);
    bool is_used = false;
    for (const ceph::Pool& pool : ceph.pools) {
        const bool is_covered =
            device != nullptr &&
            std::count(device->covers.begin(), device->covers.end(), "rbd:" + pool.name) > 0;
        if (!is_covered && !has_guarded_disk(state, pool)) continue;
        is_used = true;
        check_pool(ceph, pool, checks);
        if (is_covered) continue;
        api::Check row{"pool " + pool.name, api::Check::warning,
                       "no fence device covers it, so Ceph fencing cannot fail over its VMs"};
        if (device == nullptr)
            row.remedy = "run `inquest setup`; failovers then also take half a minute less";
        checks.push_back(device == nullptr
                             ? row
                             : std::move(row).coded("storage-uncovered", "rbd:" + pool.name));
    }
    if (device == nullptr && !is_used) return {};
    if (const auto cut = in_both(ceph.own, ceph.blocked); !cut.empty())
        checks.push_back(api::Check{
            "Ceph blocklist", api::Check::failed,
            "this node is blocklisted (" + listing(cut) + "), so all Ceph clients here fail",
            "a fenced node unfences itself after a reboot; then restart unguarded VMs, "
            "mounts and gateways"}
                             .coded("node-blocklisted"));
    for (const auto& [address, range] : ceph.ranges) {
        if (ceph.own.contains(address))
            checks.push_back(api::Check{
                "Ceph blocklist", api::Check::failed,
                fmt::format("its range {} has this node's {}, so all Ceph clients here fail", range,
                            address),
                "Inquest adds no ranges; run `ceph osd blocklist range rm " + range + "`"}
                                 .coded("node-blocklisted"));
    }
    if (in_both(ceph.own, path_addresses(self)).empty())
        checks.push_back(api::Check{"storage network", api::Check::warning,
                                    "no path uses " +
                                        listing(std::vector(ceph.own.begin(), ceph.own.end())) +
                                        ", so a node that loses Ceph looks healthy",
                                    "see \"The storage network\" in docs/reference/storage.md"});
    if (device != nullptr) check_device(ceph, *device, state, self, checks);
    check_timers(ceph, checks);
    return checks;
}

std::string ceph_evidence(const ceph::Cluster& ceph, const FenceDevice* device,
                          const AgreedMember& node) {
    ceph::Addresses addresses = path_addresses(node);
    if (device != nullptr) addresses.merge(config::plug_addresses(*device, node.id));
    std::vector<std::string> heard;
    for (const auto& [daemon, at] : ceph.daemons) {
        if (!in_both(at, addresses).empty()) heard.push_back(daemon);
    }
    ceph::Addresses blocked = ceph.blocked;
    for (const auto& [address, range] : ceph.ranges) blocked.insert(address);
    const std::vector<std::string> cut = in_both(addresses, blocked);
    return (heard.empty() ? "Ceph reports no monitor or OSD at the known addresses of " + node.name
                          : "Ceph still hears " + node.name + ": " + listing(heard)) +
           (cut.empty() ? "" : "; it blocks the clients at " + listing(cut));
}

}  // namespace inquest::cli
