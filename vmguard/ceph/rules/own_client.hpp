// Decides which Ceph client belongs to a running QEMU. Pure.
//
// Ceph names no process. But a QEMU watches each image that it has open, and librados uses the
// address of a watch's record as its cookie (Objecter::LingerOp::get_cookie).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::ceph {

struct Watch {
    std::string address;   ///< of the client, with its nonce: `192.0.2.3:0/2817`
    std::uint64_t id = 0;  ///< of the client; the monitors never reuse one
    std::uint64_t cookie = 0;
    bool is_local = false;
};

/// The only watch of an image from this host, if its cookie points into the process's heap.
/// `memory_map` is the text of /proc/PID/maps, read after Ceph has listed `watches`.
std::optional<Watch> own_watch(const std::vector<Watch>& watches, std::string_view memory_map);

}  // namespace inquest::ceph
