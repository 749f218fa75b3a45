#include "tests/sim/cells/cell_faults.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "tests/sim/cells/cell_layout.hpp"
#include "tests/sim/swarm/dice.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using Hosts = std::vector<std::size_t>;

Hosts all_but(const Hosts& left_out, std::size_t hosts) {
    Hosts all;
    for (std::size_t host = 0; host < hosts; ++host) {
        if (std::find(left_out.begin(), left_out.end(), host) == left_out.end())
            all.push_back(host);
    }
    return all;
}

void add_both_ways(CellFaults& faults, CellFault fault) {
    faults.push_back(fault);
    std::swap(fault.hosts, fault.to);
    faults.push_back(std::move(fault));
}

void draw_one_fault(Dice& dice, std::size_t hosts, CellFaults& faults) {
    CellFault fault{.hosts = dice.places(dice.chance(70) ? 1 : 1 + dice.below(hosts / 2), hosts),
                    .begins = cell_faults_begin + dice.length(1ms, 500ms)};
    if (dice.chance(25)) fault.ends = fault.begins + dice.length(50ms, 1s);
    const std::size_t kind = dice.below(5);
    if (kind == 0) return faults.push_back(fault);

    // Cut off from all the others, from all but one or two, or from some.
    Hosts spared = fault.hosts;
    const std::size_t more = kind == 1 ? 0 : kind == 4 ? dice.below(hosts) : 1 + dice.below(2);
    for (const std::size_t host : dice.places(more, hosts)) spared.push_back(host);
    fault.to = all_but(spared, hosts);
    if (fault.to.empty()) return;
    if (dice.chance(25)) fault.path = dice.below(CellLayout::paths);
    if (dice.chance(60)) return add_both_ways(faults, fault);
    if (dice.chance(50)) std::swap(fault.hosts, fault.to);
    faults.push_back(fault);
}

std::string hosts_text(const Hosts& hosts) {
    std::string text;
    for (const std::size_t host : hosts) text += fmt::format(" n{}", host + 1);
    return text;
}

}  // namespace

CellFaults draw_cell_faults(std::uint64_t seed, std::size_t hosts) {
    Dice dice(seed);
    CellFaults faults;
    for (std::size_t left = 1 + dice.below(5); left > 0; --left)
        draw_one_fault(dice, hosts, faults);
    return faults;
}

CellFaults bad_day(std::size_t hosts) {
    const Hosts everybody = all_but({}, hosts);
    CellFaults faults{{.hosts = everybody, .to = everybody, .path = 0},
                      {.hosts = {0, hosts - 1}, .begins = 2 * cell_faults_begin}};
    add_both_ways(faults, {.hosts = {hosts - 2}, .to = all_but({hosts - 2, voters_max}, hosts)});
    return faults;
}

std::string cell_faults_text(const CellFaults& faults) {
    std::string text;
    for (const CellFault& fault : faults) {
        text +=
            fmt::format("  {} to {}: ", format_duration(fault.begins), format_duration(fault.ends));
        text += fault.to.empty() ? "pause" + hosts_text(fault.hosts)
                                 : "cut" + hosts_text(fault.hosts) + " ->" + hosts_text(fault.to);
        text += fault.path ? fmt::format(" lan-{}\n", *fault.path) : "\n";
    }
    return text;
}

}  // namespace inquest::sim
