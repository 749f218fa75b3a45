// Warns of a path that still works but is getting worse: it loses heartbeats or full-size frames,
// or a port below it counts errors or has negotiated a lower speed. Pure. No verdict depends on it.
//
// The caller passes one sample per `interval`. A warning needs three bad samples, because a pulled
// plug causes one burst of errors and its return another.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/full_size.hpp"
#include "heartbeat/daemon/network/beat_loss.hpp"
#include "netmon/port_readings.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::daemon {

struct HealthSample {
    struct Peer {
        std::string name;
        BeatCounts totals;
        std::vector<std::string> ports;  ///< this host's, on the way to the peer
        bool is_in_mesh = false;         ///< any port of the path may be cabled directly to it
        FullSize full_size = FullSize::unknown;
        std::size_t full_bytes = 0;
    };
    std::map<std::string, std::vector<Peer>> paths;  ///< by name
    std::vector<netmon::PortReading> ports;
};

struct PathWarning {
    enum class Cause : std::uint8_t { loss, errors, speed, mtu };

    Cause cause = Cause::loss;
    std::string subject;  ///< the path for `loss` and `mtu`, otherwise the port
    std::vector<std::string> paths;
    std::vector<std::string> peers;  ///< only for `loss` and `mtu`
    std::string what;
    std::string remedy;
    Instant since{};
};
std::string_view word(PathWarning::Cause cause);

class PathHealth {
 public:
    static constexpr Duration interval = std::chrono::seconds(10);

    struct Change {
        PathWarning warning;
        bool raised = false;  ///< otherwise it has ended
        std::string reason;
    };

    /// Forgets the paths, peers and ports that `sample` lacks.
    std::vector<Change> update(const HealthSample& sample, Instant now);
    const std::vector<PathWarning>& warnings() const { return warnings_; }
    /// The speed of the slowest port that is up below the path, in Mb/s; 0: unknown.
    std::uint64_t speed_of(const std::string& path) const;

 private:
    struct PeerTrend {
        BeatCounts totals;
        std::deque<BeatCounts> window;  ///< the increase in each sample, newest last
        double loss = 0;
        bool is_lossy = false;
        FullSize full_size = FullSize::unknown;
        std::size_t full_bytes = 0;
        std::size_t narrow_samples = 0;  ///< in a row, with full-size frames lost

        void add(const BeatCounts& new_totals);
        bool is_heard() const { return window.back().received > 0; }
    };
    using PeerTrends = std::map<std::string, PeerTrend>;

    struct PortUse {
        std::vector<std::string> paths;
        bool is_peer_heard = false;
        bool is_mesh_peer_silent = false;
    };
    struct PortTrend {
        netmon::PortReading last;
        PortUse use;
        std::deque<std::uint64_t> errors;  ///< the increase in each sample, newest last
        bool has_errors = false;
        std::uint64_t speed = 0;  ///< the last known one, in Mb/s
        std::uint64_t speed_max = 0;
        std::size_t slow_samples = 0;

        void add_errors(const netmon::PortReading& reading);
        void add_speed(const netmon::PortReading& reading);
    };

    std::map<std::string, PortUse> update_paths(const HealthSample& sample);
    void update_ports(const HealthSample& sample, const std::map<std::string, PortUse>& uses);
    std::vector<PathWarning> current_warnings() const;
    static std::optional<PathWarning> loss_warning(const std::string& path,
                                                   const PeerTrends& peers);
    static std::optional<PathWarning> mtu_warning(const std::string& path, const PeerTrends& peers);
    static PathWarning error_warning(const PortTrend& port);
    static PathWarning speed_warning(const PortTrend& port);
    std::string why_loss_ended(const PathWarning& warning) const;
    std::string why_mtu_ended(const PathWarning& warning) const;
    std::string why_ended(const PathWarning& warning) const;

    std::map<std::string, PeerTrends> paths_;
    std::map<std::string, PortTrend> ports_;
    std::vector<PathWarning> warnings_;
};

}  // namespace inquest::daemon
