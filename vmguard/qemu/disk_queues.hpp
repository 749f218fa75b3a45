// Tells whether a guest waits for a disk. QEMU's block statistics count only requests that have
// ended. From QEMU 7.2 on, the queues of virtio devices show the open ones (qapi/virtio.json).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace inquest::qemu {

/// Runs a command whose arguments are a JSON object. Returns QEMU's whole reply, or "" without one.
using Monitor =
    std::function<std::string(const std::string& command, const std::string& arguments)>;

/// The queues of virtio disks and SCSI controllers that hold a request, each with the count of the
/// requests that it has ended. Empty if QEMU does not say.
std::map<std::string, std::uint64_t> busy_queues(const Monitor& monitor);

/// True if a queue of a virtio disk or SCSI controller holds a request, and ends none during
/// `pause`. Calls `pause` at most once.
bool awaits_disk(const Monitor& monitor, const std::function<void()>& pause);

/// True if the guest has a disk whose requests awaits_disk() cannot see, or if QEMU does not say.
bool hides_requests(const Monitor& monitor);

/// Waits until no disk holds a request, and halts the guest meanwhile. False: QEMU has not said so.
bool drain_disks(const Monitor& monitor);

}  // namespace inquest::qemu
