#include "vmguard/proxmox/host_guest.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/proxmox/departure.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/user_tasks.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

const Flags& flags_of(Flag flag) {
    switch (flag) {
        case Flag::permit: return permits;
        case Flag::departure: return departures;
        case Flag::paused_departure: return paused_departures;
        case Flag::shared_departure: return shared_departures;
        case Flag::departed: return departed;
        case Flag::interruption: return interruptions;
        case Flag::arrival: return arrivals;
        case Flag::admission: return admissions;
        case Flag::orphan: return orphans;
        case Flag::unfiled: return unfiled;
        case Flag::restarting_backup: return restarting_backups;
        case Flag::announced_stop: return announced_stops;
        case Flag::seen_unlocked: break;
    }
    return seen_unlocked;
}

GuestFile guest_file(const Survey& cluster, const std::string& id, const Duty& duty) {
    const Guest& guest = cluster.guest(id);
    const auto has_file = [&](const std::string& member) {
        return cluster.node_named(member) == guest.node;
    };
    return {.node = guest.node,
            .is_here = guest.node == cluster.self,
            .is_node_online = cluster.online.contains(guest.node),
            .is_node_fenced = duty.all && std::ranges::any_of(duty.all->off, has_file),
            .has_node_lost_disks =
                duty.vm != nullptr && std::ranges::any_of(duty.vm->fenced_nodes, has_file),
            .was_stopped = duty.vm != nullptr && duty.vm->was_stopped,
            .is_quorate = cluster.is_quorate,
            .is_container = guest.is_container,
            .is_in_ha = cluster.in_ha.contains(id),
            .has_saved_memory = guest.settings.contains("vmstate"),
            .lock = value_of(guest.settings, "lock"),
            .changed_seconds = guest.changed_seconds,
            .dead_lock = guest.dead_lock};
}

}  // namespace

Instant HostGuest::now() const { return boot_now(); }

Duty HostGuest::duty() const { return context_.duty_of(id_); }

std::string HostGuest::text(Flag flag) const { return flags_of(flag).text(id_); }

bool HostGuest::write(Flag flag, const std::string& content) {
    return flags_of(flag).set(id_, content);
}

void HostGuest::clear(Flag flag) { flags_of(flag).clear(id_); }

GuestFile HostGuest::file_in(const Survey& cluster) const {
    return guest_file(cluster, id_, duty());
}

/// Both calls take the context's mutex, so they must not nest.
GuestFile HostGuest::last_file() const {
    const Duty known = duty();
    return context_.with_survey(
        [&](const Survey& cluster) { return guest_file(cluster, id_, known); });
}

std::optional<GuestFile> HostGuest::fresh_file() const {
    const Surveyed cluster = context_.fresh();
    return cluster ? std::optional(file_in(*cluster)) : std::nullopt;
}

bool HostGuest::is_filed_on(const std::string& node) const {
    return ::access(vm_file(node, id_).c_str(), F_OK) == 0;
}

std::optional<std::string> HostGuest::mark() const {
    const auto content = files::read_start(mark_file(id_));
    if (!content && content.error() != std::errc::no_such_file_or_directory) return std::nullopt;
    return content.value_or("");
}

void HostGuest::write_mark(const std::string& content) {
    std::ofstream file(mark_file(id_));
    file << content;
    file.close();
    // The release in the ledger names the target too, so the move has still succeeded.
    const auto error = file ? std::nullopt : std::optional(Error{"/etc/pve is not writable"});
    context_.move_marks.record(id_, error);
    if (error) context_.log("vm=" + id_ + " mark=missing why=\"" + error->message + "\"");
    // The target's pmxcfs should have the mark before its guard has the VM.
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
}

bool HostGuest::write_dead_lock(const std::string& note) const {
    const std::filesystem::path path = dead_lock_file(id_);
    std::error_code ignored;
    std::filesystem::create_directory(path.parent_path(), ignored);
    std::ofstream file(path);
    file << note;
    file.close();
    return file.good();
}

bool HostGuest::remove_mark() { return ::unlink(mark_file(id_).c_str()) == 0; }

Activity HostGuest::activity() const {
    const Descriptor lock = lock_vm(id_, {});
    if (!lock.is_open()) return Activity::task;
    return Qemu::of(id_) ? Activity::qemu : Activity::none;
}

void HostGuest::clear_if_qemu_is_idle(Flag flag) {
    const Descriptor lock = lock_vm(id_, {});
    if (lock.is_open() && Qemu::of(id_)) clear(flag);
}

bool HostGuest::has_migration_task() const { return migration_task(id_).has_value(); }

bool HostGuest::has_backup_task() const { return is_backup_running(); }

std::optional<TaskRecord> HostGuest::waiting_task() const { return waiting_start(id_); }

bool HostGuest::has_qemu() const {
    if (qemu_ == nullptr) return Qemu::of(id_).has_value();
    return *qemu_ && !(*qemu_)->ends_within({});
}

std::string HostGuest::status() const { return qmp(id_, "query-status").value_or(""); }

bool HostGuest::end_qemu() {
    const auto end = [](const std::optional<Qemu>& qemu) { return !qemu || qemu->end(); };
    return qemu_ == nullptr ? end(Qemu::of(id_)) : end(*qemu_);
}

bool HostGuest::stop_copying() {
    cancel_migration(id_);
    const auto migration = migration_of(id_);
    return migration && !migration->runs;
}

}  // namespace inquest::proxmox
