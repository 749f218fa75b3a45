// Reads the agreed configuration from inquestd, and words changes of it as requests.
#pragma once

#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/config/agreed.hpp"

#include <string>

namespace inquest::cli {

/// A field's whole text; text_of() shows only its beginning.
std::string long_text_of(const Json& reply, const char* name);

/// Without keys and invitations.
Or<ClusterState> agreed_state(const Command& command);

/// The same for root. Any other user gets only the members and the settings of cluster.toml.
Or<ClusterState> agreed_settings(const Command& command);

wire::Change request_for(const ClusterState& state, const config::Wanted::Change& change);

}  // namespace inquest::cli
