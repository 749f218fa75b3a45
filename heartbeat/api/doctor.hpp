// The reply `doctor`: the checks that only the running daemon can make, and its counters.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/json.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::api {

using CountsByReason = std::vector<std::pair<std::string, std::uint64_t>>;

struct BusCounters {
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t lost_full = 0;
    std::uint64_t lost_nobody = 0;
    std::uint64_t lost_unread = 0;
    std::uint64_t unauthentic = 0;
    CountsByReason refused{};
};

struct Doctor {
    static constexpr wire::Verb verb = wire::Verb::doctor;

    Checks checks{};
    CountsByReason refused{};  ///< heartbeats
    std::uint64_t beats = 0;
    std::optional<BusCounters> bus{};
};

void describe(Fields& field, Check& check);
void describe(Fields& field, BusCounters& counters);
void describe(Fields& field, Doctor& doctor);

}  // namespace inquest::api
