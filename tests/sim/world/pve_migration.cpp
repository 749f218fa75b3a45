// The task `qm migrate`, in the order of QemuMigrate.pm. It asks the target's hook, and no guard
// after that.
#include "tests/sim/world/pve_guest.hpp"

#include <utility>

namespace inquest::sim {
namespace {

constexpr Duration pve_copy_time = std::chrono::milliseconds(300);
constexpr Duration pve_awaits_flock = std::chrono::seconds(10);
constexpr Duration pve_awaits_resume = std::chrono::seconds(30);
/// TCP gives up a new connection, and an open one, after so long.
constexpr Duration tcp_connect_timeout = std::chrono::minutes(2);
constexpr Duration tcp_retry_timeout = std::chrono::minutes(15);

}  // namespace

std::string PveGuest::begin_migration(PveMigration task) {
    // Proxmox VE refuses a container with these words (PVE::LXC::Migrate).
    if (file().is_container) return "lxc live migration is currently not implemented";
    if (task.target == host_.name) return "target is local node";
    if (!host_.is_online(task.target)) return "target node is not online";
    if (activity() == proxmox::Activity::task) return "can't lock file - got timeout";
    if (std::string error = file_error(); !error.empty()) return error;
    if (status() != "running") return "VM not running";
    if (!process()->mirror.empty()) return "VM has an active block job";
    migration_ = std::move(task);
    migration_.reached = host_.now;
    become(PveMigration::Stage::locks);
    return "";
}

/// The lock and the target's copy stay.
void PveGuest::kill_migration() {
    if (has_migration_task() && locking_.empty()) leave_lock();
    migration_.stage = PveMigration::Stage::over;
}

std::optional<std::string> PveGuest::become(PveMigration::Stage stage) {
    migration_.stage = stage;
    migration_.since = host_.now;
    return std::nullopt;
}

Hypervisor::Domain* PveGuest::copy_at(const PveGuest* peer) const {
    Hypervisor::Domain* copy = peer == nullptr ? nullptr : peer->process();
    return copy != nullptr && copy->seen.pid == migration_.copy_pid ? copy : nullptr;
}

/// `peer` is the guest on the target; null: ssh does not reach it now.
std::optional<std::string> PveGuest::step_migration(PveGuest* peer) {
    using Stage = PveMigration::Stage;
    const Duration waited = host_.now - migration_.since;
    switch (migration_.stage) {
        case Stage::over: break;
        case Stage::locks: return lock_for_migration(peer);
        case Stage::starts_copy:
            return peer == nullptr ? await_target(tcp_connect_timeout) : start_copy(*peer);
        case Stage::awaits_copy:
            return peer == nullptr ? await_target(tcp_retry_timeout) : await_copy(*peer);
        case Stage::copies: return copy_memory(peer);
        case Stage::moves_file: return hand_file_over(peer);
        case Stage::resumes:
            if (peer == nullptr && waited < pve_awaits_resume) break;
            if (Hypervisor::Domain* copy = copy_at(peer))
                peer->host_.hypervisor.run(*copy, host_.now);
            return become(Stage::stops_source);
        case Stage::stops_source: end_qemu(); return become(Stage::unlocks);
        case Stage::unlocks:
            if (peer != nullptr && peer->host_.writing() != PveWrite::waits) return peer->unlock();
            if (waited >= tcp_connect_timeout) return "failed to clear migrate lock";
            break;
    }
    return std::nullopt;
}

std::optional<std::string> PveGuest::lock_for_migration(const PveGuest* peer) {
    if (peer == nullptr) return "Can't connect to destination address using public key";
    if (host_.writing() == PveWrite::waits) return std::nullopt;
    if (host_.writing() == PveWrite::fails) return "unable to open file - Permission denied";
    if (std::string error = file_error(); !error.empty()) return error;
    set_lock("migrate");
    return become(PveMigration::Stage::starts_copy);
}

std::optional<std::string> PveGuest::await_target(Duration patience) {
    if (host_.now - migration_.reached < patience) return std::nullopt;
    return roll_back(nullptr, "connection timed out");
}

std::optional<std::string> PveGuest::start_copy(PveGuest& peer) {
    if (process() == nullptr) return roll_back(&peer, "VM not running");
    const std::string error =
        peer.begin_start({.kind = PveStart::Kind::incoming, .source = *process()});
    if (error.empty()) return become(PveMigration::Stage::awaits_copy);
    if (host_.now - migration_.since < pve_awaits_flock) return std::nullopt;
    return roll_back(&peer, error);
}

std::optional<std::string> PveGuest::await_copy(PveGuest& peer) {
    if (peer.is_starting()) return std::nullopt;
    if (!peer.start_.error.empty()) return roll_back(&peer, peer.start_.error);
    migration_.copy_pid = peer.incoming_pid_;
    return become(PveMigration::Stage::copies);
}

/// QEMU completes a migration only after it has flushed its disks.
std::optional<std::string> PveGuest::copy_memory(PveGuest* peer) {
    Hypervisor& hypervisor = host_.hypervisor;
    if (migration_.is_cancelled || !hypervisor.executes(uuid_)) return roll_back(peer, "aborting");
    if (peer == nullptr) return await_target(tcp_retry_timeout);
    Hypervisor::Domain* copy = copy_at(peer);
    if (copy == nullptr || !copy->has_partial_memory) return roll_back(peer, "the copy is gone");
    Hypervisor::Domain& source = *process();
    if (host_.now - migration_.since < pve_copy_time + hypervisor.migration_delay_ ||
        status().empty() || hypervisor.disks_stall(source.images, host_.now))
        return std::nullopt;
    source.seen.run_state = vmguard::ListedVm::RunState::paused;
    source.has_sent_memory = true;
    copy->guest = source.guest;
    copy->has_partial_memory = false;
    return become(PveMigration::Stage::moves_file);
}

/// If the rename fails, the task dies, and leaves both ends paused.
std::optional<std::string> PveGuest::hand_file_over(const PveGuest* peer) {
    if (host_.writing() == PveWrite::waits) return std::nullopt;
    if (host_.writing() == PveWrite::fails || file().node != host_.name)
        return "failed to move config to node";
    move_file(migration_.target);
    if (Hypervisor::Domain* copy = copy_at(peer)) copy->has_migrated = true;
    return become(PveMigration::Stage::resumes);
}

/// As phase2_cleanup. Its `qm stop --migratedfrom` needs the file on the source, and the flock.
std::optional<std::string> PveGuest::roll_back(PveGuest* peer, const std::string& why) {
    if (host_.writing() == PveWrite::waits) return std::nullopt;
    unlock();
    if (peer != nullptr && peer->is_filed_on(host_.name) &&
        peer->activity() == proxmox::Activity::qemu)
        peer->end_qemu();
    return "online migrate failure - " + why;
}

}  // namespace inquest::sim
