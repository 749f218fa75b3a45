#include "tests/redundancy/cells.hpp"

#include "tests/sim/story/scenario_reader.hpp"
#include "tests/sim/world/founding.hpp"

#include <fmt/format.h>

namespace inquest::sim {
namespace {

std::string cell_line(Duration when, const std::string& event) {
    return fmt::format("{}ms {}\n", when / 1ms, event);
}

std::string defect_lines(Duration when, const TablePart& part, Defect defect) {
    const auto line = [&](const std::string& verb) {
        return verb.empty() ? "" : cell_line(when, fmt::format("{} {}", verb, word(defect)));
    };
    return line(part.verb) + line(part.second_verb);
}

/// A flapping part is down for 4 s and up for 2 s, and rests while `health` is asked.
std::string fault_lines(const TablePart& part, const TableWay& way, Defect defect) {
    if (!way.flaps) return defect_lines(cell_fault_at, part, defect);
    std::string lines;
    for (Duration when = cell_fault_at; when < cell_judged_at - 6s; when += 6s)
        lines += defect_lines(when, part, defect) + defect_lines(when + 4s, part, Defect::none);
    return lines + defect_lines(cell_judged_at + 300ms, part, defect);
}

TablePart all_ethernet(const std::string& ceph) {
    return {"all Ethernet", "switch-fault sw-a", "lan", "", "", "", ceph, "switch-fault sw-b"};
}

std::vector<TablePart> parts_with_storage_on_bond() {
    return {{"active port", "port-fault n2 leg-a", "leg-a", "n2", "eth1 of n2"},
            {"spare port", "port-fault n2 leg-b", "leg-b", "n2", "eth2 of n2"},
            {"RDMA port", "port-fault n2 ib", "ib", "n2", "eth3 of n2"},
            {"active switch", "switch-fault sw-a", "leg-a", "", "sw-a"},
            {"spare switch", "switch-fault sw-b", "leg-b", "", "sw-b"},
            {"RDMA switch", "switch-fault sw-ib", "ib", "", "sw-ib"},
            {"trunk in use", "trunk-fault", "lan", "", "trunk", "active-leg n2 leg-b"},
            all_ethernet("lan")};
}

std::vector<TablePart> parts_with_ceph_on_rdma() {
    return {{"active port", "port-fault n2 leg-a", "leg-a", "n2", "eth1 of n2", "", "ib"},
            {"RDMA port", "port-fault n2 ib", "ib", "n2", "eth3 of n2", "", "ib"},
            {"all InfiniBand", "switch-fault sw-ib", "ib", "", "sw-ib", "", "ib"},
            all_ethernet("ib")};
}

}  // namespace

std::vector<TableLayout> table_layouts() {
    return {{"", parts_with_storage_on_bond()},
            {"Ceph on the RDMA path", parts_with_ceph_on_rdma()}};
}

std::vector<TableWay> table_ways() {
    return {{"no carrier", "path-down", {Defect::no_carrier}},
            {"deaf", "path-down", {Defect::deaf}},
            {"one way", "path-down", {Defect::no_send, Defect::no_receive}},
            {"20 % loss", "path-unreliable", {Defect::lossy}},
            {"stuck queue", "path-down", {Defect::stuck}},
            {"flapping", "path-flapping", {Defect::no_carrier, Defect::deaf}, true},
            {"small MTU", "path-mtu", {Defect::small_mtu}}};
}

Scenario cell_scenario(const TablePart& part, const TableWay& way, Defect defect,
                       const TableOptions& options) {
    std::string timeline = fmt::format(
        "topology {} lan:udp:bond-a leg-a:l2:sw-a leg-b:l2:sw-b ib:rdma:sw-ib\n"
        "bond lan leg-a leg-b\nvms 3\nseed {}\n",
        options.nodes, options.seed);
    timeline +=
        part.ceph.empty()
            ? "fence bmc self\n"
            : fmt::format("fence bmc+ceph bmc ceph self\nceph {}\ndetours lan ib\n", part.ceph);
    const auto add = [&](Duration when, const std::string& event) {
        timeline += cell_line(when, event);
    };
    if (!options.is_libvirt) add(0s, "proxmox all");
    if (!part.preparation.empty()) add(0s, part.preparation);
    // The world's clients then leave the nodes' maintenance mode alone.
    add(2s, "maintenance all off");
    timeline += fault_lines(part, way, defect);
    add(cell_fault_at + 11800ms, "vm-move vm1 n2");
    add(cell_judged_at, "expect vm1 vm2 running@n2");
    add(cell_judged_at, "vm-move vm2 n3");
    const Duration repaired = cell_judged_at + 5s;
    add(repaired, "expect vm2 vm3 running@n3");
    timeline += defect_lines(repaired, part, Defect::none);
    add(repaired + 3s, "expect all alive");
    add(repaired + 3s, "never all condemned");
    Scenario scenario = read_bare_timeline(timeline, "cell").value();
    scenario.cluster.timing = Timing::founding();
    RecoveryPolicy& policy =
        scenario.cluster.recovery.emplace(proposed_recovery(scenario.cluster.recovery));
    if (options.is_without_mending) {
        policy.mend_bonds = false;
        policy.detour_over.clear();
    }
    // Migration always prefers the network that has the fault.
    if (part.path == "ib") policy.migration_path = "ib";
    return scenario;
}

}  // namespace inquest::sim
