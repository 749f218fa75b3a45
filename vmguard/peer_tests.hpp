// When the guard tests the connection of its hypervisor to each other node, and what it has found.
// So `inquest vm move` knows beforehand that a move needs a restart. Pure.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

class PeerTests {
 public:
    /// Only a node that owns a VM tests. A peer that returns, or whose paths change, is tested
    /// again.
    void update_from(const wire::DesiredState& desired);
    /// The peers to test now; `finish` is to follow for each.
    std::vector<wire::MigrationPeer> begin_due(Instant now);
    /// `error`: nothing if the hypervisors have connected.
    void finish(const wire::MigrationPeer& peer, const std::optional<Error>& error, Instant now);
    /// A move has failed, so the results may be outdated.
    void repeat();
    std::vector<wire::PeerConnection> results() const;

 private:
    struct Test {
        wire::MigrationPeer peer;
        wire::MigrationPeer tested;  ///< the peer as it was at the last test
        Instant due;
        bool is_running = false;
        bool has_result = false;
        std::optional<Error> error;
    };
    std::map<std::string, Test> tests_;  ///< by node
};

}  // namespace inquest::vmguard
