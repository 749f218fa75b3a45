// inquest-sim cells: a cluster of two levels, alone or beside a full mesh.
#include "heartbeat/core/settings/text_format.hpp"
#include "tests/sim/cells/cell_run.hpp"
#include "tests/sim/orders.hpp"

#include <fmt/format.h>

#include <string>

namespace inquest::sim {
namespace {

constexpr std::size_t compared_hosts_min = voters_max + 2;
constexpr std::size_t compared_hosts_max = 16;
constexpr std::size_t compared_cell_max = 4;
/// With the voters a cell has 16 members.
constexpr std::size_t large_cell = 11;

std::string decisions_of(const CellOutcome& outcome) {
    std::string text = "condemned:";
    for (const auto& [host, when] : outcome.condemned) text += fmt::format(" n{}", host + 1);
    text += outcome.condemned.empty() ? " none; without a lease:" : "; without a lease:";
    for (const std::size_t host : outcome.without_lease) text += fmt::format(" n{}", host + 1);
    return outcome.without_lease.empty() ? text + " none" : text;
}

int compare_with_mesh(std::uint64_t worlds) {
    std::uint64_t differ = 0;
    std::uint64_t with_condemnation = 0;
    for (std::uint64_t seed = 1; seed <= worlds; ++seed) {
        constexpr std::size_t sizes = compared_hosts_max - compared_hosts_min + 1;
        const std::size_t hosts = compared_hosts_min + seed % sizes;
        const std::size_t cell_size = 1 + seed / sizes % compared_cell_max;
        const CellFaults faults = draw_cell_faults(seed, hosts);
        const CellOutcome mesh = run_cells({hosts, hosts - voters_max}, faults, seed);
        const CellOutcome cells = run_cells({hosts, cell_size}, faults, seed);
        with_condemnation += mesh.condemned.empty() ? 0 : 1;
        if (decisions_of(mesh) == decisions_of(cells)) continue;
        ++differ;
        fmt::print("seed {}, {} nodes, cells of {}:\n{}  full mesh: {}\n  cells: {}\n", seed, hosts,
                   cell_size, cell_faults_text(faults), decisions_of(mesh), decisions_of(cells));
    }
    fmt::print("{} worlds, {} with a condemnation: {} decided differently in cells\n", worlds,
               with_condemnation, differ);
    return differ == 0 ? exit_held : exit_broke;
}

int run_bad_day(std::size_t hosts) {
    const CellLayout layout(hosts, large_cell);
    const CellFaults faults = bad_day(hosts);
    const CellOutcome outcome = run_cells(layout, faults, 1);
    fmt::print(
        "{} nodes in {} cells: a voter sends {:.0f} datagrams a second, another node {:.0f}\n",
        hosts, layout.cells(), outcome.voter_sends, outcome.other_sends);
    fmt::print("a switch dies, n1 and n{} lose power, and n{} reaches only n{}\n", hosts, hosts - 1,
               voters_max + 1);
    for (const auto& [host, when] : outcome.condemned)
        fmt::print("n{} is condemned {} after the power cuts\n", host + 1,
                   format_duration(when - faults[1].begins));
    fmt::print("{}\n", decisions_of(outcome));
    const CellOutcome right{.condemned = {{0, {}}, {hosts - 1, {}}}};
    return decisions_of(outcome) == decisions_of(right) ? exit_held : exit_broke;
}

}  // namespace

int run_in_cells(const CellsOrder& order) {
    return order.compare > 0 ? compare_with_mesh(order.compare) : run_bad_day(order.nodes);
}

}  // namespace inquest::sim
