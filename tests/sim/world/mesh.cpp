#include "tests/sim/world/mesh.hpp"

#include <algorithm>
#include <functional>

namespace inquest::sim {

std::vector<HostSet> groups_in(const Mesh& mesh, const HostSet& living) {
    std::vector<std::size_t> left;
    for (std::size_t place = 0; place < mesh.size(); ++place) {
        if (living[place]) left.push_back(place);
    }
    std::ranges::stable_sort(left, std::greater{},
                             [&](std::size_t place) { return (mesh[place] & living).count(); });
    std::vector<HostSet> groups(mesh.size());
    while (!left.empty()) {
        HostSet group;
        for (const std::size_t place : left) group[place] = is_within(group, mesh[place]);
        for (const std::size_t place : left) {
            if (group[place]) groups[place] = group;
        }
        std::erase_if(left, [&](std::size_t place) { return group.test(place); });
    }
    return groups;
}

}  // namespace inquest::sim
