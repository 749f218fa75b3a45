#include "tests/redundancy/cell_judge.hpp"

#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

std::string items_text(const api::Health& health) {
    std::string text;
    for (const api::Item& item : health.findings)
        text += fmt::format(" [{} {}: {}: {}]", item.code, item.subject, item.what, item.cause);
    return text.empty() ? " nothing" : text;
}

}  // namespace

void CellJudge::sampled(const World& world) {
    const Duration now = world.now() - dawn;
    for (std::size_t host = 0; host < world.size(); ++host) {
        judge_guests(world, host);
        if (now >= cell_fault_at && !part_.ceph.empty()) judge_platform(world, host);
        if (now == cell_fault_at && !health_.health(host).findings.empty())
            objections_.insert("before the fault, health says" + items_text(health_.health(host)));
        if (now >= cell_judged_at - 10s && now <= cell_judged_at) judge_health(world, host);
        const Network& network = world.network();
        const PathId ip = network.bond()->ip;
        const PathId storage = part_.ceph == "ib" ? world.cluster().members[0].paths.back() : ip;
        const bool has_uplink =
            !world.host(host).guard()->hypervisor().uplink_outage().has(world.now());
        if (host == 0 || ((!has_uplink || network.is_well(0, host, ip)) &&
                          network.is_well(0, host, network.route(0, host, storage))))
            continue;
        if (way_.defects.front() == Defect::lossy) cost_ = std::max(cost_, CellCost::short_loss);
        if (now == cell_judged_at) cost_ = std::max(cost_, CellCost::loss);
    }
}

void CellJudge::judge_guests(const World& world, std::size_t host) {
    const Hypervisor& hypervisor = world.host(host).guard()->hypervisor();
    for (const auto& [uuid, domain] : hypervisor.domains()) {
        if (domain.guest.booted >= dawn + cell_fault_at)
            objections_.insert(domain.seen.name + " was restarted");
    }
    const auto judge_gap = [&](const Period& gap, Duration bound, const char* what) {
        if (!gap.has(world.now())) return;
        const Duration length = world.now() - gap.begin;
        cost_ = std::max(cost_, length < 3s ? CellCost::short_gap : CellCost::storage_gap);
        if (length >= bound)
            objections_.insert(
                fmt::format("{} had no {} for {} s", host_name(world, host), what, bound / 1s));
    };
    if (part_.second_verb.empty())
        judge_gap(hypervisor.uplink_outage(), 3s, "uplink");
    else if (hypervisor.uplink_outage().has(world.now()))
        cost_ = std::max(cost_, CellCost::offline);
    constexpr Duration timeout = 20s;
    if (world.ceph() == nullptr) return judge_gap(hypervisor.storage_outage(), timeout, "storage");
    // The guests have no disk on the other storages. The probes need time to find a small MTU.
    Moment& served = last_served_[host];
    if (world.ceph()->serves(host) || world.now() < dawn + cell_fault_at)
        served = world.now();
    else
        judge_gap({.begin = served, .end = end_of_time}, way_.code == "path-mtu" ? timeout : 3s,
                  "Ceph");
}

void CellJudge::judge_platform(const World& world, std::size_t host) {
    if (world.ceph()->view(host).up.size() < world.size())
        objections_.insert("Ceph marked the OSDs of a host down");
    if (world.corosync() != nullptr && world.corosync()->view(host).online.size() < world.size())
        objections_.insert("corosync lost a member on " + host_name(world, host));
}

void CellJudge::judge_health(const World& world, std::size_t host) {
    const api::Health& health = health_.health(host);
    const bool is_flapping = way_.flaps && world.now() < dawn + cell_judged_at;
    const auto has_code = [&](const api::Item& item) {
        return item.code == way_.code || (is_flapping && item.code == "path-down");
    };
    const auto names_part = [&](const api::Item& item) {
        return has_code(item) && item.subject == part_.path &&
               (part_.named_as == "trunk" || item.node == part_.node) &&
               (item.what + item.cause + item.remedy).find(part_.named_as) != std::string::npos;
    };
    // No frame crosses the trunk once the bonds have left it.
    const Network& network = world.network();
    const PathId ip = network.bond()->ip;
    const bool is_hidden =
        part_.named_as == "trunk" && network.port_of(0, ip) == network.port_of(1, ip);
    if (is_hidden && health.findings.empty()) return;
    // Two switches are two findings, and the bond's path may be a third.
    const auto names_switch = [&](const char* leg, const char* name) {
        return std::ranges::any_of(health.findings, [&](const api::Item& item) {
            return item.subject == leg &&
                   (item.what + item.cause + item.remedy).find(name) != std::string::npos;
        });
    };
    const auto is_of_ethernet = [&](const api::Item& item) {
        return has_code(item) &&
               (item.subject == "lan" || item.subject == "leg-a" || item.subject == "leg-b");
    };
    const bool is_right = part_.second_verb.empty()
                              ? health.findings.size() == 1 && names_part(health.findings.front())
                              : names_switch("leg-a", "sw-a") && names_switch("leg-b", "sw-b") &&
                                    std::ranges::all_of(health.findings, is_of_ethernet);
    if (!is_right)
        objections_.insert("on " + host_name(world, host) + ", health says" + items_text(health));
}

}  // namespace inquest::sim
