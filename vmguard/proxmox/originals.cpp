#include "vmguard/proxmox/originals.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/proxmox/config/boot_setting.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/context.hpp"

#include <filesystem>
#include <fstream>
#include <mutex>

namespace inquest::proxmox {

Keys original_of(const std::string& id) {
    return parse_vm_file(service::without_shortage(
        [&] { return files::read_start(original_file(id)).value_or(""); }));
}

std::optional<Error> save_original(const std::string& id, const Keys& settings) {
    // The file of a container then has no other key, and the container would become a stranger.
    if (const std::string lock = value_of(settings, "lock");
        lock == "create" || lock == "destroyed")
        return Error{"it is being restored or removed"};
    static std::mutex saving;
    const std::lock_guard lock(saving);
    const Keys saved = original_of(id);
    const bool had_onboot = starts_at_boot(saved, settings);
    std::string text = had_onboot ? "onboot: 1\n" : "onboot: 0\n";
    for (const auto& [key, value] : identity_of(settings))
        text.append(key).append(": " + value + "\n");
    if (parse_vm_file(text) == saved) return std::nullopt;
    std::error_code ignored;
    std::filesystem::create_directory(std::filesystem::path(original_file(id)).parent_path(),
                                      ignored);
    std::ofstream file(original_file(id));
    file << text;
    file.close();
    if (file) return std::nullopt;
    return Error{original_file(id) + " cannot be written"};
}

void remove_original(const std::string& id) {
    std::error_code ignored;
    std::filesystem::remove(original_file(id), ignored);
}

}  // namespace inquest::proxmox
