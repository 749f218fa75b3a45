#include "vmguard/proxmox/refusals.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/task_record.hpp"
#include "vmguard/proxmox/task.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <mutex>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

namespace fs = std::filesystem;

fs::directory_iterator entries_of(const fs::path& folder) {
    std::error_code error;
    fs::directory_iterator entries(folder, error);
    note_shortage(error.value());
    return entries;
}

fs::path assertion_file(const std::string& id) {
    return "/etc/systemd/system/" + id + ".scope.d/inquest.conf";
}

/// `pct start --debug` uses the second unit.
std::array<fs::path, 2> container_assertion_files(const std::string& id) {
    return {"/etc/systemd/system/pve-container@" + id + ".service.d/inquest.conf",
            "/etc/systemd/system/pve-container-debug@" + id + ".service.d/inquest.conf"};
}

constexpr Flags unloaded_assertions("/run/inquest/proxmox/unloaded-assertions/");

void remove_drop_in(const fs::path& file) {
    files::remove_own_file(file);
    ::rmdir(file.parent_path().c_str());
}

void remove_container_assertion(const std::string& id) {
    if (!has_container_assertion(id)) return;
    for (const fs::path& file : container_assertion_files(id)) remove_drop_in(file);
    unloaded_assertions.set(id);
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

std::optional<Error> add_container_assertion(const std::string& id) {
    const std::string text = "[Unit]\nAssertPathExists=/run/inquest/starts/%i\n";
    for (const fs::path& file : container_assertion_files(id)) {
        if (files::read_private(file) == text) continue;
        if (auto error = keep_file(file, text)) return error;
        unloaded_assertions.set(id);
    }
    return std::nullopt;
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

std::optional<Error> add_assertion(const std::string& id, const Guest& guest) {
    // While pve-guests still starts, nothing else keeps a shutdown from killing the scope at once.
    if (auto error = keep_file(
            assertion_file(id),
            "[Unit]\nBefore=inquest-guardd.service\nAssertPathExists=/run/inquest/starts/%N\n"))
        return error;
    if (guest.is_container) return add_container_assertion(id);
    if (!guest.node.empty()) remove_container_assertion(id);
    return std::nullopt;
}

bool has_container_assertion(const std::string& id) {
    return std::ranges::any_of(container_assertion_files(id), [](const fs::path& file) {
        return ::access(file.c_str(), F_OK) == 0;
    });
}

std::optional<Error> load_assertions() {
    static std::mutex loading;
    const std::lock_guard lock(loading);
    const std::vector<std::string> ids = unloaded_assertions.ids();
    if (ids.empty()) return std::nullopt;
    for (const std::string& id : ids) unloaded_assertions.clear(id);
    std::optional<Error> error = Task({"systemctl", "daemon-reload"}).finish();
    if (error) unloaded_assertions.set(ids.front());
    return error;
}

void remove_assertion(const std::string& id) {
    remove_container_assertion(id);
    // A new guest waits until the last assertion is gone. After a failure the next listing reloads.
    load_assertions();
    remove_drop_in(assertion_file(id));
}

std::set<std::string> asserted_ids() {
    std::set<std::string> all;
    std::error_code ignored;
    for (const auto& entry : entries_of("/etc/systemd/system")) {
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
    if (::access((folder_ + id).c_str(), F_OK) != 0 && errno == ENOENT) return "";
    return service::without_shortage(
        [&] { return files::read_private(folder_ + id).value_or(""); });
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
    for (const auto& file : entries_of(folder_)) {
        if (domain::is_vm_id(file.path().filename().string()))
            all.push_back(file.path().filename());
    }
    return all;
}

}  // namespace inquest::proxmox
