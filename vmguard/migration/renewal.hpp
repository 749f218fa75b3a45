// Keeps libvirt's certificate in step with the cluster key, the node's addresses and the year.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "vmguard/migration/certificates.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::vmguard::migration {

/// In the socket folder; the renewal holds it while it runs.
inline constexpr const char* renewal_lock_file = "migration.lock";

/// Throws service::Failure with the first complaint.
config::HostConfig read_host(const std::filesystem::path& etc);
/// In the order of the paths. A migration may use each.
std::vector<std::string> ip_addresses(const config::HostConfig& host, MemberId member);
/// What libvirt should have now. Throws service::Failure.
Credentials current_credentials(const std::filesystem::path& etc);

/// Returns when the managed TLS is turned off. Logs each new error, and tries again.
void keep_renewing(const std::filesystem::path& etc, const std::filesystem::path& run);

}  // namespace inquest::vmguard::migration
