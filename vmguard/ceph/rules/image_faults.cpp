#include "vmguard/ceph/rules/image_faults.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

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

void ForeignWatchers::update_from(const wire::DesiredState& desired) {
    staying_.clear();
    for (const wire::DesiredVm& vm : desired.vms) {
        if (vm.goal == wire::VmGoal::run) staying_.insert(vm.uuid);
    }
}

std::vector<wire::VmFault> ForeignWatchers::take(const std::vector<ImageState>& images,
                                                 const std::vector<VmUuid>& owners) {
    const std::set<wire::VmFault> before = std::exchange(found_, {});
    for (std::size_t i = 0; i < images.size(); ++i) {
        const domain::RbdImage& image = images[i].image;
        if (image.is_shareable || !staying_.contains(owners[i])) continue;
        for (const std::string& host : images[i].elsewhere)
            found_.insert({wire::VmFault::What::unfit,
                           host + " has " + image.name + " open, which vetoes its next start",
                           owners[i], "end that program there, or unmap the image"});
    }
    std::vector<wire::VmFault> lasting;
    std::ranges::copy_if(found_, std::back_inserter(lasting),
                         [&](const wire::VmFault& one) { return before.contains(one); });
    return lasting;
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
