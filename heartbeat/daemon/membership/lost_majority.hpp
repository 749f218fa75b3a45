// Checks whether this node may declare its cluster's majority lost. The check can only refuse: an
// isolated node cannot tell a dead majority from a cut cable, so an administrator must confirm.
#pragma once

#include "heartbeat/daemon/membership/ledger_replies.hpp"
#include "heartbeat/wire/local/control.hpp"
#include "heartbeat/wire/local/recovery.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace inquest::daemon {

struct Obstacle {
    enum class Kind : std::uint8_t { stays, passes } kind = Kind::stays;  ///< by itself, in time
    std::string why;
    std::string remedy;
};

/// Pre: there is a ledger.
std::optional<Obstacle> obstacle_to_recovery(const LedgerContext& context);

/// Also checks that the ledger is still the one that was confirmed.
std::optional<Obstacle> obstacle_to(const wire::RecoveryOrder& order, const LedgerContext& context);

}  // namespace inquest::daemon
