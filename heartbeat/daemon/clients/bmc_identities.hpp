// Has inquest-fenced read the identities of BMCs: this host's in-band, the others over the network.
// It decides when, and keeps no identity: each is reported once, as it was just read.
#pragma once

#include "heartbeat/daemon/clients/fencing.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace inquest::daemon {

class BmcIdentities {
 public:
    /// Called later, and only with a known identity.
    using Found = std::function<void(BmcIdentity)>;

    /// What a reading is about. Any change makes the next one due.
    struct Subject {
        FenceDevice device{};
        Incarnation incarnation{};
        BmcIdentity committed{};
        std::uint64_t contradiction = 0;  ///< the index of the newest; 0: none

        friend bool operator==(const Subject&, const Subject&) = default;
    };

    BmcIdentities(boost::asio::io_context& io, const std::filesystem::path& socket,
                  Journal& journal, const ClusterState& state)
        : journal_(journal), state_(state), fencing_(io, socket, journal, state, {}) {}

    /// Call it in each wake.
    void read_own_if_due(MemberId self, const Found& found);
    /// Call it when the device has just answered a probe, so a wrong password costs no further
    /// login.
    void read_if_due(const agreement::PowerQuery& query, const Found& found);
    /// Nothing: the member or the device is gone.
    std::optional<Subject> subject_of(const agreement::PowerQuery& query) const;

 private:
    struct Reading {
        Subject subject{};
        bool is_running = false;
        Instant due{};
        Duration retry_pause{};
        std::string logged{};

        bool begin_if_due(const Subject& present);
    };

    Fencing::JobDone on_answer(Reading& reading, const std::string& name, const Found& found);

    Journal& journal_;
    const ClusterState& state_;
    /// A connection of its own: an older inquest-fenced closes it, which must fail no fencing.
    Fencing fencing_;
    Reading own_;
    std::map<std::pair<MemberId, std::string>, Reading>
        devices_;  ///< a running one is never erased
};

}  // namespace inquest::daemon
