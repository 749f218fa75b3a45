#include "tests/sim/world/pve_guest.hpp"

#include <algorithm>

namespace inquest::sim {

std::int64_t pve_seconds(Moment when) {
    return 1 + when.time_since_epoch() / std::chrono::seconds(1);
}

PveWrite PveHost::writing() const {
    if (!hypervisor.corosync().is_quorate) return PveWrite::fails;
    return hypervisor.has_corosync_quorum(now) ? PveWrite::passes : PveWrite::waits;
}

bool PveHost::is_online(const std::string& node) const {
    return node == name || std::ranges::count(hypervisor.corosync().online, node) > 0;
}

PveGuest::PveGuest(PveHost& host, const VmUuid& uuid)
    : host_(host), uuid_(uuid), local_file_(host.files->at(uuid)) {}

Instant PveGuest::now() const { return host_.clock.since_boot(host_.now); }

proxmox::Duty PveGuest::duty() const {
    proxmox::Duty known{.all = host_.desired, .is_shutting_down = host_.is_shutting_down};
    if (!known.all) return known;
    const auto vm = std::ranges::find(known.all->vms, uuid_, &wire::DesiredVm::uuid);
    if (vm != known.all->vms.end()) known.vm = &*vm;
    known.has_lease =
        wire::remaining(known.all->lease, {now(), host_.clock.raw(host_.now)}) > Duration::zero();
    return known;
}

std::string PveGuest::text(proxmox::Flag flag) const {
    const auto found = flags_.find(flag);
    return found == flags_.end() ? "" : found->second;
}

bool PveGuest::write(proxmox::Flag flag, const std::string& content) {
    flags_[flag] = content;
    return true;
}

void PveGuest::clear(proxmox::Flag flag) { flags_.erase(flag); }

// ---- /etc/pve -----------------------------------------------------------------------------------

/// While a ring re-forms nobody can write, so a node that still counts on its quorum has all
/// changes.
const PveFile& PveGuest::file() const {
    if (host_.writing() != PveWrite::fails) local_file_ = host_.files->at(uuid_);
    return local_file_;
}

proxmox::GuestFile PveGuest::last_file() const {
    const PveFile& read = file();
    const proxmox::Duty known = duty();
    return {
        .node = read.node,
        .is_here = read.node == host_.name,
        .is_node_online = host_.is_online(read.node),
        .is_node_fenced = host_.desired && std::ranges::count(host_.desired->off, read.node) > 0,
        .has_node_lost_disks =
            known.vm != nullptr && std::ranges::count(known.vm->fenced_nodes, read.node) > 0,
        .was_stopped = known.vm != nullptr && known.vm->was_stopped,
        .is_quorate = host_.writing() != PveWrite::fails,
        .is_container = read.is_container,
        .lock = read.lock.word,
        .changed_seconds = pve_seconds(read.changed),
        .dead_lock = read.dead_lock};
}

std::optional<proxmox::GuestFile> PveGuest::fresh_file() const { return last_file(); }

bool PveGuest::is_filed_on(const std::string& node) const { return file().node == node; }

std::optional<std::string> PveGuest::mark() const { return file().mark; }

void PveGuest::write_mark(const std::string& content) {
    if (host_.writing() == PveWrite::passes) shared_file().mark = content;
    held_mark_ = host_.writing() == PveWrite::waits ? content : "";
}

bool PveGuest::remove_mark() {
    if (host_.writing() == PveWrite::passes) shared_file().mark.clear();
    return file().mark.empty();
}

void PveGuest::move_file(const std::string& node) {
    shared_file().node = node;
    shared_file().changed = host_.now;
    local_file_ = shared_file();
}

/// The file replaces the definition from the guest's last stay on this node.
void PveGuest::fetch_file(const std::string& definition) {
    move_file(host_.name);
    const auto known = host_.hypervisor.domains_.find(uuid_);
    if (known != host_.hypervisor.domains_.end()) known->second.seen.defined = definition;
}

void PveGuest::set_lock(const std::string& word) {
    shared_file().lock = {word, host_.name, !word.empty()};
    shared_file().changed = host_.now;
    local_file_ = shared_file();
}

void PveGuest::note_dead_lock(const std::string& note) { shared_file().dead_lock = note; }

/// A task has ended. Its lock stays, unless it has removed it.
void PveGuest::leave_lock() {
    if (shared_file().lock.node == host_.name) shared_file().lock.is_task_alive = false;
}

// ---- Processes ----------------------------------------------------------------------------------

Hypervisor::Domain* PveGuest::process() const {
    return host_.hypervisor.active_domain(uuid_) == nullptr ? nullptr
                                                            : &host_.hypervisor.domains_.at(uuid_);
}

proxmox::Activity PveGuest::activity() const {
    if (is_starting() || has_migration_task()) return proxmox::Activity::task;
    return has_qemu() ? proxmox::Activity::qemu : proxmox::Activity::none;
}

void PveGuest::clear_if_qemu_is_idle(proxmox::Flag flag) {
    if (activity() == proxmox::Activity::qemu) clear(flag);
}

bool PveGuest::has_migration_task() const { return migration_.stage != PveMigration::Stage::over; }

bool PveGuest::has_backup_task() const { return locking_ == "backup"; }

std::optional<proxmox::TaskRecord> PveGuest::waiting_task() const {
    if (start_.kind != PveStart::Kind::by_user || start_.stage != PveStart::Stage::asks_hook)
        return std::nullopt;
    return proxmox::TaskRecord{proxmox::TaskRecord::Kind::by_user, "the task qmstart of root@pam"};
}

bool PveGuest::has_qemu() const {
    return process() != nullptr && !host_.hypervisor.is_container(uuid_);
}

std::string PveGuest::status() const {
    using State = vmguard::ListedVm::RunState;
    const Hypervisor::Domain* qemu = process();
    if (qemu == nullptr || qemu->qemu_hang.has(host_.now) || qemu->opens_disks_until) return "";
    if (qemu->has_partial_memory) return "inmigrate";
    if (qemu->has_sent_memory) return "postmigrate";
    if (qemu->seen.run_state == State::io_error) return "io-error";
    if (qemu->seen.run_state == State::crashed) return "guest-panicked";
    return qemu->seen.run_state == State::paused ? "paused" : "running";
}

bool PveGuest::end_qemu() {
    if (Hypervisor::Domain* qemu = process()) Hypervisor::end(*qemu);
    return true;
}

bool PveGuest::stop_copying() {
    if (status().empty()) return false;
    if (migration_.stage == PveMigration::Stage::copies) migration_.is_cancelled = true;
    return true;
}

void PveGuest::power_off() {
    leave_lock();
    if (shared_file().lock.node == host_.name) shared_file().lock.has_boot_ended = true;
    flags_.clear();
    held_mark_.clear();
    start_ = {.error = "connection reset"};
    migration_ = {};
    locking_.clear();
}

}  // namespace inquest::sim
