#include "tests/sim/world/guard.hpp"

#include "tests/sim/world/pve_node.hpp"
#include "tests/sim/world/quorums.hpp"
#include "vmguard/libvirt/xml/format.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// From a daemon's start to the guard's first report.
constexpr Duration connect_delay = 300ms;
/// From a guard's death to the start of the next one.
constexpr Duration guard_restart_delay = 5s;
/// The guard lists the domains, and reports, at least this often.
constexpr Duration interval = 1s;
/// From one turn of its event loop to the next.
constexpr Duration turn_time = 100us;

}  // namespace

Guard::Guard()
    : hypervisor_([this](const vmguard::HookRequest& question, Moment now) -> std::optional<Error> {
          if (reconciler_) return reconciler_->answer(question, clocks(now));
          if (question.marked) return Error{"inquest-guardd does not run"};
          return std::nullopt;
      }) {}

Clocks Guard::clocks(Moment now) const {
    return {clock_.since_boot(now), clock_.realtime(now), clock_.raw(now)};
}

void Guard::install_proxmox(const std::string& name, std::shared_ptr<PveFiles> files, Moment now) {
    auto node =
        std::make_unique<PveNode>(PveHost{hypervisor_, clock_, name, std::move(files), now, now});
    if (runs()) node->guard_starts(now);
    hypervisor_.install(std::move(node), now);
}

void Guard::power_off() {
    hypervisor_.power_off();
    reconciler_.reset();
    census_ = {};
    health_probes_ = {};
    image_questions_ = {};
    notes_.clear();
    writers_.clear();
    idle_ = true;
    shuts_down_ = false;
    acts_at_ = end_of_time;
    daemon_ends();
}

void Guard::crash(Moment now) {
    if (acts_at_ == end_of_time) return;
    hypervisor_.lose_client();
    reconciler_.reset();
    census_ = {};
    health_probes_ = {};
    image_questions_ = {};
    reports_.clear();
    reported_.reset();
    acts_at_ = shuts_down_ ? end_of_time : now + guard_restart_delay;
}

void Guard::shut_down(Moment now, const vmguard::MachineStop& stop) {
    shuts_down_ = true;
    if (PveNode* node = hypervisor_.pve()) node->begin_shutdown();
    if (reconciler_) reconciler_->shut_down(clocks(now), stop);
    acts_at_ = reconciler_ ? std::min(acts_at_, now + turn_time) : end_of_time;
}

void Guard::daemon_starts(Moment now) {
    connects_at_ = now + connect_delay;
    if (!shuts_down_) acts_at_ = std::min(acts_at_, connects_at_);
}

void Guard::daemon_ends() {
    if (reconciler_) reconciler_->lose_daemon();
    connects_at_ = end_of_time;
    reports_.clear();
    reported_.reset();
}

void Guard::hear(const wire::DesiredState& duty, Moment now) {
    has_heard_ = true;
    if (vmguard::admits_vms(duty)) idle_ = false;
    if (PveNode* node = hypervisor_.pve()) node->hear(duty);
    reconciler_.value().receive(duty, clocks(now));
    acts_at_ = std::min(acts_at_, now + turn_time);
}

void Guard::hear(const wire::LeaseUpdate& lease, Moment now) {
    reconciler_.value().receive(lease, clocks(now));
    acts_at_ = std::min(acts_at_, now + turn_time);
}

void Guard::hear(const wire::DefinitionPiece& piece, Moment now) {
    reconciler_.value().receive(piece, clocks(now));
    acts_at_ = std::min(acts_at_, now + turn_time);
}

void Guard::look_soon(Moment now) {
    looks_at_ = now + turn_time;
    if (reconciler_) acts_at_ = std::min(acts_at_, looks_at_);
}

Moment Guard::due() const {
    return std::min({acts_at_, hypervisor_.due(), health_probes_.due(), image_questions_.due()});
}

void Guard::turn(Moment now, const Hypervisor::Peers& peers) {
    for (const vmguard::ActionResult& outcome : hypervisor_.work(now, peers)) {
        reconciler_.value().done(outcome, clocks(now));
        look_soon(now);
        acts_at_ = now;
    }
    for (const auto& [number, preflight] : hypervisor_.take_examined()) {
        reconciler_.value().examined(number, preflight, clocks(now));
        acts_at_ = now;
    }
    for (const auto& [uuid, result] : health_probes_.work(hypervisor_, now)) {
        reconciler_.value().checked_health(uuid, result, clocks(now));
        acts_at_ = now;
    }
    if (reconciler_ && image_questions_.work(hypervisor_, *reconciler_, now, clocks(now)))
        acts_at_ = now;
    if (now < acts_at_) return;
    if (!reconciler_) {
        reconciler_.emplace(vmguard::libvirt_xml(), notes_, vmguard::shutdown_grace_default,
                            definitions_, std::vector(writers_.begin(), writers_.end()));
        if (PveNode* node = hypervisor_.pve()) node->guard_starts(now);
        looks_at_ = now;
        open_reads_.clear();
        open_notes_.clear();
        has_heard_ = false;
    }
    act(now);
    const bool ends = reconciler_->is_shutdown_done(clocks(now));
    if (ends) reconciler_->lose_daemon();
    idle_ = (idle_ && !reconciler_->is_busy()) || reconciler_->is_idle();
    if (ends) return crash(now);
    report(now);
    const Moment speaks = now < connects_at_ ? connects_at_ : reports_at_;
    const Moment next = std::min({clock_.when(reconciler_->next_step()), looks_at_, speaks});
    acts_at_ = std::max(next, now + turn_time);
}

void Guard::act(Moment now) {
    const Clocks here = clocks(now);
    if (!shuts_down_) hypervisor_.autostart(now);
    if (now >= connects_at_ && !reported_) reconciler_->repeat_preflight();
    const auto list_vms = [&] {
        if (PveNode* node = hypervisor_.pve()) node->note_dead_locks(now);
        if (hypervisor_.hangs(now)) return;
        reconciler_->receive_listing(hypervisor_.list(here.now, now), here);
        for (const VmUuid& uuid : hypervisor_.guests()) writers_.insert(uuid);
    };
    if (now >= looks_at_) {
        looks_at_ = now + interval;
        list_vms();
    }
    probe_storages({}, now);
    vmguard::Tasks tasks = reconciler_->step(here);
    probe_storages(tasks, now);
    for (vmguard::ActionRequest& order : tasks.requests) hypervisor_.take(std::move(order), now);
    for (const domain::Source& source : tasks.sources)
        reconciler_->identified(source, hypervisor_.identify(path_of(source)), here);
    if (tasks.examination) hypervisor_.examine(std::move(*tasks.examination), now);
    image_questions_.begin(tasks, now);
    if (hypervisor_.ceph().exists) image_questions_.examine(*reconciler_, now);
    store(tasks, here);
    update_notes(tasks, now);
    check_writes(tasks, here);
    check_guests(tasks, now);
    if (tasks.needs_listing) list_vms();
    if (now < connects_at_) return;
    if (tasks.preflight) {
        std::ranges::copy(image_questions_.faults(), std::back_inserter(tasks.preflight->faults));
        reports_.emplace_back(std::move(*tasks.preflight));
    }
    reports_.insert(reports_.end(), tasks.piece_requests.begin(), tasks.piece_requests.end());
    reports_.insert(reports_.end(), tasks.proposals.begin(), tasks.proposals.end());
}

/// As vmguard/disk_reads.cpp. A read that the storage has held ends with the next step.
void Guard::probe_storages(const vmguard::Tasks& tasks, Moment now) {
    for (const auto& [uuid, definition] : tasks.disk_searches) {
        std::vector<domain::ProbedDisk> disks;
        for (const std::string& path : images_of(definition))
            disks.push_back({.storage = storage_of(path),
                             .name = path,
                             .is_rbd = is_on_ceph(path),
                             .is_on_san = hypervisor_.has_multipath && !is_on_ceph(path),
                             .target = path});
        reconciler_->located(uuid, std::move(disks));
    }
    for (const VmUuid& uuid : tasks.write_counts)
        reconciler_->counted_writes(uuid, hypervisor_.count_writes(uuid, now));
    for (const VmUuid& uuid : tasks.queue_checks)
        reconciler_->checked_queues(uuid, hypervisor_.busy_queues(uuid, now));
    for (const domain::DiskProbe& probe : tasks.disk_reads)
        open_reads_.emplace_back(probe, hypervisor_.storage().begin_read(probe.disk.storage));
    std::erase_if(open_reads_, [&](const auto& read) {
        const auto& [probe, earliest_end] = read;
        if (now < earliest_end) return false;
        const auto result = hypervisor_.read(probe.disk.name, now);
        if (result) reconciler_->read_disk(probe, *result, clocks(now));
        return result.has_value();
    });
}

/// An update that the storage has held ends with the next step.
void Guard::update_notes(vmguard::Tasks& tasks, Moment now) {
    for (const auto& [uuid, name] : tasks.peeks) {
        const Hypervisor::Domain* domain = hypervisor_.active_domain(uuid);
        if (domain != nullptr && hypervisor_.pve() == nullptr)
            reconciler_->peeked(uuid, domain->seen.live, clocks(now));
    }
    std::ranges::move(tasks.notes, std::back_inserter(open_notes_));
    std::erase_if(open_notes_, [&](const vmguard::NoteUpdate& update) {
        const auto result = hypervisor_.pve() == nullptr ? hypervisor_.update_note(update, now)
                                                         : vmguard::NoteResult::absent;
        if (result) reconciler_->updated_note(update.owner.uuid, *result, clocks(now));
        return result.has_value();
    });
}

void Guard::check_guests(const vmguard::Tasks& tasks, Moment now) {
    for (const auto& probe : tasks.health_checks) health_probes_.begin(probe, now);
    for (const auto& [uuid, name] : tasks.screenshots) {
        if (hypervisor_.take_screenshot(uuid, now))
            reconciler_->took_screenshot(uuid, name + ".ppm", clocks(now));
    }
}

/// As vmguard/write_watch.cpp.
void Guard::check_writes(const vmguard::Tasks& tasks, const Clocks& here) {
    for (const VmUuid& uuid : tasks.flushed) writers_.erase(uuid);
    for (const auto& [uuid, disks] : tasks.write_checks) {
        const bool is_pending = hypervisor_.has_late_writes(uuid);
        if (!is_pending) writers_.erase(uuid);
        reconciler_->checked_writes(
            uuid, is_pending ? std::optional(Error{"its storage holds writes"}) : std::nullopt,
            here);
    }
}

void Guard::store(vmguard::Tasks& tasks, const Clocks& here) {
    for (auto& [uuid, definition] : tasks.definitions) {
        if (definition)
            definitions_[uuid] = std::move(*definition);
        else
            definitions_.erase(uuid);
    }
    if (!tasks.records) return;
    notes_ = *tasks.records;
    reconciler_->records_written(std::nullopt, here);
}

void Guard::report(Moment now) {
    if (now < connects_at_) return;
    wire::GuardStatus presence = reconciler_->status(clocks(now));
    const Instant here = clocks(now).now;
    if (census_.is_due(presence, here)) {
        census_.begin(here);
        census_.take(quorums_of(hypervisor_.ceph(), hypervisor_.corosync()), here);
    }
    census_.complete(presence, here);
    if (reported_ == presence && now < reports_at_) return;
    reports_.emplace_back(presence);
    reported_ = std::move(presence);
    reports_at_ = now + interval;
}

}  // namespace inquest::sim
