// Lists this node's containers. The processes say what runs, so a pmxcfs that hangs hides none.
#pragma once

#include "vmguard/proxmox/container_exits.hpp"
#include "vmguard/proxmox/context.hpp"
#include "vmguard/proxmox/rules/container_states.hpp"
#include "vmguard/storage/host_memory.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// One thread at a time.
class ContainerLister {
 public:
    struct Result {
        std::optional<Error> error{};
        std::map<std::string, vmguard::ListedVm> containers{};  ///< by ID; `marked` is not set
        /// What the guarded ones may yet take. The limits of the others are no promise.
        std::vector<storage::GuestMemory> promised{};
    };

    Result take(const Context& context, const Context::View& view,
                const std::set<std::string>& guarded);

 private:
    struct Known : KnownContainer {
        std::optional<Instant> backed_up;  ///< when a backup in stop mode last had its lock
    };

    vmguard::ListedVm listed(const Context& context, const Survey& cluster, const std::string& id);
    void forget_finished_backup(const Context::View& view, const std::string& id);

    std::map<std::string, Known> known_;
    ContainerExits exits_;
};

}  // namespace inquest::proxmox
