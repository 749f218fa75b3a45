#include "vmguard/proxmox/config/boot_setting.hpp"

#include "vmguard/proxmox/config/protection.hpp"

#include <string_view>

namespace inquest::proxmox {

bool starts_at_boot(const Keys& original, const Keys& settings) {
    if (!settings.contains("onboot")) return false;
    return is_on(settings, "onboot") || is_copy(original, settings) ||
           (is_on(original, "onboot") && !is_other_vm(original, settings));
}

bool has_users_zero(const Keys& original, const Keys& settings) {
    return settings.contains("onboot") && !starts_at_boot(original, settings);
}

Keys settings_to_protect(const Guest& guest) {
    Keys settings = guest.settings;
    if (!guest.starts_itself()) settings.erase("onboot");
    return settings;
}

std::string with_onboot(std::string file) {
    constexpr std::string_view off = "\nonboot: 0\n";
    file.insert(file.begin(), '\n');
    if (const std::size_t place = file.find(off); place < file.find("\n["))
        file[place + off.find('0')] = '1';
    return file.substr(1);
}

BulkStopStep next_step(const BulkStop& stop) {
    using Step = BulkStopStep;
    // Just after the shutdown the ledger still wants the guest.
    if (stop.is_wanted && (stop.runs_on || !stop.is_of_this_boot)) return Step::forget;
    if (stop.is_of_this_boot) return Step::return_onboot;
    if (!stop.starts_at_boot) return Step::forget;
    return stop.is_stopped ? Step::start : Step::wait;
}

}  // namespace inquest::proxmox
