#include "tests/sim/judges/vm_state.hpp"

#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"

namespace inquest::sim {

std::string vm_state(const World& world, std::size_t vm) {
    std::string where;
    for (const std::size_t place : world.executing(vm_uuid(vm)))
        where += (where.empty() ? "running@" : "+") + world.cluster().members[place].name;
    if (!where.empty()) return where;
    for (std::size_t place = 0; place < world.size(); ++place) {
        const Host& host = world.host(place);
        const auto* domain = host.guard() == nullptr
                                 ? nullptr
                                 : host.guard()->hypervisor().active_domain(vm_uuid(vm));
        if (domain != nullptr && domain->is_paused_by_guard) return "paused";
    }
    return "stopped";
}

}  // namespace inquest::sim
