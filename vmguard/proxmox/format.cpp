#include "vmguard/proxmox/format.hpp"

#include "heartbeat/wire/local/fence_line.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/qm_output.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::proxmox {
namespace {

using domain::parse_summary;

class SummaryFormat final : public vmguard::DriverTraits {
 public:
    std::vector<domain::Disk> disks_of(Text text) const override {
        return parse_summary(text).disks;
    }
    /// The summary lists only drives.
    std::vector<domain::Disk> extra_disks_of(Text) const override { return {}; }
    bool may_lack_locks(Text) const override { return true; }
    vmguard::Size size_of(Text text) const override {
        const domain::Summary summary = parse_summary(text);
        return {summary.memory_mib, summary.vcpus};
    }
    std::string name_of(Text text) const override { return parse_summary(text).id; }
    std::vector<vmguard::Need> things_needed(Text) const override { return {}; }
    bool has_firmware_state(Text) const override { return false; }
    std::vector<std::string> cached_disks(const std::vector<domain::Disk>& disks) const override {
        std::vector<std::string> drives;
        for (const domain::Disk& disk : disks) {
            if (is_cached(disk)) drives.push_back(disk.target);
        }
        return drives;
    }
    bool is_same_definition(Text a, Text b) const override { return a == b; }

    vmguard::Targets differing_disks(Text a, Text b) const override {
        std::vector<domain::Disk> both = disks_of(a);
        for (const domain::Disk& disk : disks_of(b)) both.push_back(disk);
        vmguard::Targets drives;
        for (const domain::Disk& disk : both) {
            const auto is_same = [&](const domain::Disk& other) {
                return other.target == disk.target && other.source == disk.source;
            };
            if (std::count_if(both.begin(), both.end(), is_same) == 1) drives.insert(disk.target);
        }
        return drives;
    }
    std::string only_live(Text, Text) const override { return ""; }

    std::string with_disks(Text text, Text from, const vmguard::Targets& drives) const override {
        if (drives.empty()) return std::string(text);
        domain::Summary summary = parse_summary(text);
        std::erase_if(summary.disks,
                      [&](const domain::Disk& disk) { return drives.contains(disk.target); });
        for (const domain::Disk& disk : disks_of(from)) {
            if (drives.contains(disk.target)) summary.disks.push_back(disk);
        }
        std::sort(summary.disks.begin(), summary.disks.end(),
                  [](const auto& a, const auto& b) { return a.target < b.target; });
        return to_text(summary);
    }
    std::string with_protection(Text text, Text) const override { return std::string(text); }
    std::string as_guarded(Text text) const override { return std::string(text); }

    tl::expected<std::string, std::string> startable(Text text, const VmUuid& uuid) const override {
        const std::string id = parse_summary(text).id;
        if (!id.empty() && id == domain::id_of_uuid(wire::uuid_text(uuid)))
            return std::string(text);
        return tl::unexpected<std::string>("it is no VM of Proxmox VE");
    }

    wire::VmLookupResult found(const vmguard::Candidate& vm, std::uint32_t offset) const override {
        if (vm.error) return {.name = vm.name, .problems = {vm.error->message}};
        const auto bytes = static_cast<std::uint32_t>(vm.definition.size());
        offset = std::min(offset, bytes);
        return {.name = vm.name,
                .problems = vm.problems,
                .uuid = *vmguard::parse_uuid(domain::uuid_of_id(vm.name)),
                .running = vm.running,
                .memory_mib = vm.memory_mib,
                .vcpus = vm.vcpus,
                .digest = wire::definition_digest(vm.definition, {}),
                .definition_bytes = bytes,
                .offset = offset,
                .definition = vm.definition.substr(offset, wire::definition_piece_bytes_max),
                .notes = vm.notes};
    }
    bool was_handed_over(Text) const override { return false; }
    std::string cause_in(Text message, std::size_t bytes_max) const override {
        return wire::sanitize(message, bytes_max);
    }
    bool names_missing_thing(Text message) const override {
        return proxmox::names_missing_thing(message);
    }
    std::string unmark_command() const override { return "qm set ID --delete hookscript"; }
    /// The examination reports a missing or foreign hook script, and stops once that is mended.
    std::string skipped_hook_text() const override { return ""; }
};

}  // namespace

const vmguard::DriverTraits& summary_format() {
    static constexpr SummaryFormat format;
    return format;
}

}  // namespace inquest::proxmox
