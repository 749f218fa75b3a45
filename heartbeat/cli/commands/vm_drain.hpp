// A node that is to be worked on hands its guarded VMs to others first, and gets them back.
// inquestd plans the moves.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/commands/vm_mover.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace inquest::cli {

class Drain {
 public:
    enum class Way : std::uint8_t { away, back };

    Drain(const Command& command, std::string node);

    /// Changes nothing. It checks the flags, names the VMs that would restart, and asks once.
    std::optional<wire::ErrorReply> confirm(Way way, const std::string& what);

    /// Moves the VMs, also those that arrive meanwhile. Degraded where one has to stay.
    wire::Exit run(Way way, Waiting& waiting);

 private:
    /// The VMs that a move has not taken away, by uuid, each with its name and the reason.
    using Stayers = std::map<std::string, std::string>;

    Or<Json> plan() const;
    std::optional<wire::ErrorReply> carry_out(std::vector<Move> moves, const std::string& what,
                                              Stayers& stayers, Waiting& waiting);

    const Command& command_;
    std::string node_;
    Mover mover_;
};

}  // namespace inquest::cli
