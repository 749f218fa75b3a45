// The last events of this node before an instant, from a running inquestd.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/cli/text/moment.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/incidents/event.hpp"
#include "heartbeat/reboot_reason/facts.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::cli {

struct LastEvents {
    reboot_reason::Daemon daemon = reboot_reason::Daemon::silent;  ///< does anybody listen there?
    std::vector<std::string> lines;  ///< at most five, oldest first, of the minute before `until`
    std::optional<Error> error;      ///< why some of them are missing
};

/// What the members have agreed on in the last `back`, oldest first, as events of this node;
/// nothing where its inquestd does not answer.
std::vector<incidents::Event> agreed_since(const std::filesystem::path& run, Duration back);

/// `run` is the folder of inquestd's socket.
LastEvents last_events(const std::filesystem::path& run, Wall until, Wall now);

}  // namespace inquest::cli
