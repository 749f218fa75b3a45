#include "vmguard/libvirt/xml/start_failure.hpp"

#include "heartbeat/wire/fence_line.hpp"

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
    if (cause.size() > bytes_max) cause.replace(0, cause.size() - bytes_max + cut.size(), cut);
    return wire::presentable(cause, bytes_max);
}

}  // namespace inquest::vmguard
