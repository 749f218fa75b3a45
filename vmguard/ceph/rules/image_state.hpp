// Judges what Ceph has said about the RBD images of a VM. Pure.
#pragma once

#include "vmguard/domain/defect.hpp"
#include "vmguard/domain/rbd_image.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::ceph {

struct ImageState {
    enum class Is : std::uint8_t {
        unknown,  ///< this node cannot ask
        ready,
        silent,  ///< no answer by the deadline
        full,
        missing,
        denied,
        blocked,  ///< this node is on the blocklist
    };
    domain::RbdImage image;
    Is is = Is::unknown;
    std::string why{};
    std::vector<std::string> here{};  ///< addresses of watchers that may write
    std::vector<std::string> elsewhere{};
    bool is_open_here = false;
    bool may_break_locks = true;   ///< also where that was not tested
    std::string full_pool{};       ///< the image's own pool, or its data pool
    std::string blocked_kernel{};  ///< the address of this kernel's client, if it is blocklisted
};

/// Why the VM must not start now. The lack of a veto proves nothing. A start that is bound to fail
/// has no veto, since its failure sends the VM to another node.
std::optional<std::string> veto_of(const std::vector<ImageState>& images);
/// True if the only cause of a veto is that Ceph does not answer this node.
bool is_veto_local(std::vector<ImageState> images);

/// For a VM whose QEMU runs: true if all images answer, and one has lost its watcher. A client that
/// Ceph has blocked never watches or writes again.
bool is_shut_out(const std::vector<ImageState>& images);
/// False if is_shut_out() cannot tell.
bool are_ready(const std::vector<ImageState>& images);

/// True if only the kernel's client keeps this node from using the image.
bool needs_blocked_kernel(const ImageState& state);

/// Empty if all is well.
domain::Defect finding_of(const ImageState& state);

/// Is that finding one for which placement is to prefer another node?
bool fails_start(const ImageState& state);

}  // namespace inquest::ceph
