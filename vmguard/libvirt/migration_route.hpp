// How a migration reaches the libvirt of another node.
#pragma once

#include <string>

namespace inquest::vmguard {

inline constexpr const char* default_migration_uri = "qemu+tls://{}/system";

struct MigrationRoute {
    std::string uri = default_migration_uri;  ///< {} stands for the other node's address
    /// Inquest issues the certificates, and the guest's memory goes through the same connection.
    bool is_managed = false;
};

}  // namespace inquest::vmguard
