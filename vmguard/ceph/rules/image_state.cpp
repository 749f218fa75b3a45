#include "vmguard/ceph/rules/image_state.hpp"

#include <algorithm>

namespace inquest::ceph {

using Is = ImageState::Is;

std::optional<std::string> veto_of(const std::vector<ImageState>& images) {
    for (const ImageState& state : images) {
        const std::string& name = state.image.name;
        if (state.is == Is::silent) return "Ceph does not answer for " + name;
        if (state.is == Is::full) return "Ceph has no space left for " + name;
        if (state.image.is_shareable) continue;
        if (!state.elsewhere.empty()) return state.elsewhere.front() + " has " + name + " open";
        if (!state.here.empty() && !state.image.is_mapped)
            return state.here.front() + " (this node) has " + name + " open";
    }
    return std::nullopt;
}

bool is_veto_local(std::vector<ImageState> images) {
    const auto is_silent = [](const ImageState& state) { return state.is == Is::silent; };
    return std::erase_if(images, is_silent) > 0 && !veto_of(images);
}

bool are_ready(const std::vector<ImageState>& images) {
    return std::ranges::all_of(images,
                               [](const ImageState& state) { return state.is == Is::ready; });
}

bool is_shut_out(const std::vector<ImageState>& images) {
    const auto is_unwatched = [&](const ImageState& state) {
        // The kernel has one client for each login. While that one watches another image, this
        // image is only not mapped yet, as after an edit of the guest's file.
        const auto shares_client = [&](const ImageState& other) {
            return other.is_open_here && other.image.is_mapped &&
                   other.image.login == state.image.login;
        };
        if (state.image.is_mapped && std::ranges::any_of(images, shares_client)) return false;
        return !state.is_open_here && (state.elsewhere.empty() || state.image.is_shareable);
    };
    return are_ready(images) && std::any_of(images.begin(), images.end(), is_unwatched);
}

bool needs_blocked_kernel(const ImageState& state) {
    return state.is == Is::ready && state.image.is_mapped && !state.blocked_kernel.empty();
}

domain::Defect finding_of(const ImageState& state) {
    const std::string& name = state.image.name;
    const std::string pool = name.substr(0, name.find('/'));
    switch (state.is) {
        case Is::unknown: return {"this node cannot check its RBD watchers", state.why};
        case Is::silent:
            return {"the pool " + pool + " does not answer here, so starts wait",
                    "see `ceph status`"};
        case Is::full:
            return {"the pool " + state.full_pool + " is full, so writes hang and starts wait",
                    "see `ceph df`"};
        case Is::missing: return {"Ceph has no image " + name, "see `rbd ls " + pool + "`"};
        case Is::denied:
            return {"its Ceph user may not open the pool " + pool,
                    "give it the OSD caps 'profile rbd pool=" + pool + "'"};
        case Is::blocked: return {"Ceph blocks this node", "see `ceph osd blocklist ls`"};
        case Is::ready: break;
    }
    if (needs_blocked_kernel(state))
        return {"Ceph has blocklisted this kernel's client " + state.blocked_kernel,
                "reboot this node, or free and unmap all that `rbd showmapped` lists"};
    if (state.may_break_locks) return {};
    return {"its Ceph user cannot break the lock of a dead node",
            "give it the monitor caps 'profile rbd'"};
}

/// A full pool is full on every node, and the guard may be denied with another key than QEMU's.
bool fails_start(const ImageState& state) {
    return state.is == Is::silent || state.is == Is::missing || state.is == Is::blocked ||
           needs_blocked_kernel(state);
}

}  // namespace inquest::ceph
