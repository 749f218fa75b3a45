#include "vmguard/rules/examinations.hpp"

#include "heartbeat/wire/local/fault_effect.hpp"
#include "vmguard/rules/disk_terms.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

namespace inquest::vmguard {
namespace {

using namespace std::chrono_literals;
using Fault = wire::VmFault::What;
using wire::FaultEffect;

constexpr Duration examined_each = 10s;
/// While a VM is down, and this node lacks something for it.
constexpr Duration examined_often = 2s;
constexpr Duration tried_again = 1s;
constexpr Duration rest_after_return = 10s;
constexpr Duration storage_settles_within = 1min;
constexpr Duration deadline = 10s;
constexpr Duration deadline_for_each_vm = 50ms;
/// inquestd's `doctor` takes the result for unknown when it has missed it three times.
constexpr Duration reported_each = 10s;

/// The pauses after the examinations of a group that have not ended, before the next one.
constexpr std::array<Duration, 3> pauses_after_hangs{10s, 1min, 10min};

bool fails_a_start(const wire::VmFault& fault) {
    return effect_of(fault.what) != FaultEffect::none;
}

Duration doubled(Duration first, Duration last, unsigned times) {
    constexpr unsigned doublings_max = 8;
    return std::min(last, first * (1U << std::min(times, doublings_max)));
}

bool moves(const wire::DesiredVm& desired) {
    return desired.goal == wire::VmGoal::arrive || desired.goal == wire::VmGoal::leave;
}

std::set<std::uint64_t> storages_of(const LocalVm& vm) {
    std::set<std::uint64_t> storages;
    for (const AgreedDisk& disk : vm.desired->disks) storages.insert(disk.storage);
    return storages;
}

bool can_be_examined(const LocalVm* vm) { return vm->has_definition() && vm->was_listed(); }

}  // namespace

Examined examined_form(const LocalVm& vm) {
    const bool is_secured = vm.actual && vm.actual->marked;
    return {.uuid = vm.uuid,
            .definition = vm.text.definition,
            .is_defined = vm.actual.has_value(),
            .autostart = is_secured && vm.actual->autostart,
            .disks = vm.desired->disks,
            .live = vm.actual && is_ours(*vm.desired) ? vm.actual->live : "",
            .terms = disk_terms(vm)};
}

// ---- When ---------------------------------------------------------------------------------------

bool Examinations::is_due(const LocalVm& vm, Instant now) {
    if (!can_be_examined(&vm)) return false;
    const Record& record = records_[vm.uuid];
    const wire::DesiredVm& desired = *vm.desired;
    const bool is_outdated = record.number == 0 || record.began < record.outdated ||
                             (moves(desired) && record.began < vm.desired_since);
    const bool is_down = desired.goal == wire::VmGoal::unowned && !desired.is_stopped;
    const bool is_awaited = is_down && std::ranges::any_of(record.faults, fails_a_start);
    return is_outdated || now >= after(record.ended, is_awaited ? examined_often : examined_each);
}

/// Repetitions leave some of the examinations_max to the groups that answer.
bool Examinations::awaits_group(const VmUuid& uuid, Instant now) {
    const Record& record = records_[uuid];
    const Running* newest = nullptr;
    std::size_t open = 0;
    for (const auto& [number, running] : running_) {
        if (running.is_of_all || number < record.number || !running.vms.contains(uuid)) continue;
        newest = &running;
        ++open;
    }
    if (newest == nullptr) return false;
    if (newest->began < record.storage_returned)
        return now < newest->deadline || running_.size() >= examinations_max - 2;
    return open > pauses_after_hangs.size() || running_.size() >= examinations_max / 2 ||
           now < after(newest->deadline, pauses_after_hangs.at(open - 1));
}

/// The VMs on the same storages as the first one that is due and in no examination of a group.
std::vector<const LocalVm*> Examinations::next_group(const std::vector<const LocalVm*>& vms,
                                                     Instant now) {
    const auto is_free = [&](const LocalVm* vm) {
        return can_be_examined(vm) && !awaits_group(vm->uuid, now);
    };
    const auto first = std::ranges::find_if(
        vms, [&](const LocalVm* vm) { return is_free(vm) && is_due(*vm, now); });
    std::vector<const LocalVm*> group;
    if (first == vms.end()) return group;
    const std::set<std::uint64_t> storages = storages_of(**first);
    std::ranges::copy_if(vms, std::back_inserter(group), [&](const LocalVm* vm) {
        return is_free(vm) && storages_of(*vm) == storages;
    });
    return group;
}

void Examinations::begin(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks) {
    constexpr std::ptrdiff_t groups_at_once = 2;
    if (now < not_before_ || running_.size() >= examinations_max) return;
    const auto on_time =
        std::ranges::count_if(running_, [&](const auto& one) { return now < one.second.deadline; });
    const bool is_any_overdue = std::cmp_less(on_time, running_.size());
    std::vector<const LocalVm*> chosen;
    if (is_any_overdue && on_time < groups_at_once)
        chosen = next_group(vms, now);
    else if (running_.empty() &&
             std::ranges::any_of(vms, [&](const LocalVm* vm) { return is_due(*vm, now); }))
        std::ranges::copy_if(vms, std::back_inserter(chosen), can_be_examined);
    if (chosen.empty()) return;
    const Duration time =
        deadline + deadline_for_each_vm * static_cast<Duration::rep>(chosen.size());
    Running& running = running_[++last_number_] = {now, after(now, time), {}, !is_any_overdue};
    tasks.examination = {.number = last_number_};
    for (const LocalVm* vm : chosen) {
        running.vms.insert(vm->uuid);
        tasks.examination->vms.push_back(examined_form(*vm));
    }
}

void Examinations::step(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks) {
    begin(vms, now, tasks);
    if (now < checks_at_) return;
    checks_at_ = after(now, tried_again);
    std::erase_if(records_, [&](const auto& one) {
        return !std::ranges::binary_search(vms, one.first, {}, &LocalVm::uuid);
    });
    wire::Preflight now_found = preflight(vms, now);
    if (!has_result_ && now_found.faults.empty()) return;
    if (reported_ == now_found && now < after(reported_at_, reported_each)) return;
    tasks.preflight = reported_ = std::move(now_found);
    reported_at_ = now;
}

// ---- What was found -----------------------------------------------------------------------------

void Examinations::take(std::uint64_t number, const PreflightResult& found, Instant now) {
    const auto node = running_.extract(number);
    checks_at_ = {};
    if (!found) not_before_ = after(now, tried_again);
    if (!found || !node) return;
    const Running& ended = node.mapped();
    has_result_ = true;
    corosync_address_ = found->corosync_address;
    if (ended.is_of_all) storages_.clear();
    storages_.insert(found->storages.begin(), found->storages.end());
    std::map<VmUuid, std::vector<wire::VmFault>> faults;
    for (const wire::VmFault& fault : found->faults) faults[fault.vm].push_back(fault);
    std::map<VmUuid, std::vector<wire::LockWait>> lock_waits;
    for (const wire::LockWait& lock : found->lock_waits) lock_waits[lock.vm].push_back(lock);
    std::map<VmUuid, std::vector<wire::GuestLink>> links;
    for (const wire::GuestLink& link : found->links) links[link.vm].push_back(link);
    std::map<VmUuid, std::vector<wire::Unwatched>> unwatched;
    for (const wire::Unwatched& parts : found->unwatched) unwatched[parts.vm] = {parts};
    for (const VmUuid& uuid : ended.vms) {
        Record& record = records_[uuid];
        if (record.number > number) continue;
        const bool had_fault = predicts_failure(uuid);
        const auto pages = std::ranges::find(found->huge_pages, uuid, &wire::HugePageUse::vm);
        record.faults = std::move(faults[uuid]);
        record.lock_waits = std::move(lock_waits[uuid]);
        record.links = std::move(links[uuid]);
        record.unwatched = std::move(unwatched[uuid]);
        record.page_kib = pages == found->huge_pages.end() ? 0 : pages->page_kib;
        record.number = number;
        record.began = ended.began;
        record.ended = now;
        if (had_fault && !predicts_failure(uuid)) record.rests_until = {};
    }
}

void Examinations::rest(const VmUuid& uuid, const std::string& why, Instant now) {
    // No examination sees the return of a thing that it has not missed, so those tries come sooner.
    Record& record = records_[uuid];
    const Duration pause = predicts_failure(uuid) ? doubled(30s, 5min, record.foreseen_failures++)
                                                  : doubled(10s, 60s, record.unforeseen_failures++);
    record.failed_start = why;
    record.rests_until = after(now, pause);
    record.outdated = now;
    checks_at_ = {};
}

void Examinations::note_return(const VmUuid& uuid, Instant now) {
    Record& record = records_[uuid];
    record.storage_returned = now;
    record.rests_until = std::min(record.rests_until, after(now, rest_after_return));
    record.unforeseen_failures = 0;
}

bool Examinations::has_storage_just_returned(const VmUuid& uuid, Instant now) const {
    const auto found = records_.find(uuid);
    return found != records_.end() && found->second.storage_returned != Instant() &&
           now < after(found->second.storage_returned, storage_settles_within);
}

void Examinations::forget_rests(const VmUuid& uuid) {
    const auto found = records_.find(uuid);
    if (found == records_.end()) return;
    found->second.rests_until = {};
    found->second.foreseen_failures = found->second.unforeseen_failures = 0;
}

bool Examinations::is_current(const VmUuid& uuid, std::uint64_t number) const {
    const auto found = records_.find(uuid);
    return found != records_.end() && found->second.number == number &&
           found->second.began >= found->second.outdated;
}

bool Examinations::predicts_failure(const VmUuid& uuid) const {
    const auto found = records_.find(uuid);
    return found != records_.end() && std::ranges::any_of(found->second.faults, fails_a_start);
}

std::string Examinations::doubt_on_disks(const VmUuid& uuid) const {
    const auto found = records_.find(uuid);
    if (found == records_.end() || found->second.ended == Instant())
        return "its disks have not been examined yet";
    for (const wire::VmFault& fault : found->second.faults) {
        if (fault.what == Fault::other_disk || fault.what == Fault::no_answer)
            return "its disks here may not be the agreed ones: " + fault.about;
    }
    return "";
}

std::string_view Examinations::restart_reason(const VmUuid& uuid) const {
    const auto found = records_.find(uuid);
    if (found == records_.end()) return {};
    const auto fault =
        std::ranges::find(found->second.faults, Fault::needs_restart, &wire::VmFault::what);
    return fault == found->second.faults.end() ? std::string_view() : fault->about;
}

Duration Examinations::lock_wait(const VmUuid& uuid) const {
    const auto found = records_.find(uuid);
    if (found == records_.end() || found->second.lock_waits.empty()) return wire::LockWait::none;
    return std::ranges::max(found->second.lock_waits, {}, &wire::LockWait::wait).wait;
}

bool Examinations::hangs_on(const VmUuid& uuid, const Record& record, Instant now) const {
    return std::ranges::any_of(running_, [&](const auto& one) {
        return now >= one.second.deadline && one.first > record.number &&
               one.second.vms.contains(uuid);
    });
}

wire::Preflight Examinations::preflight(const std::vector<const LocalVm*>& vms, Instant now) {
    wire::Preflight all{.storages = {storages_.begin(), storages_.end()}};
    for (const LocalVm* vm : vms) {
        const Record& record = records_[vm->uuid];
        const auto add = [&](Fault what, std::string about, const char* remedy = "") {
            all.faults.push_back({what, std::move(about), vm->uuid, remedy});
        };
        all.faults.insert(all.faults.end(), record.faults.begin(), record.faults.end());
        if (hangs_on(vm->uuid, record, now))
            add(Fault::no_answer, "the examination of its disks hangs",
                "check this node's storage");
        if (now < record.rests_until) add(Fault::backing_off, record.failed_start);
        if (is_ours(*vm->desired) && vm->actual &&
            vm->actual->run_state == ListedVm::RunState::io_error)
            add(Fault::needs_restart, "a storage error has paused it");
        if (record.page_kib != 0) all.huge_pages.push_back({vm->uuid, record.page_kib});
        std::ranges::copy(record.lock_waits, std::back_inserter(all.lock_waits));
        std::ranges::copy(record.links, std::back_inserter(all.links));
        std::ranges::copy(record.unwatched, std::back_inserter(all.unwatched));
        if (vm->desired->goal == wire::VmGoal::arrive && record.number != 0 &&
            record.began >= vm->desired_since)
            all.arrivals.push_back(vm->uuid);
    }
    all.corosync_address = corosync_address_;
    // The line to inquestd cuts a long list short, and placement must not miss what blocks.
    std::vector<wire::VmFault> advice;
    std::ranges::remove_copy_if(all.faults, std::back_inserter(advice), fails_a_start);
    std::erase_if(all.faults, std::not_fn(fails_a_start));
    all.faults.insert(all.faults.end(), advice.begin(), advice.end());
    return all;
}

}  // namespace inquest::vmguard
