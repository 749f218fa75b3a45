// A Hypervisor on which Proxmox VE is installed.
#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/pve_node.hpp"

#include <utility>

namespace inquest::sim {

Hypervisor::Hypervisor(Hook hook) : hook_(std::move(hook)) {}

Hypervisor::~Hypervisor() = default;

void Hypervisor::install(std::unique_ptr<PveNode> node, Moment now) {
    pve_ = std::move(node);
    std::erase_if(jobs_,
                  [&](const Job& job) { return !job.has_client || pve_->take(job.order, now); });
}

bool Hypervisor::is_container(const VmUuid& uuid) const {
    return pve_ && pve_->files().at(uuid).is_container;
}

std::optional<PveLock> Hypervisor::proxmox_lock(const VmUuid& uuid) const {
    if (!pve_ || pve_->files().at(uuid).lock.word.empty()) return std::nullopt;
    return pve_->files().at(uuid).lock;
}

}  // namespace inquest::sim
