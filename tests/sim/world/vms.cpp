#include "tests/sim/world/vms.hpp"

#include "tests/sim/world/images.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

Images first_images(std::size_t number, std::string_view main_storage) {
    const bool has_ceph = main_storage == ceph_storage;
    const bool is_on_both = has_ceph ? number % 5 == 4 : number % 3 == 0;
    const bool is_on_nas = has_ceph ? number % 5 == 0 : number % 3 == 2;
    Images images;
    if (!is_on_nas) images.push_back(image_path(main_storage, vm_name(number)));
    if (is_on_nas || is_on_both) images.push_back(image_path(nas_storage, vm_name(number)));
    return images;
}

}  // namespace

VmUuid vm_uuid(std::size_t number) {
    return {std::byte{0x76}, static_cast<std::byte>(number >> 8), static_cast<std::byte>(number)};
}

std::string vm_name(std::size_t number) { return "vm" + std::to_string(number); }

std::string vm_name(const VmUuid& uuid) {
    return vm_name(std::to_integer<std::size_t>(uuid[1]) << 8 |
                   std::to_integer<std::size_t>(uuid[2]));
}

Images unguarded_images(const VmUuid& uuid) { return {image_path(nas_storage, vm_name(uuid))}; }

GuardedVms founded_vms(std::size_t count, const ClusterConfig& machines, const Nodes& absent,
                       std::string_view main_storage) {
    GuardedVms vms;
    for (std::size_t number = 1; number <= std::min(count, guarded_vms_max); ++number) {
        const Images images = first_images(number, main_storage);
        GuardedVm vm;
        vm.uuid = vm_uuid(number);
        vm.name = vm_name(number);
        vm.settings.memory_mib = vm_mib;
        vm.settings.vcpus = 1;
        vm.settings.definition = VmDefinition(domain_text(vm.uuid, vm.name, images));
        vm.settings.disks = agreed_disks(images);
        vm.target_role = TargetRole::running;
        const std::size_t place = (number - 1) % machines.members.size();
        const bool is_there = std::find(absent.begin(), absent.end(), place) == absent.end() &&
                              machines.members[place].role != Role::witness;
        if (is_there) {
            vm.owner =
                VmOwner{machines.members[place].id, Incarnation(1), first_boot_tag(place), 1};
            vm.epoch = 1;
        }
        vms.list.push_back(std::move(vm));
    }
    return vms;
}

}  // namespace inquest::sim
