// Exchanges the version of inquestd with the other members, for `inquest status`.
//
// The caller must call send_if_due() at least once a second, and pass on every status message.
#pragma once

#include "heartbeat/bus/carrier.hpp"
#include "heartbeat/daemon/membership/ledger_port.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <utility>

namespace inquest::daemon {

class VersionExchange {
 public:
    explicit VersionExchange(LedgerPort& port) : port_(port) {}

    void send_if_due();
    void take_report(const bus::Message& message);
    /// The version that the member has reported lately; empty if it has reported none.
    std::string version_of(MemberId member, Instant now) const;

 private:
    LedgerPort& port_;
    std::map<MemberId, std::pair<std::string, Instant>> versions_;
    Instant version_due_;
    std::size_t version_turn_ = 0;
};

}  // namespace inquest::daemon
