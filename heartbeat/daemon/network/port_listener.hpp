// Tells whether frames of other machines arrive on a link, and whether they answer ARP. A packet
// socket sees them before any firewall of this host does.
//
// A thread of its own does the work until the listener is destroyed, so no call waits for a card.
// Source: packet(7), RFC 826.
#pragma once

#include "netmon/link.hpp"

#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace inquest::daemon {

class PortListener {
 public:
    struct Place {
        netmon::LinkIndex port;
        std::uint16_t vlan = 0;  ///< 0: all frames count
        /// It asks on this link for the IPv4 addresses among `neighbours`, in the name of `own`.
        netmon::LinkIndex asks_on{};
        std::string own{};
        std::vector<std::string> neighbours{};

        friend auto operator<=>(const Place&, const Place&) = default;
    };
    struct Heard {
        bool is_listening = false;  ///< false: its socket is not open, or its thread hangs
        bool has_frames = false;
        bool has_asked = false;
        bool has_answer = false;
        bool has_request = false;  ///< a neighbour has asked for `own`
    };

    explicit PortListener(const Place& place);

    /// Returns what has happened since the last call.
    Heard take();

 private:
    struct Shared;
    static void listen(const Place& place, const std::weak_ptr<Shared>& owner);

    std::shared_ptr<Shared> shared_;
};

}  // namespace inquest::daemon
