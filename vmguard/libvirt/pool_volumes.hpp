// Whether libvirt has a volume. Each host lists a pool only when it starts or refreshes it, so it
// lacks the volumes that other hosts have made since.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/libvirt/connection.hpp"

#include <string>

namespace inquest::vmguard {

/// Refreshes a pool that does not list the volume. `patience`: for the volume's file or device.
bool has_volume(virConnectPtr connection, const std::string& pool_name,
                const std::string& volume_name, Duration patience);

}  // namespace inquest::vmguard
