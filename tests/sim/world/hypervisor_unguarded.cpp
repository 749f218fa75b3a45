// The domains of a simulated libvirt that are not guarded, as far as their machine knows.
#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/vms.hpp"

namespace inquest::sim {

std::string Hypervisor::create_unguarded(const VmUuid& uuid, Moment now) {
    if (pve_ || domains_.contains(uuid)) return "domain exists, or there is no libvirt";
    const Images images = unguarded_images(uuid);
    const std::string name = vm_name(uuid);
    domains_[uuid] = {
        .seen = {.uuid = uuid, .name = name, .defined = domain_text(uuid, name, images)},
        .images = images,
        .is_unguarded = true,
        .awaits_autostart = true};
    autostart(now);
    return "";
}

void Hypervisor::follow_lists(const ClusterState& state, bool is_current) {
    if (is_current) is_holding_ = false;
    for (auto& [uuid, domain] : domains_) {
        if (domain.is_unguarded && state.vms.vm(uuid) != nullptr) domain.is_unguarded = false;
    }
}

/// As vmguard/hook/boot_hold.cpp and vmguard/libvirt/autostart.cpp.
void Hypervisor::autostart(Moment now) {
    if (is_holding_ || hangs(now)) return;
    for (auto& [uuid, domain] : domains_) {
        if (!std::exchange(domain.awaits_autostart, false) || !domain.is_unguarded ||
            admit(vmguard::HookRequest::Operation::prepare, domain, now) || !lack(uuid).empty())
            continue;
        domain.seen.live = domain.seen.defined;
        domain.guest.booted = now;
        launch(domain, now);
        run(domain, now);
    }
}

}  // namespace inquest::sim
