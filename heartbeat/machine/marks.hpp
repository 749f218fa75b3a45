// By what a machine is known, and whether a state folder belongs to the one that it is found on.
//
// A state folder says "I am n3, and this is what I have acknowledged". A copy of it on another
// machine, restored, cloned or made from a template, would say so too, and the cluster would take
// it for n3 that has booted. So the folder keeps the marks of its machine. A replaced card changes
// nothing; another mainboard is a question for a person.
//
// Pure.
#pragma once

#include "heartbeat/core/cluster/cluster_terms.hpp"

#include <tl/expected.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace inquest::machine {

struct Marks {
    std::string product;             ///< the firmware's uuid of the machine; empty: it has none
    std::vector<std::string> cards;  ///< burnt-in addresses of its network cards, ascending
    std::string installation;        ///< a digest of the system's machine id; empty: it has none

    friend bool operator==(const Marks&, const Marks&) = default;
};

/// Many boards bear the uuid that their maker forgot to change.
bool is_product(std::string_view uuid);

/// The firmware's uuid decides where both have one; else at least half of the cards; else the
/// installation. Machines that each have several cards, and none in common, are two.
bool is_same_machine(const Marks& noted, const Marks& found);

/// Equal only on the same hardware, with the same cards. 0 without any mark.
HardwareId hardware_id(const Marks& marks);

/// The difference for a person: "its product uuid was ..., and is ... here".
std::string difference(const Marks& noted, const Marks& found);

/// What the state folder keeps: STATE/machine.
struct Tie {
    MachineId id;  ///< drawn when the folder was tied to this machine; never 0
    Marks marks;

    friend bool operator==(const Tie&, const Tie&) = default;
};
std::string text_of(const Tie& tie);
/// Error: what is wrong with it, with its line.
tl::expected<Tie, std::string> parse_tie(std::string_view text);

}  // namespace inquest::machine
