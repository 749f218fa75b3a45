// Finds the address and the known host key with which root's ssh logs in to a host.
#pragma once

#include "heartbeat/cli/remote/remote.hpp"

namespace inquest::cli::remote {

/// The options and the destination of ssh, tried a moment ago.
tl::expected<Words, Failure> find_login(const Host& host);

/// ssh takes the first value of an option, so `first` overrides the usual ones.
Words ssh_words(const Words& first, const Words& login, const Words& command);

/// Whether a person can be asked.
bool is_at_terminal();

}  // namespace inquest::cli::remote
