// What a silent path shows about the port that it shares with the guests' bridge.
//
// Silence alone proves nothing: a firewall may drop only heartbeats, or a switch only their VLAN.
// So the node listens on the port, and asks its peers by ARP. The uplink is lost if no frame comes
// in, or if the peers' frames come in and no request gets an answer.
#pragma once

#include "heartbeat/core/detector/matrix.hpp"
#include "heartbeat/core/detector/roster.hpp"
#include "heartbeat/guests/uplinks.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace inquest::guests {

/// A bond has this time to change its leg, which may first need 10 s of proof.
inline constexpr Duration bond_mending_time = std::chrono::seconds(15);
/// One frame shows for this long that a port is open.
inline constexpr Duration frame_counts_for = std::chrono::seconds(30);

/// How a path fails for this node.
enum class OwnSilence : std::uint8_t {
    none,
    deaf,     ///< it hears no peer, while the path works between two others
    mute,     ///< no peer hears it, while the path works between two others
    unclear,  ///< the path works with no peer, and no third node shows at which end it fails
};

OwnSilence own_silence(std::size_t path, const Matrix& matrix, const Roster& roster, Instant now);

/// What has happened on a port since the last reading.
struct PortTraffic {
    bool is_listening = false;  ///< false: this node may have missed frames
    bool has_frames = false;    ///< of any other machine
    bool has_asked = false;     ///< this node has sent ARP requests the way that all frames take
    bool has_answer = false;
    bool hears_peers = false;  ///< their heartbeats or their ARP requests on the silent path
};

/// The caller keeps it while one silence lasts, and asks it about once a second.
class PortEvidence {
 public:
    struct Suspect {
        std::string path;
        std::string port;
        bool is_bond = false;
    };

    Uplink judge(const Suspect& suspect, const PortTraffic& traffic, Instant now);

 private:
    std::optional<Instant> began_;
    std::optional<Instant> frame_at_;
    std::optional<Instant> answer_at_;
    std::optional<Instant> peer_at_;
};

}  // namespace inquest::guests
