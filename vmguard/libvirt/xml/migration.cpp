// The rules are those of qemuMigrationSrcIsAllowed() in libvirt's src/qemu/qemu_migration.c.
#include "vmguard/libvirt/xml/migration.hpp"

#include "vmguard/domain/xml_document.hpp"

#include <algorithm>
#include <array>

namespace inquest::vmguard {
namespace {

/// No older libvirt migrates virtiofs; a newer one asks virtiofsd.
constexpr unsigned long virtiofs_version = 10'000'000;

bool has_value(const pugi::xml_node& element, const char* attribute, std::string_view value) {
    return element.attribute(attribute).value() == value;
}

/// QEMU unplugs a card that is teamed, and a vendor's VFIO driver may carry a device's state.
bool is_fixed_pci_device(const pugi::xml_node& device) {
    const std::string_view name = device.name();
    const bool is_passed = (name == "hostdev" && has_value(device, "type", "pci")) ||
                           (name == "interface" && has_value(device, "type", "hostdev"));
    return is_passed && !has_value(device.child("teaming"), "type", "transient") &&
           !device.child("driver").attribute("model");
}

bool has_unpinned_tsc(const pugi::xml_node& domain) {
    const pugi::xml_node feature =
        domain.child("cpu").find_child_by_attribute("feature", "name", "invtsc");
    const pugi::xml_node timer =
        domain.child("clock").find_child_by_attribute("timer", "name", "tsc");
    return (has_value(feature, "policy", "require") || has_value(feature, "policy", "force")) &&
           !timer.attribute("frequency");
}

}  // namespace

std::string migration_obstacle(std::string_view live, unsigned long version) {
    const XmlDocument read(live);
    for (const pugi::xml_node& device : read.root.child("devices").children()) {
        const std::string_view name = device.name();
        if (is_fixed_pci_device(device)) return "it uses a PCI device of its host";
        if (name == "shmem" && !has_value(device, "role", "master"))
            return "it shares memory with its host (<shmem>)";
        if (name == "disk" && device.child("transient")) return "it has a transient disk";
        if (name == "filesystem" && has_value(device.child("driver"), "type", "virtiofs") &&
            version < virtiofs_version)
            return "it mounts a folder by virtiofs";
    }
    return has_unpinned_tsc(read.root) ? "its processor has invtsc without a fixed TSC frequency"
                                       : "";
}

bool says_unmigratable(std::string_view message) {
    constexpr std::array lasting{"cannot migrate",
                                 "cannot be migrated",
                                 "non-migratable",
                                 "Migration is disabled",
                                 "migration with virtiofs",
                                 "migration with transient disk",
                                 "does not support migration",
                                 "'invtsc' CPU feature",
                                 "marked for auto destroy",
                                 "guest CPU doesn't match specification",
                                 "migrate guest to the same host"};
    const auto says = [&](const char* words) { return message.find(words) != message.npos; };
    return std::any_of(lasting.begin(), lasting.end(), says) && !says("with I/O error");
}

}  // namespace inquest::vmguard
