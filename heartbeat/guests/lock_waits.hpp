// How long QEMU's image locks on NFS delay a failover, by this node's mounts. Pure.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/preflight.hpp"

#include <optional>

namespace inquest::guests {

/// How long the VM's disks stay locked after the death of its node. The time runs beside detection
/// and fencing. Nothing: no lock delays it. Duration::max(): until that node boots.
std::optional<Duration> lock_wait_of(const wire::Preflight& preflight, const VmUuid& vm);

/// One for each NFS storage that a guarded VM writes.
api::Checks lock_findings(const wire::Preflight& preflight);

}  // namespace inquest::guests
