// When `cluster stop` has nothing left to wait for, and what it cannot confirm then. Pure: of
// inquestd's replies.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <optional>

namespace inquest::cli {

/// What a stop that is not complete leaves uncertain. Nothing while a living host has a guest.
std::optional<wire::ErrorReply> early_end_of_stop(const api::Status& status, const api::Vms& reply);

}  // namespace inquest::cli
