// Repeats the part of libvirt's autostart that failed while this node was cut off from its storage,
// or had not caught up with its cluster.
//
// libvirt autostarts once in a boot, before it serves clients. A node that was fenced lifts its
// storage cut only later, when it has rejoined the cluster.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/libvirt/connection.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

struct Autostart {
    std::string kind;  ///< "pool" or "domain"
    std::string name;  ///< "*": libvirt has not listed them
    std::optional<Error> error;
};

/// Starts each inactive pool with autostart, and then each unguarded domain with autostart whose
/// last start has failed.
std::vector<Autostart> retry_autostart(const Connection& connection);

/// Starts the domains that the hook has held back and noted in `folder`. Removes the
/// folder, unless libvirt does not answer.
std::vector<Autostart> start_held(const Connection& connection,
                                  const std::filesystem::path& folder);

}  // namespace inquest::vmguard
