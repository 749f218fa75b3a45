// Moves VMs at no higher cost than the administrator has agreed to. `vm move`, `maintenance` and
// `upgrade` share it.
//
// A move is live-only until a restart of that VM is allowed: by --restart, or by an answer at the
// terminal. A script restarts a container unasked, since nothing else moves one.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/text/move_text.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli {

struct EndedMove {
    Move move;
    MoveState state;  ///< never waiting, migrating or paused
};

class Mover {
 public:
    /// A drain yields to a `vm stop` or a `vm move` that commits first; `vm move` overrides them.
    enum class Yields : std::uint8_t { no, yes };

    explicit Mover(const Command& command);

    /// Names the VMs that only a restart can move, and asks once for all of them. False: the person
    /// has said no.
    bool confirm_restarts(const std::vector<Move>& moves);
    /// The same during a wait. The time at the prompt does not count.
    bool confirm_restarts(const std::vector<Move>& moves, Waiting& waiting);

    /// Asks for the moves, and waits until each has ended. `what` begins a refusal.
    Or<std::vector<EndedMove>> run(const std::vector<Move>& moves, Yields yields,
                                   const std::string& what, Waiting& waiting);

    /// The moves of a new plan.
    using Planner = std::function<std::vector<Move>()>;
    /// The same for moves whose targets the cluster has chosen. Each VM tries a live migration to
    /// each planned node before it stays or restarts.
    Or<std::vector<EndedMove>> run(std::vector<Move> moves, const Planner& plan,
                                   const std::string& what, Waiting& waiting);

 private:
    struct Watched {
        Move move;
        bool was_paused = false;
        std::string progress{};
        std::string printed{};
        std::chrono::steady_clock::time_point progress_due{};
        std::optional<std::chrono::steady_clock::time_point> paused_since{};
        std::optional<std::chrono::steady_clock::time_point> stopping_since{};
    };

    bool may_restart(const Move& move) const;
    /// Returns the VM's next migration. If there is none, it prepares `ended` for restart_rest().
    std::optional<Move> next_migration(EndedMove& ended, const std::vector<Move>& plan);
    /// Offers a restart for the moves that need one.
    Or<std::vector<EndedMove>> restart_rest(Or<std::vector<EndedMove>> ended,
                                            const std::string& what, Waiting& waiting);
    Or<std::vector<EndedMove>> attempt(const std::vector<Move>& moves, Yields yields,
                                       const std::string& what, Waiting& waiting) const;
    MoveState follow(Watched& watched, const api::Vms& vms, Waiting& waiting) const;

    const Command& command_;
    std::set<std::string> restartable_;  ///< uuids
    /// By uuid, the targets so far of each VM that still looks for a live migration.
    std::map<std::string, std::set<std::string>> tried_;
};

/// The refusal after the person has said no to a restart.
wire::ErrorReply restart_declined(const std::string& what);

}  // namespace inquest::cli
