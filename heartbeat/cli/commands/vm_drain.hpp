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
#include <vector>

namespace inquest::cli {

class Drain {
 public:
    enum class Way : std::uint8_t { away, back };
    /// Which VMs may stay where they are with only a warning.
    enum class MayStay : std::uint8_t { none, all };

    Drain(const Command& command, std::string node);

    /// Changes nothing. It names the VMs that would restart, and asks once.
    std::optional<wire::ErrorReply> confirm(Way way, const std::string& what);

    /// Moves the VMs, also those that arrive meanwhile. Degraded where one has to stay.
    wire::Exit run(Way way, Waiting& waiting, MayStay may_stay = MayStay::none);

 private:
    /// The VMs that a move has not taken away, by uuid, each with its name and the reason.
    using Stayers = std::map<std::string, std::string>;

    Or<Json> plan() const;
    /// The moves away in a new plan, without those to silent nodes.
    std::vector<Move> next_moves() const;
    std::optional<wire::ErrorReply> carry_out(Way way, std::vector<Move> moves,
                                              const std::string& what, Stayers& stayers,
                                              Waiting& waiting);
    /// Reports where the VMs of `due` are. The plan cannot tell, because the cluster forgets a VM's
    /// home as soon as its return is requested.
    wire::Exit conclude_return(const std::set<std::string>& due, const Stayers& stayers,
                               const std::string& what, MayStay may_stay) const;

    const Command& command_;
    std::string node_;
    Mover mover_;
};

}  // namespace inquest::cli
