// The socket of inquest-fenced, from the side of a person: one rehearsal at a time.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <filesystem>

namespace inquest::cli {

class FenceLine {
 public:
    /// Connects to `folder`/fenced.sock.
    static Or<FenceLine> connect(const std::filesystem::path& folder);

    /// All steps of a power-off but the last. Waits as long as the device may take, and a little
    /// for inquest-fenced itself.
    Or<wire::AgentReport> rehearse(const wire::AgentCall& call);

 private:
    FenceLine(Descriptor socket, std::filesystem::path path)
        : socket_(std::move(socket)), path_(std::move(path)) {}

    Descriptor socket_;
    std::filesystem::path path_;
    wire::AgentJobId last_;
};

}  // namespace inquest::cli
