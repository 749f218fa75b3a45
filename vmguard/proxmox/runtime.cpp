#include "vmguard/proxmox/runtime.hpp"

#include "vmguard/proxmox/config/container_group.hpp"
#include "vmguard/proxmox/qemu.hpp"

namespace inquest::proxmox {

/// What runs counts before what was recorded.
const Runtime& runtime_of(const std::string& id) {
    const bool is_container =
        has_container_processes(id) || (has_container_assertion(id) && !Qemu::of(id));
    return is_container ? container_runtime() : vm_runtime();
}

}  // namespace inquest::proxmox
