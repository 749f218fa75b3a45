// The tasks of Proxmox VE that stay on one node. A start follows vm_start of QemuServer.pm.
#include "tests/sim/world/pve_guest.hpp"
#include "tests/sim/world/pve_node.hpp"
#include "vmguard/proxmox/rules/hook_answer.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <utility>

namespace inquest::sim {
namespace {

/// The hook script waits so long for a permit, and for a guard that has answered before.
constexpr Duration hook_awaits_permit = std::chrono::seconds(100);
constexpr Duration hook_awaits_guard = std::chrono::seconds(15);

constexpr const char* pve_lacks_quorum = "cluster not ready - no quorum?";

}  // namespace

bool PveGuest::is_busy() const {
    return is_starting() || has_migration_task() || !locking_.empty() || awaits_mark();
}

void PveGuest::step(const Hypervisor::Peers& peers) {
    if (awaits_mark()) write_mark(std::string(held_mark_));
    if (!locking_.empty()) step_locking();
    if (const auto error = step_start()) {
        start_.stage = PveStart::Stage::over;
        start_.error = *error;
        if (start_.permit != nullptr && host_.has_guard &&
            text(proxmox::Flag::permit) == start_.permit)
            clear(proxmox::Flag::permit);
    }
    if (!has_migration_task()) return;
    Hypervisor* target = peers(migration_.address);
    const bool is_reached =
        target != nullptr && target->pve() != nullptr && !target->hangs(host_.now);
    if (is_reached) migration_.reached = host_.now;
    if (const auto error =
            step_migration(is_reached ? &target->pve()->guest(uuid_, host_.now) : nullptr)) {
        migration_.error = *error;
        kill_migration();
    }
}

/// What load_config and check_lock say.
std::string PveGuest::file_error() const {
    if (file().node != host_.name) return "Configuration file does not exist";
    return file().lock.word.empty() ? "" : "VM is locked (" + file().lock.word + ")";
}

// ---- Start --------------------------------------------------------------------------------------

std::string PveGuest::begin_start(PveStart task) {
    if (activity() == proxmox::Activity::task) return "can't lock file - got timeout";
    start_ = std::move(task);
    start_.stage = PveStart::Stage::checks;
    start_.began = host_.now;
    return "";
}

bool PveGuest::may_launch() const {
    return start_.stage == PveStart::Stage::makes_scope && has(proxmox::Flag::permit);
}

std::optional<std::string> PveGuest::step_start() {
    switch (start_.stage) {
        case PveStart::Stage::over: break;
        case PveStart::Stage::checks:
            if (host_.writing() == PveWrite::fails) return pve_lacks_quorum;
            // A migration passes --skiplock and --migratedfrom.
            if (start_.kind != PveStart::Kind::incoming && !file_error().empty())
                return file_error();
            if (process() != nullptr) return "VM already running";
            start_.stage = PveStart::Stage::asks_hook;
            return ask_hook();
        case PveStart::Stage::asks_hook: return ask_hook();
        case PveStart::Stage::makes_scope: return make_scope();
        case PveStart::Stage::opens_disks:
            if (process() == nullptr) return "start failed: got timeout";
            if (!process()->opens_disks_until) return "";
            break;
    }
    return std::nullopt;
}

/// One round of vmguard/hook/proxmox.cpp.
std::optional<std::string> PveGuest::ask_hook() {
    using vmguard::HookRequest;
    if (!host_.has_guard) {
        if (start_.answered && host_.now - *start_.answered < hook_awaits_guard)
            return std::nullopt;
        return "inquest: inquest-guardd does not answer";
    }
    start_.answered = host_.now;
    const bool migrates = start_.kind == PveStart::Kind::incoming;
    const HookRequest question{
        .operation = migrates ? HookRequest::Operation::migrate : HookRequest::Operation::prepare,
        .uuid = uuid_,
        .is_in_guarded_list = true};
    const proxmox::HookAnswer answer = proxmox::answer_hook(
        *this, question,
        [this](const HookRequest& asked) { return host_.hypervisor.hook_(asked, host_.now); });
    if (!answer.refusal) {
        start_.permit = answer.permit;
        start_.stage = PveStart::Stage::makes_scope;
        return std::nullopt;
    }
    const std::string& why = answer.refusal->message;
    if (!vmguard::is_provisional(why) || start_.has_request_failed ||
        host_.now - start_.began >= hook_awaits_permit)
        return "inquest: " + why;
    if (why.starts_with(vmguard::request_lead) && !std::exchange(start_.has_requested, true))
        host_.requests.emplace_back(migrates ? Verb::qm_migrate : Verb::vm_start, uuid_);
    return std::nullopt;
}

std::optional<std::string> PveGuest::make_scope() {
    Hypervisor& hypervisor = host_.hypervisor;
    if (!may_launch()) return "start failed: systemd job failed";
    if (start_.kind != PveStart::Kind::incoming) {
        if (std::string error = hypervisor.start(uuid_, start_.definition, host_.now);
            !error.empty())
            return error;
        start_.stage = PveStart::Stage::opens_disks;
        return process()->opens_disks_until ? std::nullopt : std::optional<std::string>("");
    }
    Hypervisor::Job job;
    job.order.epoch = std::stoull("0" + text(proxmox::Flag::arrival));
    if (std::string error = hypervisor.receive(start_.source, job, host_.now); !error.empty())
        return error;
    Hypervisor::Domain& copy = *process();
    copy.guest = {};
    copy.qemu_hang = {};
    copy.seen.handover = {.epoch = job.order.epoch, .has_never_run = true};
    incoming_pid_ = copy.seen.pid;
    return "";
}

// ---- Stop, and locks ----------------------------------------------------------------------------

/// It needs no quorum. The hook script announces it.
std::string PveGuest::stop() {
    if (std::string error = file_error(); !error.empty()) return error;
    if (activity() == proxmox::Activity::task) return "can't lock file - got timeout";
    if (process() == nullptr) return "VM not running";
    if (host_.hypervisor.disks_stall(process()->images, host_.now)) return "got timeout";
    write(proxmox::Flag::announced_stop,
          to_text(proxmox::TaskRecord{proxmox::TaskRecord::Kind::by_user,
                                      "the task qmstop of root@pam"}));
    Hypervisor::Domain& guest = *process();
    Hypervisor::end(guest);
    guest.seen.end = vmguard::ListedVm::End::stopped;
    return "";
}

std::string PveGuest::begin_locking(const std::string& word, Duration length) {
    if (std::string error = file_error(); !error.empty()) return error;
    if (is_busy()) return "can't lock file - got timeout";
    if (host_.writing() != PveWrite::passes) return pve_lacks_quorum;
    set_lock(word);
    locking_ = word;
    locking_ends_ = host_.now + length;
    return "";
}

/// A backup fails when its guest ends.
void PveGuest::step_locking() {
    if (has_backup_task() && process() == nullptr) locking_ends_ = host_.now;
    if (host_.now < locking_ends_ || host_.writing() == PveWrite::waits) return;
    if (file().lock.word == locking_) unlock();
    leave_lock();
    locking_.clear();
}

std::string PveGuest::unlock() {
    if (host_.writing() != PveWrite::passes) return pve_lacks_quorum;
    if (file().node != host_.name) return file_error();
    set_lock("");
    return "";
}

}  // namespace inquest::sim
