// The controllers through which a guest reaches its disks.
#pragma once

#include <string_view>

namespace inquest::vmguard {

/// True if QEMU itself serves each disk and each medium of a running domain through a virtio queue.
bool has_only_virtio_disks(std::string_view xml);

}  // namespace inquest::vmguard
