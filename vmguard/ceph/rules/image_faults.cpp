#include "vmguard/ceph/rules/image_faults.hpp"

#include <algorithm>
#include <set>

namespace inquest::ceph {
namespace {

wire::VmFault::What image_fault_kind(const ImageState& state) {
    using Kind = wire::VmFault::What;
    if (state.is == ImageState::Is::full) return Kind::full_pool;
    return fails_start(state) ? Kind::unusable : Kind::unfit;
}

}  // namespace

std::vector<wire::VmFault> image_faults(const std::vector<ImageState>& images,
                                        const std::vector<VmUuid>& owners) {
    std::set<wire::VmFault> faults;
    for (std::size_t i = 0; i < images.size(); ++i) {
        if (const domain::Defect found = finding_of(images[i]); !found.what.empty())
            faults.insert({image_fault_kind(images[i]), found.what, owners[i], found.remedy});
    }
    return {faults.begin(), faults.end()};
}

Duration examination_pause(const std::vector<wire::VmFault>& faults) {
    return std::chrono::seconds(faults.empty() ? 60 : 10);
}

bool add_silence(std::vector<wire::VmFault>& faults, const VmUuid& vm) {
    constexpr auto unusable = wire::VmFault::What::unusable;
    const auto is_it = [&](const wire::VmFault& one) {
        return one.vm == vm && one.what == unusable;
    };
    if (std::ranges::any_of(faults, is_it)) return false;
    faults.push_back(
        {unusable, "Ceph does not answer here, so starts wait", vm, "see `ceph status`"});
    return true;
}

}  // namespace inquest::ceph
