// Asks inquestd, and follows its events. No call waits longer than a few seconds for an answer.
#pragma once

#include "heartbeat/api/client/client.hpp"
#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/incidents/event.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace inquest::notify {

Wall wall_now();

/// One message of a local socket; nothing at its end, or if none comes in time.
std::optional<std::string> receive_message(const Descriptor& socket, Duration timeout);

class DaemonClient {
 public:
    explicit DaemonClient(std::filesystem::path run) : run_(std::move(run)) {}

    /// Nothing if inquestd does not answer, or refuses.
    std::optional<nlohmann::json> ask(const wire::Request& request) const;

    /// The events that a message may tell of. Those of a silent inquestd are missing.
    std::vector<incidents::Event> story_since(Wall time) const;

    /// The ledger entries and downtimes since the last call, also across restarts of inquestd. The
    /// first call goes back to `first`.
    std::vector<incidents::Event> new_events(Wall first);

 private:
    std::filesystem::path run_;
    std::optional<api::Client> following_;
    std::optional<Wall> newest_;
    std::optional<Wall> repeats_until_;
};

}  // namespace inquest::notify
