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
        if (now == cell_fault_at && !health_.health(host).findings.empty())
            objections_.insert("before the fault, health says" + items_text(health_.health(host)));
        if (now >= cell_judged_at - 10s && now <= cell_judged_at) judge_health(world, host);
        if (now != cell_judged_at) continue;
        if (host > 0 && !world.network().is_well(0, host, world.network().bond()->ip))
            cost_ = std::max(cost_, CellCost::loss);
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
    judge_gap(hypervisor.uplink_outage(), 3s, "uplink");
    judge_gap(hypervisor.storage_outage(), RecoveryPolicy{}.storage_timeout, "storage");
}

void CellJudge::judge_health(const World& world, std::size_t host) {
    const api::Health& health = health_.health(host);
    const bool is_flapping = way_.flaps && world.now() < dawn + cell_judged_at;
    const auto names_part = [&](const api::Item& item) {
        return (item.code == way_.code || (is_flapping && item.code == "path-down")) &&
               item.subject == part_.path &&
               (part_.named_as == "trunk" || item.node == part_.node) &&
               (item.what + item.cause + item.remedy).find(part_.named_as) != std::string::npos;
    };
    // No frame crosses the trunk once the bonds have left it.
    const Network& network = world.network();
    const PathId ip = network.bond()->ip;
    const bool is_hidden =
        part_.named_as == "trunk" && network.port_of(0, ip) == network.port_of(1, ip);
    if (is_hidden && health.findings.empty()) return;
    if (health.findings.size() != 1 || !names_part(health.findings.front()))
        objections_.insert("on " + host_name(world, host) + ", health says" + items_text(health));
}

}  // namespace inquest::sim
