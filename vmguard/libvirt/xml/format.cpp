#include "vmguard/libvirt/xml/format.hpp"

#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/libvirt/xml/comparing.hpp"
#include "vmguard/libvirt/xml/consoles.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/libvirt/xml/needs.hpp"
#include "vmguard/libvirt/xml/start_failure.hpp"

#include <fmt/format.h>

namespace inquest::vmguard {
namespace {

class LibvirtXml final : public DriverTraits {
 public:
    std::vector<domain::Disk> disks_of(Text xml) const override { return domain::disks_of(xml); }
    std::vector<domain::Disk> extra_disks_of(Text xml) const override {
        return domain::extra_disks_of(xml);
    }
    /// Only a raw argument can switch the locks off.
    bool may_lack_locks(Text live) const override {
        return live.find("<qemu:arg") != Text::npos && live.find("locking") != Text::npos;
    }
    Size size_of(Text xml) const override { return vmguard::size_of(xml); }
    std::string name_of(Text xml) const override { return vmguard::name_of(xml); }
    std::vector<Need> things_needed(Text xml) const override { return needs_of(xml).things; }
    bool has_firmware_state(Text xml) const override {
        return !firmware_files(xml).empty() || has_console_password(xml);
    }
    std::vector<std::string> cached_disks(const std::vector<domain::Disk>& disks) const override {
        return vmguard::cached_disks(disks);
    }
    bool is_same_definition(Text a, Text b) const override {
        return vmguard::is_same_definition(a, b);
    }
    Targets differing_disks(Text a, Text b) const override {
        return vmguard::differing_disks(a, b);
    }
    std::string only_live(Text live, Text xml) const override {
        return vmguard::only_live(live, xml);
    }
    std::string with_disks(Text xml, Text from, const Targets& targets) const override {
        return vmguard::with_disks(xml, from, targets);
    }
    std::string with_protection(Text xml, Text live) const override {
        return with_passwords_required(xml, live);
    }
    std::string as_guarded(Text xml) const override { return vmguard::as_guarded(xml); }
    tl::expected<std::string, std::string> startable(Text xml, const VmUuid& uuid) const override {
        return vmguard::startable(xml, uuid);
    }
    wire::VmLookupResult found(const Candidate& candidate, std::uint32_t offset) const override {
        return vmguard::found(candidate, offset);
    }
    bool was_handed_over(Text live) const override { return live.find(handover_uri) != Text::npos; }
    std::string cause_in(Text message, std::size_t bytes_max) const override {
        return vmguard::cause_in(message, bytes_max);
    }
    bool names_missing_thing(Text message) const override {
        return vmguard::names_missing_thing(message);
    }
    std::string skipped_hook_text() const override {
        return "libvirt has not loaded the hook: restart libvirtd or virtqemud; VMs keep running";
    }
    bool reverts_by_start() const override { return true; }
    std::string unmark_command() const override {
        return fmt::format("virsh metadata DOMAIN {} --config --remove", mark_uri);
    }
};

}  // namespace

const DriverTraits& libvirt_xml() {
    static constexpr LibvirtXml format;
    return format;
}

}  // namespace inquest::vmguard
