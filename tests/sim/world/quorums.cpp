#include "tests/sim/world/quorums.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

/// As fence/ceph/ceph_quorums.py. No OSD of a world is ever marked out.
std::vector<wire::Quorum> quorums_of(const CephView& ceph) {
    if (!ceph.exists) return {};
    if (!ceph.has_monitors) return {wire::Quorum{.name = "Ceph", .error = "Ceph does not answer"}};
    const std::size_t copies = std::min(ceph.size, ceph.hosts);
    wire::Quorum monitors{"Ceph's monitor quorum",
                          static_cast<std::uint16_t>(ceph.monitors.size() / 2 + 1)};
    wire::Quorum pool{"Ceph's pool vms",
                      static_cast<std::uint16_t>(ceph.hosts + ceph.min_size - copies)};
    for (const std::size_t place : ceph.up) {
        pool.voters.push_back({{"n" + std::to_string(place + 1)}});
        if (std::ranges::count(ceph.monitors, place) > 0)
            monitors.voters.push_back(pool.voters.back());
    }
    monitors.storages = pool.storages = {"rbd:vms"};
    return {monitors, pool};
}

}  // namespace

std::vector<wire::Quorum> quorums_of(const CephView& ceph, const CorosyncView& corosync) {
    std::vector<wire::Quorum> all = quorums_of(ceph);
    if (corosync.online.empty()) return all;
    all.push_back({"corosync", static_cast<std::uint16_t>(corosync.votes / 2 + 1)});
    for (const std::string& name : corosync.online) all.back().voters.push_back({{name}});
    return all;
}

}  // namespace inquest::sim
