// Whether the links of the guarded VMs lead out of this host. The caller observes each link about
// once a second; a state counts once it has lasted.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace inquest::guests {

/// Longer than the switch-over of a bond, and than a port's new negotiation.
inline constexpr Duration uplink_settle_time = std::chrono::seconds(5);

/// "br0", or "VLAN 20 on br0". Nodes compare their links by it.
std::string link_label(const wire::GuestLink& link);

struct Uplink {
    enum class State : std::uint8_t {
        unknown,  ///< also of a link that is not meant to have an uplink
        good,
        lost,
    };
    State state = State::unknown;
    std::string why{};          ///< of a loss
    bool hears_probes = false;  ///< of another node; see vlan_evidence.hpp
    bool is_closed = false;     ///< it is lost, and no guest can be reached through it
    bool is_mending = false;    ///< it is unknown, because its bond may still change legs
    bool is_unproven = false;   ///< it counts as good, though a path on its port fails
    std::vector<std::string> dead_ports{};  ///< of a loss, if it lies in ports of this host

    friend bool operator==(const Uplink&, const Uplink&) = default;
};

class Uplinks {
 public:
    /// `observed`: by link_label(). A link that is missing there is forgotten.
    void update(const std::map<std::string, Uplink>& observed, Instant now);
    /// `unknown` unless its last observations have agreed for uplink_settle_time.
    Uplink of(const wire::GuestLink& link) const;
    /// True if the last observation showed a fault, settled or not.
    bool is_failing(const wire::GuestLink& link) const;
    /// As the last observation says.
    bool is_unproven(const wire::GuestLink& link) const;
    /// Returns the dead ports by link_label(), also of a loss that has not settled yet.
    std::map<std::string, std::vector<std::string>> dead_ports() const;

 private:
    struct Known {
        Uplink uplink;
        Instant since;
        bool is_settled = false;
    };
    std::map<std::string, Known> links_;
};

}  // namespace inquest::guests
