// A thread for whatever may wait: a disk, a card, a driver. It outlives nobody and is waited for by
// nobody: it ends when what it waits for lets it go.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/base/time.hpp"

#include <functional>

namespace inquest::threads {

/// Runs `work` on a thread of its own, without signals, and with the lowest real-time priority
/// where that is permitted: it needs next to no time, and needs it at once. `work` owns all that it
/// uses. `name` has at most 15 letters. Errors: of the thread.
[[nodiscard]] Result<void> start_apart(const char* name, std::function<void()> work);

}  // namespace inquest::threads
