// What the hooks of both hypervisors share: their reading of files, and the question to the guard.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace inquest::hook {

/// Nothing after an error, or beyond the limit.
std::optional<std::string> all_of(int fd, std::size_t bytes_max);
/// Empty where it was never written; nothing where it cannot be read.
std::optional<std::string> text_in(const std::string& file);

/// The guard's answer. Empty: nobody answers.
std::string asked(const std::string& question);

/// The rest of a refusal on a node that was reset, or has never joined a cluster; otherwise empty.
/// `unmark` is how a VM is freed from the hook.
std::string note_without_cluster(const std::string& unmark);

/// Prints the refusal, and returns the exit code.
int refuse(const char* name, const std::string& why);

}  // namespace inquest::hook
