#include "tests/sim/world/hypervisor.hpp"

#include "tests/sim/world/pve_node.hpp"
#include "tests/sim/world/vms.hpp"
#include "vmguard/domain/restart_reason.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/rules/disk_terms.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;
using vmguard::VmAction;
using ErrorKind = vmguard::ActionError::Kind;
using RunState = vmguard::ListedVm::RunState;
using Operation = vmguard::HookRequest::Operation;

constexpr Duration order_time = 10ms;
/// Proxmox VE gives a QEMU so long to open its disks.
constexpr Duration start_timeout = 30s;
constexpr const char* no_quorum = "corosync has no quorum";
constexpr Duration block_job_time = 5s;
/// More than all VMs of a world can take.
constexpr std::uint32_t ample_mib = 1U << 20;
constexpr std::uint16_t vcpus = 1024;

void end_block_job(Hypervisor::Domain& domain) {
    domain.mirror.clear();
    domain.seen.live = is_active(domain.seen.run_state) ? domain.seen.defined : "";
    domain.pivots_at = end_of_time;
}

/// The guest boots again in the same QEMU, whose backup goes on.
void reset_guest(Hypervisor::Domain& domain, Moment now) {
    domain.guest = {.booted = now, .backup = domain.guest.backup};
    domain.seen.fault = vmguard::ListedVm::Fault::none;
    domain.checks = {};
}

/// libvirt changes the running domain and its definition together.
void switch_image(Hypervisor::Domain& domain, const std::string& path, const PveNode* pve) {
    domain.images.front() = path;
    domain.seen.defined = domain_text(domain.seen.uuid, domain.seen.name, domain.images);
    if (pve != nullptr) pve->write_file(domain.seen.uuid, domain.seen.defined);
    end_block_job(domain);
}

}  // namespace

// ---- Orders -------------------------------------------------------------------------------------

void Hypervisor::take(vmguard::ActionRequest order, Moment now) {
    if (order.action == VmAction::start) starts_ordered_[order.uuid] = now;
    if (pve_ && pve_->take(order, now)) return;
    const bool is_slow = order.action == VmAction::shut_down || order.action == VmAction::move;
    const Duration takes = is_slow ? slow_order_time : order_time;

    jobs_.push_back({.order = std::move(order), .ordered = now, .due = now + takes});
}

void Hypervisor::lose_client() {
    if (pve_) pve_->guard_ends();
    for (Job& job : jobs_) job.has_client = false;
    for (auto& [uuid, domain] : domains_) domain.checks = {};
    examinations_.clear();
}

void Hypervisor::examine(vmguard::Tasks::Examination examination, Moment now) {
    OpenExamination open{std::move(examination), now + order_time};
    for (const vmguard::Examined& vm : open.task.vms)
        std::ranges::remove_copy_if(images_of(vm.definition), std::back_inserter(open.files),
                                    is_on_ceph);
    examinations_.push_back(std::move(open));
}

wire::Preflight Hypervisor::faults_of(const vmguard::Tasks::Examination& examination,
                                      Moment now) const {
    using What = wire::VmFault::What;
    wire::Preflight preflight;
    for (const vmguard::Examined& vm : examination.vms) {
        if (is_container(vm.uuid) && !vm.live.empty())
            preflight.faults.push_back(
                {What::needs_restart, domain::container_restart_reason, vm.uuid});
        if (!has_bridge) preflight.faults.push_back({What::no_link, "br0", vm.uuid});
        preflight.links.push_back({.vm = vm.uuid, .name = "br0", .are_all_listed = true});
        if (vm.terms.are_binding) report_disks(vm, found_disks(vm.definition, vm.disks), preflight);
        if (cut_.empty() && !storage_outage().has(now)) continue;
        for (const std::string& path : images_of(vm.definition)) {
            if (is_on_ceph(path)) continue;
            if (are_disks_fenced(cut_, path) || storage_fails(storage_of(path), now))
                preflight.faults.push_back({What::no_file, path, vm.uuid});
        }
    }
    return preflight;
}

Moment Hypervisor::due() const {
    Moment first = pve_ ? pve_->due() : end_of_time;
    for (const Job& job : jobs_) first = std::min(first, job.due);
    for (const auto& [uuid, domain] : domains_) {
        first = std::min({first, domain.pivots_at, domain.guest.resumes_at, domain.guest.halts_at});
        if (executes(uuid) && domain.qemu_hang.end != Moment{} &&
            disks_fail(domain.images, domain.qemu_hang.end))
            first = std::min(first, domain.qemu_hang.end);
        if (domain.opens_disks_until)
            first = std::min({first, *domain.opens_disks_until, storage_.reads_at(domain.images)});
    }
    for (const OpenExamination& open : examinations_)
        first = std::min(first, std::max(open.ends, storage_.reads_at(open.files)));
    first = std::max(first, hangs_until_);
    for (const auto& [uuid, images] : late_writers_)
        first = std::min(first, storage_.writes_at(images));
    return first;
}

std::vector<vmguard::ActionResult> Hypervisor::work(Moment now, const Peers& peers) {
    std::vector<vmguard::ActionResult> outcomes;
    std::erase_if(late_writers_, [&](const auto& one) { return !disks_stall(one.second, now); });
    if (hangs(now)) return outcomes;
    for (auto& [uuid, domain] : domains_) {
        if (now >= domain.guest.resumes_at) run(domain, now);
        if (domain.qemu_hang.end != Moment{} && now >= domain.qemu_hang.end) {
            domain.qemu_hang = {};
            if (executes(uuid) && disks_fail(domain.images, now)) run(domain, now);
        }
        open_disks(domain, now);
        halt_if_done(domain, now);
        if (now < domain.pivots_at) continue;
        if (domain.seen.run_state == RunState::running && reaches(domain.mirror))
            switch_image(domain, domain.mirror, pve());
        end_block_job(domain);
    }
    std::erase_if(examinations_, [&](const auto& one) {
        if (now < std::max(one.ends, storage_.reads_at(one.files))) return false;
        examined_.emplace_back(one.task.number, faults_of(one.task, now));
        return true;
    });
    for (auto job = jobs_.begin(); job != jobs_.end();) {
        const auto error = now < job->due ? std::nullopt : advance(*job, now, peers);
        if (error && job->has_client) {
            outcomes.push_back(vmguard::result_of(
                job->order, error->empty() ? std::nullopt : std::optional(Error{*error}),
                job->error_kind));
            outcomes.back().defined = job->defined;
            if (outcomes.back().error) outcomes.back().error->cause = job->cause;
        }
        job = error ? jobs_.erase(job) : job + 1;
    }
    if (pve_) pve_->work(now, peers, outcomes);
    return outcomes;
}

/// Nothing: the job goes on. Otherwise why it failed; empty: it is done.
std::optional<std::string> Hypervisor::advance(Job& job, Moment now, const Peers& peers) {
    const vmguard::ActionRequest& order = job.order;
    if (!job.defined.empty()) return await_disks(job, now);
    if (const auto refusal = pve_ ? pve_->prepare(order, now) : std::nullopt)
        return refusal->message;
    if (!has_corosync_quorum(now) &&
        (order.action == VmAction::start || order.action == VmAction::move)) {
        job.due = now + slow_order_time;
        if (!knows_of_lost_quorum(now)) return std::nullopt;
        if (order.action == VmAction::start) job.error_kind = ErrorKind::unanswered;
        // As vmguard/proxmox/move.cpp: only a lock forbids the restart.
        const Domain* domain = active_domain(order.uuid);
        if (domain == nullptr || domain->guest.backup.has(now))
            job.cause = FailedMove::Cause::cancelled;
        return no_quorum;
    }
    if (order.action == VmAction::start) return start(job, now);
    if (order.action == VmAction::abort_move) return abort_move(job, now);
    const auto found = domains_.find(order.uuid);
    if (found == domains_.end()) return order.action == VmAction::destroy ? "" : "domain not found";
    Domain& domain = found->second;
    switch (order.action) {
        case VmAction::abort_move:
        case VmAction::start: break;
        case VmAction::destroy:
            // librbd's requests end with its process.
            if (disks_stall(domain.images, now) &&
                (executes(order.uuid) || domain.is_paused_by_guard) &&
                !all_lie_on({ceph_storage}, domain.images))
                late_writers_[order.uuid] = domain.images;
            note_harm(job, domain);
            end(domain);
            domain.seen.end = vmguard::ListedVm::End::destroyed;
            break;
        case VmAction::mark: domain.seen.marked = true; break;
        case VmAction::undefine:
        case VmAction::finish_unguard:
        case VmAction::unmark: domain.seen.marked = false; break;
        case VmAction::move: return migrate(job, domain, now, peers(order.to));
        case VmAction::shut_down:
            if (domain.seen.run_state != RunState::running) return "domain is not running";
            if (press_button(domain, job.ordered, now)) note_harm(job, domain);
            halt_if_done(domain, now);
            break;
        case VmAction::pause:
            if (!is_active(domain.seen.run_state)) return "domain is not running";
            if (!std::exchange(job.has_paused, true) && executes(order.uuid)) {
                note_harm(job, domain);
                domain.seen.run_state = RunState::paused;
                domain.is_paused_by_guard = true;
            }
            // QEMU stops the processors, and then drains the disks (do_vm_stop).
            job.due = now + slow_order_time;
            if (!is_container(order.uuid) && disks_stall(domain.images, now)) return std::nullopt;
            break;
        case VmAction::resume:
            if (!is_active(domain.seen.run_state)) return "domain is not running";
            if (pve_ && domain.seen.run_state == RunState::crashed) reset_guest(domain, now);
            run(domain, now);
            break;
    }
    return "";
}

/// An incomplete copy of a guest that runs elsewhere is no guest.
void Hypervisor::note_harm(const Job& job, const Domain& domain) {
    if (domain.seen.run_state == RunState::running || domain.seen.run_state == RunState::io_error ||
        domain.has_migrated || domain.guest.is_paused_by_hand() || domain.is_paused_by_guard)
        harms_.push_back({job.order.uuid, job.order.action, job.ordered, domain.has_migrated,
                          domain.button_pressed.value_or(job.ordered),
                          domain.seen.handover ? domain.seen.handover->epoch : 0});
}

/// As vmguard/libvirt/start.cpp: it overwrites no definition that the guard has not seen.
std::optional<std::string> Hypervisor::start(Job& job, Moment now) {
    const vmguard::ActionRequest& request = job.order;
    if (const auto known = domains_.find(request.uuid); known != domains_.end()) {
        if (is_active(known->second.seen.run_state)) return "";
        if (known->second.seen.defined != request.replaces) {
            job.error_kind = ErrorKind::unanswered;
            return "its definition has changed";
        }
    }
    const auto find = [this](const domain::Source& source) { return identify(path_of(source)); };
    const auto noted = follow_note(vmguard::libvirt_xml(), request, read_note(request), find);
    if (!noted) {
        job.error_kind = noted.error().kind;
        return noted.error().message;
    }
    if (const auto error = check_disks(*noted)) {
        job.error_kind = error->kind;
        return error->message;
    }
    job.defined = noted->definition;
    if (std::string error = start(request.uuid, noted->definition, now); !error.empty())
        return error;
    return await_disks(job, now);
}

std::optional<std::string> Hypervisor::await_disks(Job& job, Moment now) const {
    const Domain* domain = active_domain(job.order.uuid);
    if (domain == nullptr) return "start failed: got timeout";
    job.due = now + slow_order_time;
    return domain->opens_disks_until ? std::nullopt : std::optional<std::string>("");
}

void Hypervisor::open_disks(Domain& domain, Moment now) const {
    if (!domain.opens_disks_until) return;
    if (now >= storage_.reads_at(domain.images)) {
        domain.opens_disks_until.reset();
        domain.guest.booted = now;
        run(domain, now);
    } else if (now >= *domain.opens_disks_until) {
        end(domain);
    }
}

std::string Hypervisor::start(const VmUuid& uuid, const std::string& xml, Moment now) {
    Domain& domain = domains_[uuid];
    if (is_active(domain.seen.run_state)) return "";
    domain = {.seen = {.uuid = uuid, .name = vm_name(uuid), .marked = true, .defined = xml},
              .images = images_of(xml)};
    if (const auto refusal = admit(Operation::prepare, domain, now)) return refusal->message;
    if (std::string error = lack(uuid); !error.empty()) return error;
    domain.seen.live = xml;
    domain.seen.run_state = RunState::paused;
    domain.opens_disks_until = now + start_timeout;
    launch(domain, now);
    open_disks(domain, now);
    return "";
}

void Hypervisor::end(Domain& domain, RunState as) {
    domain.seen.run_state = as;
    domain.seen.end = {};
    domain.button_pressed.reset();
    domain.seen.handover.reset();
    domain.seen.interrupted = false;
    domain.has_migrated = domain.has_sent_memory = domain.is_paused_by_guard = false;
    domain.guest = {};
    domain.qemu_hang = {};
    domain.is_blocklisted = false;
    domain.opens_disks_until.reset();
    end_block_job(domain);
}

void Hypervisor::launch(Domain& domain, Moment now) {
    domain.seen.pid = ++last_pid_;
    domain.launched = now;
    domain.is_on_look_alike = std::ranges::any_of(
        domain.images, [this](const std::string& path) { return is_look_alike(path); });
    domain.checks = {};
}

std::optional<Error> Hypervisor::admit(Operation operation, const Domain& domain, Moment now,
                                       const Job* migration) {
    const std::uint64_t migration_epoch = migration == nullptr ? 0 : migration->order.epoch;
    for (const std::string& path : domain.images) {
        if (!reaches(path) || storage_fails(storage_of(path), now))
            return Error{"cannot access " + path};
    }
    if (pve_)
        return pve_->guest(domain.seen.uuid).may_launch()
                   ? std::nullopt
                   : std::optional(Error{"it has no permit"});
    return hook_({.operation = operation,
                  .uuid = domain.seen.uuid,
                  .marked = domain.seen.marked,
                  .migration_epoch = migration_epoch,
                  .nonce = migration_epoch},
                 now);
}

void Hypervisor::run(Domain& domain, Moment now) const {
    if (domain.opens_disks_until) return;
    // A container gets the errors of its storage, and runs on.
    const bool is_stuck = !is_container(domain.seen.uuid) &&
                          (disks_fail(domain.images, now) || domain.is_blocklisted ||
                           all_lie_on(cut_, domain.images));
    domain.seen.run_state = is_stuck ? RunState::io_error : RunState::running;
    domain.has_migrated = domain.has_sent_memory = domain.is_paused_by_guard = false;
    domain.guest.resumes_at = end_of_time;
    domain.seen.interrupted = false;
    if (domain.seen.handover && domain.seen.handover->has_never_run) domain.seen.handover.reset();
    domain.seen.storage = is_stuck ? "vda" : "";
}

// ---- Disks --------------------------------------------------------------------------------------

/// libvirt runs one job on a domain at a time.
std::string Hypervisor::why_busy(const VmUuid& uuid) const {
    if (!executes(uuid)) return "domain is not running";
    if (!domains_.at(uuid).mirror.empty()) return "domain has an active block job";
    return is_migrating(uuid) ? "domain is being migrated" : "";
}

std::string Hypervisor::snapshot(const VmUuid& uuid, const std::string& name) {
    if (std::string error = why_busy(uuid); !error.empty()) return error;
    Domain& domain = domains_.at(uuid);
    const std::string path = image_path(storage_of(domain.images.front()), name);
    if (storage_of(path) == local_storage) local_images_.push_back(path);
    if (!reaches(path)) return "cannot access " + path;
    switch_image(domain, path, pve());
    return "";
}

std::string Hypervisor::copy_disk(const VmUuid& uuid, const std::string& path, Moment now) {
    if (std::string error = why_busy(uuid); !error.empty()) return error;
    if (storage_of(path) == local_storage) local_images_.push_back(path);
    if (!reaches(path)) return "cannot access " + path;
    Domain& domain = domains_.at(uuid);
    domain.mirror = path;
    domain.seen.live = domain_text(uuid, domain.seen.name, domain.images, path);
    domain.pivots_at = now + block_job_time;
    return "";
}

void Hypervisor::set_uplink(bool is_up, Moment now) {
    if (is_up == uplink_outage_.has(now))
        uplink_outage_ = is_up ? Period{uplink_outage_.begin, now} : Period{now, end_of_time};
}

// ---- State --------------------------------------------------------------------------------------

void Hypervisor::power_off() {
    if (pve_) pve_->power_off();
    for (auto& [uuid, domain] : domains_) {
        end(domain);
        domain.awaits_autostart = domain.is_unguarded;
    }
    is_holding_ = true;
    jobs_.clear();
    examinations_.clear();
    late_writers_.clear();
    hangs_until_ = {};
}

void Hypervisor::lose_quorum(Moment now, Duration length) {
    no_quorum_known_ = now + corosync_drop_time;
    no_quorum_until_ = now + length;
}

bool Hypervisor::knows_of_lost_quorum(Moment now) const {
    return !corosync_.is_quorate || (is_corosync_cut(now) && now >= no_quorum_known_);
}

vmguard::Listing Hypervisor::list(Instant asked, Moment now) const {
    vmguard::Listing listing{.asked = asked,
                             .memory = {memory_mib_.value_or(ample_mib), memory_free_mib()},
                             .vcpus = vcpus};
    for (const auto& [uuid, startup] : startups_) listing.startups.push_back({uuid, startup});
    if (pve_) {
        pve_->list(listing, now);
        return listing;
    }
    for (const auto& [uuid, domain] : domains_)
        listing.vms.emplace_back(domain.seen).is_silent = is_qemu_silent(uuid, now);
    for (vmguard::ListedVm& vm : listing.vms) {
        // libvirt's lister counts a domain that starts up as running, with a halted guest.
        vm.is_halted = domains_.at(vm.uuid).opens_disks_until.has_value();
        if (vm.is_halted) vm.run_state = RunState::running;
        vm.has_job = domains_.at(vm.uuid).guest.backup.has(now);
    }
    if (knows_of_lost_quorum(now)) listing.start_blocker = no_quorum;
    return listing;
}

std::uint32_t Hypervisor::memory_free_mib() const {
    if (!memory_mib_) return ample_mib;
    std::uint32_t used = 0;
    for (const auto& [uuid, domain] : domains_)
        used += is_active(domain.seen.run_state) ? vm_mib : 0;
    return *memory_mib_ - std::min(used, *memory_mib_);
}

std::string Hypervisor::lack(const VmUuid& uuid) const {
    const auto known = domains_.find(uuid);
    if (known != domains_.end() && is_active(known->second.seen.run_state)) return "";
    if (!has_bridge) return "Cannot get interface MTU on 'br0': No such device";
    if (!has_emulator) return "QEMU exited with code 1";
    // A container's memory is only a limit.
    if (is_container(uuid)) return "";
    return memory_free_mib() < vm_mib ? "cannot set up guest memory: Cannot allocate memory" : "";
}

bool Hypervisor::executes(const VmUuid& uuid) const {
    const auto found = domains_.find(uuid);
    return found != domains_.end() && found->second.seen.run_state == RunState::running;
}

std::vector<VmUuid> Hypervisor::guests() const {
    std::vector<VmUuid> found;
    for (const auto& [uuid, domain] : domains_) {
        if (domain.is_unguarded) continue;
        if (domain.seen.run_state == RunState::running ||
            domain.seen.run_state == RunState::io_error)
            found.push_back(uuid);
    }
    return found;
}

}  // namespace inquest::sim
