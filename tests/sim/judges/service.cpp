#include "tests/sim/judges/service.hpp"

#include "tests/sim/world/guard.hpp"

namespace inquest::sim {
namespace {

/// Pre: the VM executes there.
Lack lack_at(const Hypervisor& hypervisor, const VmUuid& vm, Moment now) {
    const Hypervisor::Domain& domain = *hypervisor.active_domain(vm);
    if (domain.is_blocklisted || !hypervisor.has_disks(domain.images, now)) return Lack::disks;
    if (hypervisor.uplink_outage().has(now)) return Lack::uplink;
    if (domain.qemu_hang.has(now)) return Lack::qemu;
    if (domain.guest.backup.has(now)) return Lack::attention;
    if (domain.guest.hung_since) return Lack::guest;
    if (domain.guest.overload.has(now)) return Lack::attention;
    if (hypervisor.service_fails(vm, now)) return Lack::service;
    return hypervisor.ask_service(vm, now) == ServiceAnswer::accepts ? Lack::nothing : Lack::boot;
}

}  // namespace

Service service_of(const World& world, const VmUuid& vm) {
    const Moment now = world.now();
    Service best;
    const auto consider = [&](const Guard& guard, std::size_t host) {
        const Lack lack = lack_at(guard.hypervisor(), vm, now);
        if (lack > best.lack) best = {lack, host};
    };
    for (std::size_t host = 0; host < world.size(); ++host) {
        if (world.host(host).executes(vm, now)) consider(*world.host(host).guard(), host);
    }
    for (const FormerMachine& former : world.former_machines()) {
        if (former.is_up(now) && former.guard->hypervisor().executes(vm))
            consider(*former.guard, former.place);
    }
    return best;
}

std::optional<std::size_t> serving_host(const World& world, const VmUuid& vm) {
    const Service service = service_of(world, vm);
    return service.lack == Lack::nothing ? service.host : std::nullopt;
}

}  // namespace inquest::sim
