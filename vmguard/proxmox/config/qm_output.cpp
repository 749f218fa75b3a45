#include "vmguard/proxmox/config/qm_output.hpp"

#include <algorithm>
#include <initializer_list>
#include <sstream>

namespace inquest::proxmox {
namespace {

bool has_any(std::string_view text, std::initializer_list<std::string_view> phrases) {
    return std::ranges::any_of(
        phrases, [&](std::string_view one) { return text.find(one) != std::string_view::npos; });
}

/// The rest of the first line that has `lead` and is no warning; empty: there is none.
std::string rest_after(const std::string& output, const std::string& lead) {
    std::istringstream lines(output);
    for (std::string line; std::getline(lines, line);) {
        const auto at = line.find(lead);
        if (at != std::string::npos && !has_any(line, {"warning", "acquire lock", "]  OK"}))
            return line.substr(at + lead.size());
    }
    return "";
}

/// qm's own error often says only "aborting", or names an exit code. The cause is in an earlier
/// line.
std::string reason_in(const std::string& output, const std::string& target) {
    if (has_any(output, {"remote command failed"})) {
        const std::string remote = rest_after(output, "[" + target + "] ");
        if (!remote.empty()) return target + ": " + remote;
    }
    if (const std::string status = rest_after(output, "migration status error: "); !status.empty())
        return "migration " + status;
    const std::string error = rest_after(output, "ERROR: ");
    const std::string cause = rest_after(error, "): ");
    if (error.starts_with("migration aborted (duration") && !cause.empty()) return cause;
    if (!error.empty()) return error;
    const std::string text = output.substr(0, output.find_last_not_of('\n') + 1);
    return text.empty() ? "qm migrate has ended without a message"
                        : text.substr(text.rfind('\n') + 1);
}

/// Proxmox VE quotes the whole command before its reason, and QEMU's is longer than any event.
std::string without_arguments(std::string line) {
    constexpr std::string_view lead = "command '";
    constexpr std::size_t command_bytes_max = 60;
    const std::size_t begin = line.find(lead);
    const std::size_t end = line.rfind("' failed: ");
    if (begin == std::string::npos || end == std::string::npos ||
        end < begin + lead.size() + command_bytes_max)
        return line;
    const std::size_t arguments = std::min(line.find(' ', begin + lead.size()), end);
    return line.erase(arguments, end - arguments);
}

}  // namespace

MoveFailure migration_failure(const std::string& output, const std::string& target) {
    using Cause = FailedMove::Cause;
    const std::string why = without_arguments(reason_in(output, target));
    if (has_any(why, {"migration cancelled", "VM is locked", "can't lock file", "no quorum"}))
        return {Cause::cancelled, why};
    const bool is_final =
        has_any(why, {"uses local devices", "can't live migrate running VM", "not live migratable",
                      "non-migratable device", "Can't connect to destination address"});
    return {is_final ? Cause::needs_restart : Cause::error, why};
}

bool says_unreachable(std::string_view output) {
    return has_any(output, {"Can't connect to destination address", "get_migration_ip",
                            "failed to get ip for node"});
}

bool names_missing_thing(std::string_view message) {
    return has_any(message, {"does not exist",
                             ") does not answer",
                             "is not executable",
                             "vcpus allowed per VM",
                             "failed to find romfile",
                             "does not support content-type",
                             "is not available on node",
                             "' is disabled",
                             "is not online",
                             "unable to activate storage",
                             "mount error",
                             "no such volume group",
                             "no such logical volume",
                             "can't activate LV",
                             "error connecting",
                             "No such file or directory",
                             "network script",
                             "no such serial device",
                             "no such parallel device",
                             "mapping not found",
                             "no PCI device found",
                             "hugepage allocation failed",
                             "Cannot allocate memory",
                             "is not on shared storage",
                             "set shared=1",
                             "needs corosync's quorum"});
}

std::string task_failure(const std::string& output) {
    std::string last = "systemd-run has failed";
    std::istringstream lines(output);
    for (std::string line; std::getline(lines, line);) {
        line = without_arguments(line);
        for (const char* lead : {"inquest: ", "kvm: ", "ERROR: "}) {
            if (const auto at = line.find(lead);
                at != std::string::npos && line.find("warning") == std::string::npos)
                return line.substr(at);
        }
        if (!line.empty()) last = line;
    }
    return last;
}

}  // namespace inquest::proxmox
