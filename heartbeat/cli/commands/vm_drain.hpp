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
    enum class MayStay : std::uint8_t { none, paused, all };

    Drain(const Command& command, std::string node);

    /// Changes nothing. It checks the flags, names the VMs that would restart, and asks once.
    std::optional<wire::ErrorReply> confirm(Way way, const std::string& what);

    /// Moves the VMs, also those that arrive meanwhile. Degraded where one has to stay.
    wire::Exit run(Way way, Waiting& waiting, MayStay may_stay = MayStay::none);

    /// True if the last run() has succeeded, and has left paused VMs on the node.
    bool has_kept_vms() const { return has_kept_vms_; }

 private:
    /// The VMs that a move has not taken away, by uuid, each with its name and the reason.
    using Stayers = std::map<std::string, std::string>;

    Or<Json> plan(const Stayers& stayers = {}) const;
    /// The moves away in a new plan, without those to silent nodes.
    std::vector<Move> next_moves() const;
    std::optional<wire::ErrorReply> carry_out(Way way, std::vector<Move> moves,
                                              const std::string& what, Stayers& stayers,
                                              Waiting& waiting);
    /// A VM whose move was withheld gets another turn once it runs.
    void forget_resumed(Stayers& stayers);
    bool stays_paused(const std::string& uuid) const;
    /// The last sentence of a remedy. Empty unless a move was withheld.
    std::string advice_on_withheld() const;
    /// Reports where the VMs of `due` are. The plan cannot tell, because the cluster forgets a VM's
    /// home as soon as its return is requested.
    wire::Exit conclude_return(const std::set<std::string>& due, const Stayers& stayers,
                               const std::string& what, MayStay may_stay) const;
    /// Reports the VMs that are still on the node. `are_paused`: each because it is paused.
    wire::Exit conclude_with_stayers(const std::vector<std::string>& staying, bool are_paused,
                                     const std::string& what, MayStay may_stay);

    const Command& command_;
    std::string node_;
    Mover mover_;
    /// By uuid, the stayers that a move could have powered off.
    std::map<std::string, MoveState::Stage> withheld_;
    bool has_kept_vms_ = false;
};

}  // namespace inquest::cli
