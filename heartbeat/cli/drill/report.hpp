// The drill's results, as text, JSON and an exit code. Pure.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli::drill {

inline constexpr std::size_t report_columns = 80;

enum class Grade : std::uint8_t { proven, partial, failed, untested };

/// On `node`, the fault that was meant for `expected` hit `found`.
struct Miswiring {
    std::string node;
    std::string expected;
    std::string found;
};

struct Assessment {
    Grade grade = Grade::untested;
    std::string detail = "the drill ended before this test";
    std::optional<Duration> detection{};
    std::vector<Miswiring> miswirings{};
};

struct TestRecord {
    std::string part;  ///< as in --only
    std::string subject;
    Assessment assessment{};
};

struct DrillReport {
    std::string cluster;
    std::string node;
    std::string time;
    std::vector<TestRecord> tests{};
    std::string stopped{};     ///< why the drill ended early
    std::string to_restore{};  ///< a sentence about what may still be unplugged or off
    bool is_disarmed = false;  ///< in the last sample
    bool is_in_maintenance = false;
};

/// A sentence for every two cables of a node of which each was found in the other's place.
std::vector<std::string> swapped_cables(const DrillReport& report);

std::string assessment_text(const Assessment& assessment);
/// The counts, the swapped cables, and what is left to do.
std::string conclusion_text(const DrillReport& report);
std::string drill_text(const DrillReport& report);
Json drill_json(const DrillReport& report);
/// Healthy only if every test is proven; failed if one has failed or the drill was stopped.
wire::Exit drill_exit(const DrillReport& report);

}  // namespace inquest::cli::drill
