// The passwords of the BMCs that this node runs. The ledger holds none, so each node stores them.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::cli::setup {

inline constexpr const char* common_secrets = "bmc";

bool has_agent(const std::string& agent);
/// From Debian 13 on each agent has its own package, and `fence-agents` installs gigabytes.
std::string package_of_agent(const std::string& agent,
                             const std::string& version_file = "/etc/debian_version");
bool is_bmc(const FenceDevice& device);
/// Beside a witness the wizard lists the nodes that run its devices; a new node adds itself.
bool is_left_out(const FenceDevice& device, const config::HostConfig& host);

std::filesystem::path secrets_file(const Session& session, const FenceDevice& device);
/// Both write the secrets file `name`, also on a node that is bare.
void write_secrets(const Session& session, const std::string& name, const std::string& text);
void write_password(const Session& session, const std::string& name, const std::string& password);
std::string password_key(const FenceDevice& device);
/// Stores the answer to `key`. False: the answer is `fallback`, which stands for no password.
bool store_password(const Session& session, const FenceDevice& device, const std::string& key,
                    const char* fallback);

/// Of `devices`, the BMCs that this node is to run and has no password for.
std::vector<FenceDevice> bmcs_without_password(const Session& session,
                                               const std::vector<FenceDevice>& devices);
/// Before inquestd starts, so that its first probes work.
void store_fence_passwords(const Session& session);
/// For the devices that were added after the token was made.
void store_newer_passwords(const Session& session);
/// For the BMCs that invited nodes will add, which spares this node a second run.
void store_coming_passwords(const Session& session);

/// The node that probes has no secrets file for that BMC.
bool lacks_password(const Session& session, const config::HostConfig& host,
                    const api::FenceProbe& probe);

}  // namespace inquest::cli::setup
