// Starting and stopping this node's inquestd: by systemd where that runs, else as a process of its
// own.
#pragma once

#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/cli/client/waiting.hpp"

#include <cstdint>
#include <string>
#include <sys/types.h>

namespace inquest::cli {

/// Starts inquestd where none runs, and returns when it answers.
tl::expected<void, wire::ErrorReply> start_daemon(const Folders& folders, Waiting& waiting);

enum class AtBoot : std::uint8_t { stays_off, starts };

/// Stops it, where one runs, and returns when it has ended.
tl::expected<void, wire::ErrorReply> stop_daemon(const Folders& folders, Waiting& waiting,
                                                 AtBoot at_boot = AtBoot::stays_off);

/// An inquestd may run: its lock cannot be read, or is held and names no process.
inline constexpr pid_t unknown_pid = -1;

/// The pid in the lock of an inquestd that runs; 0 where none does; else `unknown_pid`.
pid_t daemon_pid(const Folders& folders);

}  // namespace inquest::cli
