// Keeps the newest health report of each other member, as its text. No rule reads them.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/bus/carrier.hpp"
#include "heartbeat/wire/bus/health_report.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>

namespace inquest::daemon {

class HealthReports {
 public:
    struct Received {
        std::shared_ptr<const std::string> text;  ///< null: none has come
        Instant at{};
    };

    void take(const bus::Message& message, Instant now) {
        if (auto text = readers_[message.sender].take(message.body))
            newest_[message.sender] = {std::make_shared<const std::string>(std::move(*text)), now};
    }

    Received of(MemberId member) const {
        const auto known = newest_.find(member);
        return known == newest_.end() ? Received{} : known->second;
    }

 private:
    std::map<MemberId, wire::HealthReportReader> readers_;
    std::map<MemberId, Received> newest_;
};

}  // namespace inquest::daemon
