// The command line as data.
#pragma once

#include "heartbeat/core/settings/level.hpp"
#include "tests/sim/world/post.hpp"

#include <tl/expected.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::sim {

struct RunOrder {
    std::vector<std::string> scenarios;
    std::optional<std::uint64_t> seed;
    std::string svg;  ///< file; empty: no picture
    bool json = false;
    bool log = false;      ///< print the log
    bool rewrite = false;  ///< write expect.log
    bool figures = false;
};

struct SeedsOrder {
    std::uint64_t seeds = 100;
    std::uint64_t from = 1;
    std::string nodes = "3..7";
    double minutes = 1;
    unsigned level = supported_level;
    bool only_chassis = false;
    unsigned jobs = 1;
    bool trace = false;
    int shrink = 5;          ///< so many failed seeds are shrunk and kept
    std::string keep = ".";  ///< folder for the timelines of seeds that failed
};

struct CellsOrder {
    std::size_t nodes = 1000;
    std::uint64_t compare = 0;  ///< so many drawn worlds; 0: one run of `nodes`
};

struct SoakOrder {
    std::string day;  ///< a scenario
    unsigned days = 30;
    bool skips_idle = false;
};

struct WhatifOrder {
    std::string config;
    std::vector<std::string> cut;  ///< NODE:PATH
    std::vector<std::string> switch_off;
    std::vector<std::string> kill;
    bool all_single = false;
    bool all_double = false;
    bool json = false;
};

struct ReplayOrder {
    std::string file;
    std::vector<std::string> timings;  ///< KEY=DURATION
    bool log = false;
};

struct Command {
    enum class Verb : std::uint8_t { run, swarm, draw, cells, whatif, replay, invariants, soak };
    Verb verb = Verb::run;
    Authentication authentication = Authentication::every;
    RunOrder run;
    SeedsOrder seeds;
    CellsOrder cells;
    SoakOrder soak;
    WhatifOrder whatif;
    ReplayOrder replay;
};

/// What to print instead of doing anything: help, or what is wrong.
struct Aside {
    std::string text;
    enum class Kind : std::uint8_t { asked_for, wrong_usage } kind = Kind::asked_for;
};

tl::expected<Command, Aside> parse_command(std::vector<std::string> words);

}  // namespace inquest::sim
