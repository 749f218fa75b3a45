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
#include <set>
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
    /// A VM that a move has not taken away.
    struct Stayer {
        std::string text;             ///< its name and the reason
        std::set<std::string> tried;  ///< the targets
    };
    using Stayers = std::map<std::string, Stayer>;  ///< by uuid

    Or<Json> plan() const;
    std::optional<wire::ErrorReply> carry_out(std::vector<Move> moves, const std::string& what,
                                              Stayers& stayers, Waiting& waiting);

    const Command& command_;
    std::string node_;
    Mover mover_;
    std::set<std::string> declined_;  ///< the uuids of the VMs that must not restart
};

}  // namespace inquest::cli
