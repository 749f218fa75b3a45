// Tells a command which nodes the local daemon no longer hears.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/waiting.hpp"

#include <chrono>
#include <string>

namespace inquest::cli {

class Liveness {
 public:
    /// Asks the daemon for its verdicts. Without an answer no node counts as silent.
    explicit Liveness(const Command& command);

    bool is_silent(const std::string& node) const;

    /// A connection to a node fails as soon as the node dies, before any verdict changes. This
    /// waits for a heartbeat that arrives after this object was made, or else for the verdict.
    bool turns_out_silent(const std::string& node);

 private:
    void refresh();
    bool has_new_heartbeat(const api::Peer& peer) const;

    const Command& command_;
    std::chrono::steady_clock::time_point made_ = std::chrono::steady_clock::now();
    std::chrono::steady_clock::time_point asked_;
    Waiting waiting_;  ///< one deadline for all nodes
    api::Status status_;
};

}  // namespace inquest::cli
