// The passwords of the BMCs that this node runs. The ledger holds none, so each node asks for them.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli::setup {

inline constexpr const char* common_secrets = "bmc";

bool has_agent(const std::string& agent);
bool is_bmc(const FenceDevice& device);
/// Beside a witness the wizard lists the nodes that run its devices; a new node adds itself.
bool is_left_out(const FenceDevice& device, const config::HostConfig& host);

std::filesystem::path secrets_file(const Session& session, const FenceDevice& device);
void write_secrets(const Session& session, const FenceDevice& device, const std::string& text);
std::string password_key(const FenceDevice& device);
/// False: the person gives none.
bool ask_password(const Session& session, const FenceDevice& device, const std::string& key,
                  const char* proposal);
/// Nothing: the cluster has no BMC of the wizard yet, or some of either kind.
std::optional<bool> has_common_password(const ClusterState& state);

/// Before inquestd starts, so that its first probes work. Returns the devices that it knew.
std::vector<FenceDevice> ask_fence_passwords(const Session& session);
/// For the devices that were added after the token was made. A pipe is not asked.
void ask_newer_passwords(const Session& session, const std::vector<FenceDevice>& asked);
/// For the BMCs of invited nodes, which spares this node a second run. A pipe is not asked.
void ask_coming_passwords(const Session& session);

/// The node that probes has no secrets file for that BMC.
bool lacks_password(const Session& session, const config::HostConfig& host,
                    const api::FenceProbe& probe);

}  // namespace inquest::cli::setup
