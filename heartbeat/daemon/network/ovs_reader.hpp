// Reads the database of Open vSwitch every two seconds, while the host has one of its datapaths.
// Each reading has a thread of its own, so no call waits for ovsdb-server.
#pragma once

#include "heartbeat/base/time.hpp"
#include "netmon/open_vswitch.hpp"

#include <future>

namespace inquest::daemon {

class OvsReader {
 public:
    /// Call it at each wake.
    void tick(const netmon::Table& table, Instant now);
    /// Empty while the database does not answer: an old list could name a card that has left.
    const netmon::OvsInterfaces& interfaces() const { return interfaces_; }

 private:
    netmon::OvsInterfaces interfaces_;
    std::future<netmon::OvsInterfaces> reading_;
    Instant due_{};
};

}  // namespace inquest::daemon
