// Starts a program of this host, and reaps it. Only fence agents start elsewhere (fence/spawn.hpp).
// It is all inline, so that libvirt's hook can use it without this module's libraries.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/base/shortage.hpp"

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

namespace inquest::service {

/// Descriptors for the standard streams of a new program; -1: it inherits this process's.
struct Streams {
    int input = -1;
    int output = -1;
    int errors = -1;
};
enum class Session : std::uint8_t { same, own };

/// `words`: the program, which is searched in PATH, and its arguments. A program that is given an
/// `environment` inherits no variables, ignored signals or further descriptors. The caller reaps
/// it.
inline Result<pid_t> start_program(std::vector<const char*> words, Streams streams,
                                   Session session = Session::same,
                                   std::vector<const char*> environment = {}) {
    const bool is_isolated = !environment.empty();
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    if (streams.input >= 0)
        ::posix_spawn_file_actions_adddup2(&actions, streams.input, STDIN_FILENO);
    if (streams.output >= 0)
        ::posix_spawn_file_actions_adddup2(&actions, streams.output, STDOUT_FILENO);
    if (streams.errors >= 0)
        ::posix_spawn_file_actions_adddup2(&actions, streams.errors, STDERR_FILENO);
    if (is_isolated) ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    sigset_t all;
    ::sigfillset(&all);
    ::posix_spawnattr_setsigdefault(&attributes, &all);
    const int flags = (session == Session::own ? POSIX_SPAWN_SETSID : 0) |
                      (is_isolated ? POSIX_SPAWN_SETSIGDEF : 0);
    ::posix_spawnattr_setflags(&attributes, static_cast<short>(flags));
    words.push_back(nullptr);
    environment.push_back(nullptr);
    pid_t child = 0;
    const int error =
        ::posix_spawnp(&child, words[0], &actions, &attributes, const_cast<char**>(words.data()),
                       is_isolated ? const_cast<char**>(environment.data()) : environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    // EAGAIN is the limit of processes.
    if (is_shortage(error) || error == EAGAIN) Shortages::add(error);
    if (error != 0) return tl::unexpected(std::error_code(error, std::generic_category()));
    return child;
}

/// Waits without a limit. Returns the wait status, or -1 if there is no such child.
inline int reap(pid_t child) {
    int status = -1;
    while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
    return status;
}

}  // namespace inquest::service
