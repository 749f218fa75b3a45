// Tracks all disks of this node: which belong to guarded VMs, which other domains write them, and
// which of the disks that other nodes ask about are here too.
#include "vmguard/rules/disk_terms.hpp"
#include "vmguard/rules/overflow.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <optional>

namespace inquest::vmguard {
namespace {

constexpr Duration claims_last = std::chrono::seconds(1);

/// QEMU completes a migration only after it has flushed its disks and given them up.
bool has_flushed(const LocalVm& vm) {
    return vm.actual && vm.actual->run_state == ListedVm::RunState::migrated && vm.record &&
           is_leaving(vm.record->what);
}

}  // namespace

void Reconciler::identified(const domain::Source& source, const domain::Identity& identity,
                            const Clocks& now) {
    identities_.take(source, identity, now.now);
    claimed_at_ = {};
    next_ = now.now;
}

void Reconciler::saved(const VmUuid& uuid, const std::optional<Error>& error, const Clocks& now) {
    entry(uuid).tracker.saved(error);
    next_ = now.now;
}

void Reconciler::peeked(const VmUuid& uuid, const std::string& live, const Clocks& now) {
    if (entry(uuid).tracker.peeked(*driver_, live)) next_ = now.now;
}

void Reconciler::updated_note(const VmUuid& uuid, NoteResult result, const Clocks& now) {
    entry(uuid).tracker.updated_note(result);
    next_ = now.now;
}

void Reconciler::checked_writes(const VmUuid& uuid,
                                const std::optional<domain::PendingWrite>& pending,
                                const Clocks& now) {
    entry(uuid).vm.writes.checked(pending, now.now);
    next_ = now.now;
}

void Reconciler::check_writes(Entry& entry, Instant now, Tasks& tasks) {
    LocalVm& vm = entry.vm;
    if (!vm.may_have_writes_in_flight()) return;
    if (has_flushed(vm) && vm.writes.begin_check(now)) {
        vm.writes.checked(std::nullopt, now);
        return tasks.flushed.push_back(vm.uuid);
    }
    const std::string defined = vm.actual ? vm.actual->defined : "";
    // A transient domain leaves no definition behind, so a new guard waits for the ledger's.
    if (defined.empty() && (!desired_ || (vm.desired && !vm.has_definition()))) return;
    if (vm.writes.next_check() > now) next_ = std::min(next_, vm.writes.next_check());
    if (!vm.writes.begin_check(now)) return;
    const std::vector<domain::Disk>& followed = entry.tracker.disks();
    const std::string& definition = defined.empty() ? vm.text.definition : defined;
    std::vector<domain::Disk>& disks = tasks.write_checks[vm.uuid];
    disks = followed.empty() ? driver_->disks_of(definition) : followed;
    const std::vector<domain::Disk>& extra = entry.tracker.extra_disks();
    std::ranges::copy(extra.empty() ? driver_->extra_disks_of(definition) : extra,
                      std::back_inserter(disks));
}

/// An examination's verdict on the disks, and its evidence, hold only for what it was given.
void Reconciler::follow_terms(LocalVm& vm, const wire::DesiredVm& desired, Instant now) {
    domain::DiskTerms terms = disk_terms(desired, *desired_);
    if (terms == vm.terms && vm.desired && vm.desired->digest == desired.digest) return;
    vm.terms = std::move(terms);
    vm.evidence.reset();
    if (vm.terms.are_binding) examinations_.outdate(vm.uuid, now);
}

void Reconciler::follow_disks(Instant now, Tasks& tasks) {
    disk_report_ = {};
    if (!desired_) return;
    for (auto& [uuid, entry] : entries_) {
        if (entry.vm.desired && entry.vm.actual &&
            listing_.hook.status == HookState::Status::failed)
            disk_report_.remarks.push_back(
                {uuid, wire::VmRemark::What::no_hook, listing_.hook.why});
        if (entry.vm.desired && entry.vm.actual && !entry.vm.actual->registered_on.empty())
            disk_report_.remarks.push_back(
                {uuid, wire::VmRemark::What::misplaced, entry.vm.actual->registered_on});
        remark_on_guest(entry, now);
        if (entry.vm.desired)
            entry.tracker.step(entry.vm,
                               {*driver_, now, *desired_, identities_, tasks, disk_report_});
        else if (entry.forgotten)
            entry.tracker.forget(uuid, tasks);
    }
    if (now >= after(claimed_at_, claims_last) || !tasks.definitions.empty()) {
        claim_disks(now, tasks);
        find_second_writers(now);
    }
    for (const wire::VmRemark& remark : second_writers_)
        entry(remark.vm).vm.blockers.second_writer = remark.about;
    disk_report_.remarks.insert(disk_report_.remarks.begin(), second_writers_.begin(),
                                second_writers_.end());
    bound_remarks(disk_report_.remarks);
    for (const wire::DiskQuestion& question : desired_->disk_report.questions) {
        const domain::Identity* here =
            identities_.of(domain::parse_source(question.source), now, new_identity_lasts);
        if (here != nullptr && here->is_known() && here->matches(question.disk))
            disk_report_.reached.push_back(question.key());
    }
    tasks.sources = identities_.due(now);
    tasks.source_generation = identities_.generation();
}

void Reconciler::claim_disks(Instant now, Tasks& tasks) {
    const domain::Identify identify = identities_.at(now);
    // A local file that has the name of another node's disk is not that disk.
    const domain::Identify unless_local = [&](const domain::Source& source) {
        const domain::Identity identity = identify(source);
        return identity.kind == domain::Identity::Kind::local_file ? domain::Identity{} : identity;
    };
    domain::Claims claims;
    for (const auto& [uuid, entry] : entries_) {
        const auto& desired = entry.vm.desired;
        if (!desired) continue;
        const domain::Claimant claimant{claims, uuid_text(uuid), desired->name};
        const bool is_here = is_ours(*desired) || desired->drift != VmDrift::What::none;
        claimant.claim_agreed(desired->disks, entry.tracker.agreed_disks());
        claimant.claim_found(entry.tracker.disks(), is_here ? identify : unless_local);
    }
    claimed_at_ = now;
    if (claims != claims_) tasks.claims = claims_ = std::move(claims);
}

/// `virsh attach-disk` asks no hook.
void Reconciler::find_second_writers(Instant now) {
    second_writers_.clear();
    for (const ListedVm& other : listing_.vms) {
        if (other.live.empty()) continue;
        const auto found = domain::collision(*claims_, uuid_text(other.uuid),
                                             driver_->disks_of(other.live), identities_.at(now));
        if (found)
            second_writers_.push_back(
                {*parse_uuid(found->claim.uuid), wire::VmRemark::What::second_writer,
                 fmt::format("the domain {} writes to its disk ({})", other.name, found->source)});
    }
}

std::optional<Enrollment> Reconciler::enrollment(Candidate candidate, Instant asked) const {
    if (candidate.error) return Enrollment{.candidate = std::move(candidate)};
    if (listing_.asked < asked) return std::nullopt;
    Enrollment enrollment;
    enrollment.terms.node = desired_ ? desired_->node : "";
    for (const auto& [uuid, entry] : entries_) {
        const LocalVm& vm = entry.vm;
        if (vm.desired)
            domain::Claimant{enrollment.extra_claims, uuid_text(uuid), vm.desired->name}
                .claim_agreed({}, entry.tracker.extra_disks());
        if (!vm.desired || !vm.actual || vm.actual->name != candidate.name) continue;
        if (!vm.has_definition()) return std::nullopt;
        const std::string defined = candidate.definition;
        candidate.definition =
            definition_to_enroll(*driver_, entry.tracker.definition(), vm.text.definition, defined);
        if (candidate.live.empty())
            enrollment.ignored_disks = moved_disks(*driver_, candidate.definition, defined);
        const Size size = driver_->size_of(candidate.definition);
        candidate.memory_mib = size.memory_mib;
        candidate.vcpus = size.vcpus;
        enrollment.agreed = vm.desired->disks;
        enrollment.agreed_definition = vm.text.definition;
        enrollment.terms = disk_terms(vm);
    }
    if (!candidate.live.empty())
        candidate.definition = driver_->with_protection(
            driver_->with_disks(candidate.definition, candidate.live), candidate.live);
    enrollment.candidate = std::move(candidate);
    enrollment.claims = claims_.value_or(domain::Claims());
    return enrollment;
}

}  // namespace inquest::vmguard
