// What the links under the paths get wrong while all still works: what `inquest doctor` says of
// them. Pure.
//
// Each of these costs nothing until the day when a cable is pulled or a switch reboots.
#pragma once

#include "netmon/hca.hpp"
#include "netmon/table.hpp"

#include <span>
#include <string>
#include <vector>

namespace inquest::netmon {

/// Something that somebody should look after, and how.
struct Finding {
    std::string name;  ///< what it is about: "bond0"
    std::string what;
    std::string remedy;         ///< empty: it only describes, or `is_path_down`
    bool joins_paths = false;   ///< one fault would take two paths
    bool is_path_down = false;  ///< a fault whose remedy the health list gives
    bool is_slow_lacp = false;

    bool is_fault() const { return is_path_down || !remedy.empty(); }
};

/// A path and the link that bears it. A routed path has one of these for each of its links.
struct PathOnLink {
    std::string path;
    const Link* link = nullptr;  ///< never null
    bool is_routed = false;
};

/// Of one bond: its mode, its watch, its legs, its partner.
std::vector<Finding> findings_of_bond(const Table& table, const Link& bond);

/// The port's interface, rate and error counters. It has no remedy, because the counters are totals
/// that say nothing about the present.
Finding summary_of(const Table& table, const HcaPort& port);

/// Of all links under the paths: bonds, MTUs that do not fit each other, Open vSwitch, and what two
/// paths share, as far as this host can know it.
std::vector<Finding> findings(const Table& table, std::span<const PathOnLink> paths);

}  // namespace inquest::netmon
