#include "tests/sim/judges/vm_state.hpp"

#include "tests/sim/world/vms.hpp"

namespace inquest::sim {

std::string vm_state(const World& world, std::size_t vm) {
    std::string where;
    for (const std::size_t place : world.executing(vm_uuid(vm)))
        where += (where.empty() ? "running@" : "+") + world.cluster().members[place].name;
    return where.empty() ? "stopped" : where;
}

}  // namespace inquest::sim
