#include "heartbeat/netconsole/configfs.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/netconsole/message.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <string>
#include <sys/stat.h>
#include <utility>

namespace inquest::netconsole {
namespace {

namespace fs = std::filesystem;

constexpr const char* targets_folder = "kernel/config/netconsole";
constexpr const char* own_prefix = "inquest-";

fs::path folder_of(const fs::path& sys, const Target& target) {
    return sys / targets_folder / (own_prefix + target.path);
}

/// In the order of writing, and spelt as the kernel shows them.
std::vector<std::pair<const char*, std::string>> attributes_of(const Target& target) {
    return {{"dev_name", target.interface},
            {"local_ip", target.source.text},
            {"local_port", std::to_string(kernel_source_port)},
            {"remote_ip", target.destination()},
            {"remote_mac", target.is_ipv6() ? "33:33:00:00:00:01" : "ff:ff:ff:ff:ff:ff"},
            {"remote_port", std::to_string(target.port)},
            {"extended", "1"},
            {"enabled", "1"}};
}

Error error_at(const fs::path& file) {
    constexpr int kernel_enotsupp = 524;  // has no name outside the kernel
    return {fmt::format(
        "{}: {}", file.string(),
        errno == kernel_enotsupp ? "the interface has no netpoll" : std::strerror(errno))};
}

}  // namespace

Module module_state(const fs::path& sys) {
    const auto oops_only = files::read_start(sys / "module/netconsole/parameters/oops_only");
    if (!oops_only) return Module::absent;
    return oops_only->starts_with('Y') ? Module::sends_oopses : Module::sends_everything;
}

bool is_enabled(const fs::path& sys, const Target& target) {
    return std::ranges::all_of(attributes_of(target), [&](const auto& attribute) {
        const auto shown = files::read_start(folder_of(sys, target) / attribute.first);
        return shown && *shown == attribute.second + "\n";
    });
}

std::optional<Error> create_target(const fs::path& sys, const Target& target) {
    const fs::path folder = folder_of(sys, target);
    if (::mkdir(folder.c_str(), 0755) != 0) return error_at(folder);
    for (const auto& [name, value] : attributes_of(target)) {
        const Descriptor file(::open((folder / name).c_str(), O_WRONLY | O_CLOEXEC));
        if (!file.is_open() || ::write(file.get(), value.data(), value.size()) < 0)
            return error_at(folder / name);
    }
    return std::nullopt;
}

void remove_stale_targets(const fs::path& sys, const std::vector<Target>& wanted) {
    std::vector<fs::path> stale;
    std::error_code error;
    for (const fs::directory_entry& entry : fs::directory_iterator(sys / targets_folder, error)) {
        const bool is_current = std::ranges::any_of(wanted, [&](const Target& target) {
            return folder_of(sys, target) == entry.path() && is_enabled(sys, target);
        });
        if (entry.path().filename().string().starts_with(own_prefix) && !is_current)
            stale.push_back(entry.path());
    }
    for (const fs::path& folder : stale) ::rmdir(folder.c_str());
}

}  // namespace inquest::netconsole
