#include "vmguard/libvirt/xml/start_failure.hpp"

#include "heartbeat/wire/local/fence_line.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <sstream>

namespace inquest::vmguard {
namespace {

constexpr std::size_t none = std::string::npos;

/// `2026-12-24T10:00:00.000000Z qemu-system-x86_64: -device {"driver":...}: TEXT` gives TEXT.
std::string without_origin(std::string line) {
    for (const char* program : {"qemu-system-", "qemu-kvm: ", " kvm: "}) {
        const std::size_t name = line.find(program);
        const std::size_t end = line.find(": ", name);
        const bool is_speaker = end != none && (name == 0 || line[name - 1] != '/');
        if (is_speaker) line.erase(0, end + 2);
    }
    const std::size_t option = line.find("}: ");
    if (option != none && line.starts_with("-")) line.erase(0, option + 3);
    return line;
}

}  // namespace

bool says_locked(std::string_view message) {
    return message.find("\" lock") != none || message.find("Failed to lock byte") != none ||
           message.find("Is another process using the image") != none;
}

bool names_missing_thing(std::string_view message) {
    constexpr std::array signs{
        // Disks, devices and bridges.
        "no such file or directory", "no such device", "cannot access", "stale file handle",
        "input/output error", "transport endpoint is not connected", "connection timed out",
        "no route to host", "error connecting", "unknown protocol", "unknown driver",
        "did not find usb device", "failed to find romfile", "no drm render nodes",
        // Objects of libvirt.
        "network not found", "pool not found", "volume not found", "secret not found",
        "filter not found", "referenced filter", "is not active", "does not have a value",
        "already exists with uuid", "domain with name",
        // Memory.
        "cannot allocate memory", "insufficient free host memory", "hugetlbfs",
        "preallocating memory failed",
        // The guard's own checks.
        "is another disk on this node", "is not mounted"};
    std::string lower(message);
    for (char& letter : lower)
        letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    return std::any_of(signs.begin(), signs.end(),
                       [&](const char* sign) { return lower.find(sign) != none; });
}

std::string cause_in(std::string_view message, std::size_t bytes_max) {
    std::string cause;
    std::istringstream lines{std::string(message)};
    for (std::string line; std::getline(lines, line);) {
        const std::string said = without_origin(line);
        if (said.empty() || said.starts_with("warning: ")) continue;
        // libvirt's own words, and a line that it has cut, come before QEMU's first error.
        if (said != line && cause.starts_with("internal error: ")) cause.clear();
        cause += (cause.empty() ? "" : "; ") + said;
    }
    if (cause.empty()) cause = message;
    constexpr std::string_view cut = "...";
    if (cause.size() > bytes_max) {
        std::size_t dropped = cause.size() - bytes_max + cut.size();
        // The rest begins with a whole letter of UTF-8.
        while (dropped < cause.size() && (cause[dropped] & 0xc0) == 0x80) ++dropped;
        cause.replace(0, dropped, cut);
    }
    return wire::sanitize(cause, bytes_max);
}

}  // namespace inquest::vmguard
