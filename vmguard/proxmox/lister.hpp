// Lists this node's guests. The processes say what runs, so a pmxcfs that hangs hides no guest.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/container_lister.hpp"
#include "vmguard/proxmox/context.hpp"
#include "vmguard/proxmox/end_watch.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/rules/vm_states.hpp"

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
    struct Known : KnownVm {
        std::optional<Qemu> qemu;
        Instant found;  ///< when its QEMU was first found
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
