// The reply `paths`: each path with its local end and its state towards each peer.
#pragma once

#include "heartbeat/api/json.hpp"
#include "heartbeat/api/word.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::api {

enum class WarningCause : std::uint8_t { loss, errors, speed, mtu };

constexpr std::string_view word(WarningCause value) {
    switch (value) {
        case WarningCause::loss: return "loss";
        case WarningCause::errors: return "errors";
        case WarningCause::speed: return "speed";
        case WarningCause::mtu: return "mtu";
    }
    return "?";
}

/// A path that is getting worse.
struct PathWarning {
    Word<WarningCause> cause{};
    std::vector<std::string> paths{};
    std::vector<std::string> peers{};
    std::string port{};  ///< empty for `loss` and `mtu`
    std::string since{};
    std::string what{};
    std::string remedy{};
};

/// A path or a leg whose alerts inquestd holds back.
struct Flap {
    std::string what{};
    std::string peer{};
    std::string path{};
    bool up = false;
    std::uint64_t changes = 0;
    std::uint64_t held = 0;
    Duration left{};
};

struct JointLoss {
    std::vector<std::string> paths{};
    std::int64_t together = 0;
    std::int64_t times = 0;
};

struct BondLeg {
    std::string name{};
    bool in_use = false;
    bool good = false;
    std::string reason{};
    std::string since{};
    std::optional<Duration> age{};
};

/// A fault that inquestd has not mended.
struct BondTrouble {
    std::string code{};  ///< of its finding
    std::string what{};
    std::string remedy{};
};

struct Bond {
    std::string name{};
    std::string mode{};
    Duration miimon{};
    std::vector<BondLeg> legs{};
    std::optional<BondTrouble> trouble{};
};

/// The port of an RDMA card.
struct Hca {
    std::string device{};
    std::int64_t port = 0;
    bool up = false;
    std::string state{};
    std::string physical{};
    std::string layer{};
    std::string rate{};
    std::int64_t lid = 0;
    std::vector<std::string> gid_types{};
    std::vector<std::string> partitions{};
    std::string interface {};
    std::vector<std::pair<std::string, std::uint64_t>>
        faults{};  ///< each error counter by its name
    std::optional<std::uint64_t> bytes_per_second{};
};

struct Link {
    std::string name{};
    std::string kind{};
    bool carrier = false;
    std::string state{};
    std::uint64_t mtu = 0;
    std::uint64_t received_wrong = 0;
    std::uint64_t received_dropped = 0;
    std::uint64_t sent_wrong = 0;
    std::uint64_t sent_dropped = 0;
};

struct LocalEnd {
    std::string address{};
    std::string interface {};
    bool routed = false;
    std::int64_t port = 0;
    bool good = false;
    std::string reason{};
    std::optional<Bond> bond{};
    std::optional<Hca> hca{};
    std::vector<Link> links{};  ///< from the top down
};

/// Percentiles over the last minutes. They are missing until there are enough samples.
struct PathQuality {
    std::optional<double> loss_p50{};
    std::optional<double> loss_p99{};
    std::optional<Duration> rtt_p50{};
    std::optional<Duration> rtt_p99{};
    std::optional<Duration> jitter_p50{};
    std::optional<Duration> jitter_p99{};
};

struct BusLink {
    bool up = false;
    Duration latency{};
    std::uint64_t mtu = 0;
    std::int64_t downs = 0;
};

enum class NeighbourAnswer : std::uint8_t { unknown, given, none };

constexpr std::string_view word(NeighbourAnswer value) {
    switch (value) {
        case NeighbourAnswer::unknown: return "unknown";
        case NeighbourAnswer::given: return "given";
        case NeighbourAnswer::none: return "none";
    }
    return "?";
}

struct Route {
    std::string by{};
    std::string router{};
    Word<NeighbourAnswer> answered{};
    std::string fault{};
};

/// One peer, as this node hears it on one path.
struct PathPeer {
    std::string name{};
    Word<PathState> state{};
    std::string reason{};
    std::optional<Duration> age{};
    std::optional<Duration> rtt{};
    std::optional<double> loss{};
    std::string address{};
    std::string since{};
    std::uint64_t flaps = 0;
    std::optional<std::uint64_t> beats_received{};
    std::optional<std::uint64_t> beats_lost{};
    PathQuality quality{};
    std::optional<BusLink> bus{};
    std::optional<Route> way{};
    std::string detour{};            ///< the path that carries this one's traffic; empty: none
    bool is_detour_in_vain = false;  ///< the last one has carried nothing
};

struct Path {
    std::string name{};
    Word<PathKind> kind{};
    std::string fate{};
    bool off = false;
    LocalEnd local{};
    std::vector<PathPeer> peers{};
};

struct Paths {
    static constexpr wire::Verb verb = wire::Verb::paths;

    std::string node{};
    std::vector<Path> paths{};
    std::vector<PathWarning> warnings{};
    std::vector<Flap> flapping{};
    std::vector<JointLoss> lost_together{};
};

/// Null if there is none of that name.
const Path* find_path(const Paths& paths, std::string_view name);

void describe(Fields& field, PathWarning& warning);
void describe(Fields& field, Flap& flap);
void describe(Fields& field, JointLoss& loss);
void describe(Fields& field, BondLeg& leg);
void describe(Fields& field, BondTrouble& trouble);
void describe(Fields& field, Bond& bond);
void describe(Fields& field, Hca& hca);
void describe(Fields& field, Link& link);
void describe(Fields& field, LocalEnd& local);
void describe(Fields& field, PathQuality& quality);
void describe(Fields& field, BusLink& bus);
void describe(Fields& field, Route& route);
void describe(Fields& field, PathPeer& peer);
void describe(Fields& field, Path& path);
void describe(Fields& field, Paths& paths);

}  // namespace inquest::api
