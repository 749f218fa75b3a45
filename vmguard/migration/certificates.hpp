// Derives the certificate authority of a cluster, and the certificate of a node, from the cluster
// key. Pure: within one calendar year the same arguments give the same bytes.
#pragma once

#include <chrono>
#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace inquest::vmguard::migration {

/// All in PEM.
struct Credentials {
    std::string authority;
    std::string certificate;  ///< for both ends of a connection
    std::string key;

    friend bool operator==(const Credentials&, const Credentials&) = default;
};

/// The distinguished name in the certificate of that node.
std::string subject_of(const std::string& node);

/// Valid from 1970 until at least nine years after `now`. Throws service::Failure.
Credentials issue(std::span<const std::byte> cluster_key, const std::string& node,
                  const std::vector<std::string>& addresses, std::chrono::year now);

}  // namespace inquest::vmguard::migration
