// The media that this node cannot give to a domain. libvirt itself leaves out only a missing file:
// it waits for a dead file server, and fails for a volume or a URL.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/domain/disks.hpp"
#include "vmguard/libvirt/connection.hpp"

#include <string>
#include <vector>

namespace inquest::vmguard {

/// Only a start shows whether a medium on the network is missing.
std::vector<domain::Disk> missing_media(virConnectPtr connection, const std::string& xml,
                                        Duration patience);

/// The names of the media of `xml` that the running domain does not have.
std::vector<std::string> dropped_media(virDomainPtr running, const std::string& xml);

}  // namespace inquest::vmguard
