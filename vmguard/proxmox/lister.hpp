// Lists this node's guests. The processes say what runs, so a pmxcfs that hangs hides no guest.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/container_lister.hpp"
#include "vmguard/proxmox/context.hpp"
#include "vmguard/proxmox/end_watch.hpp"
#include "vmguard/proxmox/qemu.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace inquest::proxmox {

/// One thread at a time.
class VmLister {
 public:
    vmguard::Listing take(const Context& context, Instant asked);
    /// Call it after a failed listing, which may have asked no QEMU. A silent one stays silent.
    void excuse_silence();

 private:
    struct Known {
        std::optional<Qemu> qemu;
        std::string status;          ///< QEMU's last answer
        vmguard::DiskErrors errors;  ///< with the status `io-error`
        Instant unowned_at;  ///< of a copy that came in: last seen before it was this node's
        bool may_have_migrated = false;      ///< if it is gone next, and its file is elsewhere
        Instant found;                       ///< when its QEMU was first found
        Instant answered;                    ///< when QEMU last answered, or had a reason not to
        bool is_silent = false;              ///< in the last listing
        std::optional<Instant> powered_off;  ///< since when QEMU has had the status `shutdown`
        vmguard::ListedVm::End end = vmguard::ListedVm::End::unknown;  ///< of its last QEMU
    };

    /// Returns the error, if any.
    std::optional<Error> find_processes(const std::set<std::string>& guarded);
    vmguard::ListedVm listed(const Context& context, const Context::View& view,
                             const std::string& id);

    std::map<std::string, Known> known_;
    EndWatch ends_;
    ContainerLister containers_;
};

}  // namespace inquest::proxmox
