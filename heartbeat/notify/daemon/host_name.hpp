// The names under which this machine sends mail.
#pragma once

#include <optional>
#include <string>

namespace inquest::notify {

/// Returns what `hostname` prints.
std::string host_name();

/// Returns the name with its domain, if the host has one. It waits 2 s at most for the resolver.
std::optional<std::string> full_host_name();

}  // namespace inquest::notify
