// The round-trip time and loss of each path over the last hour, for the page's charts. Pure.
//
// A sample sums up all peers, so the memory does not grow with the cluster.
#pragma once

#include "heartbeat/api/paths.hpp"
#include "heartbeat/base/time.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace inquest::web {

class PathSeries {
 public:
    static constexpr Duration interval = std::chrono::seconds(10);
    static constexpr Duration length = std::chrono::hours(1);
    static constexpr std::size_t samples_max = length / interval;

    /// `reply` is inquestd's answer to `paths`. An invalid one leaves a gap.
    void add(const std::string& reply, Instant now);
    /// The body of /api/path-history.
    std::string document(Instant now) const;

 private:
    struct Sample {
        Instant taken;
        std::optional<std::int64_t> rtt_us;  ///< of the slowest peer that is heard
        std::string rtt_peer;
        std::optional<double> loss;  ///< of the worst peer, since the previous sample
        std::string loss_peer;
        std::size_t peers = 0;
        std::size_t down = 0;  ///< peers that are not heard, or fell silent meanwhile
    };
    struct Totals {
        std::uint64_t received = 0;
        std::uint64_t lost = 0;
        std::uint64_t flaps = 0;
    };
    struct Series {
        std::deque<Sample> samples;
        std::map<std::string, Totals> totals;  ///< by peer, at the last sample

        void add(const api::Path& path, Instant now);
        Totals increase(const std::string& peer, const Totals& current) const;
    };

    std::map<std::string, Series> paths_;
};

}  // namespace inquest::web
