#include "vmguard/proxmox/refusals.hpp"

#include "heartbeat/files/own_file.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/task_record.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <mutex>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

namespace fs = std::filesystem;

fs::path assertion_file(const std::string& id) {
    return "/etc/systemd/system/" + id + ".scope.d/inquest.conf";
}

std::optional<Error> keep_file(const fs::path& file, const std::string& text) {
    // Two threads that write one file would share its temporary name.
    static std::mutex writing;
    const std::lock_guard lock(writing);
    if (files::read_private(file) == text) return std::nullopt;
    std::error_code ignored;
    fs::create_directories(file.parent_path(), ignored);
    return files::write_own_file(file, text, files::Readers::everybody);
}

std::optional<Error> keep_script(const std::string& hookscript, const std::string& text) {
    const fs::path file = "/var/lib/vz/snippets" / fs::path(hookscript).filename();
    auto error = keep_file(file, "#!/bin/sh\n" + text);
    if (::access(file.c_str(), X_OK) != 0) ::chmod(file.c_str(), 0755);
    return error;
}

}  // namespace

std::optional<Error> install_hook_script() {
    static const std::string hook =
        fs::read_symlink("/proc/self/exe").replace_filename("inquest-hook");
    if (::access(hook.c_str(), X_OK) != 0)
        return Error{hook + " is missing: reinstall inquest-guardd"};
    return keep_script(our_hook_script, "exec '" + hook + "' \"$@\"\n");
}

/// The guard is asked first, so the user's script prepares no start that is then refused.
std::optional<Error> install_chain(const std::string& hookscript) {
    const std::string script = chained_script(hookscript).value_or("");
    if (script.empty()) return std::nullopt;
    return keep_script(hookscript, fmt::format("/var/lib/vz/snippets/inquest \"$@\" || exit\n"
                                               "script=$(pvesm path {}) || exit\n"
                                               "{}=\"$1 $2\" exec \"$script\" \"$@\"\n",
                                               script, asked_variable));
}

std::optional<Error> add_assertion(const std::string& id) {
    return keep_file(assertion_file(id), "[Unit]\nAssertPathExists=/run/inquest/starts/%N\n");
}

void remove_assertion(const std::string& id) {
    files::remove_own_file(assertion_file(id));
    ::rmdir(assertion_file(id).parent_path().c_str());
}

std::set<std::string> asserted_ids() {
    std::set<std::string> all;
    std::error_code ignored;
    for (const auto& entry : fs::directory_iterator("/etc/systemd/system", ignored)) {
        const std::string id = entry.path().stem().stem();
        if (domain::is_vm_id(id) && fs::exists(assertion_file(id), ignored)) all.insert(id);
    }
    return all;
}

bool Flags::set(const std::string& id, const std::string& text) const {
    return !keep_file(folder_ + id, text);
}

void Flags::clear(const std::string& id) const { ::unlink((folder_ + id).c_str()); }

std::string Flags::text(const std::string& id) const {
    return files::read_private(folder_ + id).value_or("");
}

void Flags::link(const std::string& id, const std::string& target) const {
    // After a failure the flag is missing, and the caller tries again.
    std::error_code ignored;
    fs::create_directories(folder_, ignored);
    fs::create_symlink(target, folder_ + id, ignored);
}

std::string Flags::target(const std::string& id) const {
    std::error_code no_link;
    return fs::read_symlink(folder_ + id, no_link);
}

void Flags::clear_link(const std::string& id) const {
    if (!target(id).empty()) clear(id);
}

std::vector<std::string> Flags::ids() const {
    std::vector<std::string> all;
    std::error_code ignored;
    for (const auto& file : fs::directory_iterator(folder_, ignored)) {
        if (domain::is_vm_id(file.path().filename().string()))
            all.push_back(file.path().filename());
    }
    return all;
}

}  // namespace inquest::proxmox
