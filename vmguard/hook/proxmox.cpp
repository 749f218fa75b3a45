#include "vmguard/hook/proxmox.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/hook/asking.hpp"
#include "vmguard/hook/caller.hpp"
#include "vmguard/hook/cluster_request.hpp"
#include "vmguard/hook/container.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sys/file.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace inquest::hook {
namespace {

using namespace std::chrono_literals;
using proxmox::stopping_backups;
using Clock = std::chrono::steady_clock;

/// Longer than the request's timeout, whose message says more.
constexpr auto permit_awaited = 100s;
/// A shorter wait prints nothing.
constexpr auto quiet_for = 5s;
/// A start that waits outlasts a restart of the guard.
constexpr auto guard_awaited = 15s;

bool has_value(const char* variable, const std::string& value) {
    const char* const found = std::getenv(variable);
    return found != nullptr && found == value;
}

/// The file appears complete and locked. Not open: it cannot be written.
Descriptor write_record(const std::string& folder, const std::string& id, const std::string& text) {
    std::error_code ignored;
    std::filesystem::create_directories(folder, ignored);
    const std::string draft = folder + id + ".new";
    Descriptor file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    const bool is_written = file.is_open() && ::flock(file.get(), LOCK_EX | LOCK_NB) == 0 &&
                            ::write(file.get(), text.data(), text.size()) == std::ssize(text) &&
                            ::rename(draft.c_str(), (folder + id).c_str()) == 0;
    return is_written ? std::move(file) : Descriptor();
}

/// Returns the guard's last refusal; empty: the VM may start.
std::string await_permit(const std::string& question, ClusterRequest& request) {
    using vmguard::request_lead, vmguard::wait_lead;
    std::string printed;
    std::optional<Clock::time_point> answered;
    for (const auto began = Clock::now();; std::this_thread::sleep_for(100ms)) {
        const bool is_last = request.has_ended() || Clock::now() - began >= permit_awaited;
        const std::string answer = asked(question);
        if (answer == "yes") return "";
        if (answer.empty() && answered && Clock::now() - *answered < guard_awaited) continue;
        if (!answer.starts_with("no "))
            return "inquest-guardd does not answer: systemctl start inquest-guardd";
        answered = Clock::now();
        std::string why = answer.substr(3);
        if (!vmguard::is_provisional(why)) return why;
        if (why.starts_with(request_lead)) {
            if (is_last) return "the cluster has not given it to this node";
            request.make_once(why.substr(request_lead.size()));
            continue;
        }
        why.erase(0, wait_lead.size());
        if (is_last) return why;
        if (Clock::now() - began >= quiet_for && std::exchange(printed, why) != why)
            std::fprintf(stderr, "waiting: %s\n", why.c_str());
    }
}

/// Proxmox VE calls it only for a VM that names it. A clone names it too, so the guard decides
/// whether the VM is guarded.
int before_start(const std::string& id) {
    const bool is_migration = is_incoming_migration();
    ::dup2(STDOUT_FILENO, STDERR_FILENO);
    const bool may_wait = !is_from_other_node() && !has_value(proxmox::own_start_variable, id);
    const auto task = is_container(id) ? begin_container_start(id) : starting_task(id);
    const Descriptor waits =
        may_wait ? write_record(proxmox::start_records, id, to_text(task)) : Descriptor();
    // A backup that has stopped the guest resumes it, so it needs the permit of a real start.
    const bool only_reads = is_backup(id) && text_in(stopping_backups + id) != backup_name();
    const std::string operation = is_migration ? "migrate" : only_reads ? "backup" : "prepare";
    ClusterRequest request(
        id, is_migration ? ClusterRequest::Kind::migration : ClusterRequest::Kind::start);
    const std::string why =
        await_permit(operation + " " + domain::uuid_of_id(id) + " listed", request);
    request.finish();
    if (why.empty()) return 0;
    if (is_migration) std::fputs(migration_log_lead, stderr);
    const std::string tool = is_container(id) ? "pct" : "qm";
    return refuse(id.c_str(),
                  why + note_without_cluster(tool + " set " + id + " --delete hookscript"));
}

/// The node may be switched off before its guard has looked, so the hook leaves the mark.
void mark_bulk_stop(const std::string& id) {
    std::error_code ignored;
    std::filesystem::remove(proxmox::bulk_stop_marks + id, ignored);
    const std::string node = std::filesystem::read_symlink("/etc/pve/local", ignored).filename();
    if (node.empty() || !is_bulk_shutdown() ||
        !write_record(proxmox::bulk_stop_records, id, node).is_open())
        return;
    std::filesystem::create_directories(proxmox::bulk_stop_marks, ignored);
    std::ofstream(proxmox::bulk_stop_marks + id) << node;
}

/// Proxmox VE stops the VM whatever this returns.
int before_stop(const std::string& id) {
    if (!backup_name().empty()) write_record(stopping_backups, id, backup_name());
    const auto task = is_container(id) ? begin_container_stop(id) : stopping_task(id);
    if (write_record(proxmox::stop_records, id, to_text(task)).is_open()) {
        if (task.kind == proxmox::TaskRecord::Kind::by_user) mark_bulk_stop(id);
        return 0;
    }
    std::fprintf(stderr, "inquest: %s is not writable, so Inquest starts %s again\n",
                 proxmox::stop_records, id.c_str());
    return 1;
}

}  // namespace

int run_proxmox_phase(const std::string& id, const std::string& phase) {
    if (!domain::is_vm_id(id)) return 1;
    if (has_value(proxmox::asked_variable, id + " " + phase)) return 0;
    return phase == "pre-start" ? before_start(id) : before_stop(id);
}

}  // namespace inquest::hook
