// When a command has nothing left to wait for, and what it cannot confirm then. Pure: of inquestd's
// replies.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

/// What a stop that is not complete leaves uncertain. Nothing while a living host has a guest.
std::optional<wire::ErrorReply> early_end_of_stop(const api::Status& status, const api::Vms& reply);

/// The refusal for a VM whose owner is lost, if only a person can end the wait for its fencing.
std::optional<wire::ErrorReply> wait_for_person(const api::Status& status, const api::Vm& vm,
                                                const std::string& what);

/// The refusal of `fence on` for a node that owns VMs, if nothing frees them within `patience`.
std::optional<wire::ErrorReply> early_end_of_power_on(const api::Status& status,
                                                      const std::string& node,
                                                      const std::string& what, Duration patience);

/// True if the node is away for longer than a restart of its daemon, and nothing has powered it on.
bool stays_away(const api::Status& status, const std::string& node);

}  // namespace inquest::cli
