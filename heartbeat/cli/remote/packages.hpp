// Installs Inquest's Debian packages on another node.
#pragma once

#include "heartbeat/cli/remote/remote.hpp"

#include <optional>

namespace inquest::cli::remote {

/// Those of "inquest" and "inquest-guardd" whose program this node has and `host` lacks.
tl::expected<Words, Failure> missing_packages(const Host& host);

/// Installs this node's version of each: from the host's apt sources if they have it, else as a
/// copy from this node. Other packages than Inquest's come from apt, in any version. Says on
/// standard error what it does.
std::optional<wire::ErrorReply> install_packages(const Host& host, const Words& packages);

}  // namespace inquest::cli::remote
