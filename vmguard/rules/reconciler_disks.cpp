// The reconciler's look at all disks of this node: which belong to guarded VMs, which other domains
// write them, and which of the disks that other nodes ask about are here too.
#include "vmguard/rules/overflow.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vmguard {
namespace {

constexpr Duration claims_last = std::chrono::seconds(1);

/// QEMU completes a migration only after it has flushed its disks and given them up.
bool has_flushed(const LocalVm& guest) {
    return guest.domain && guest.domain->is == ListedVm::Is::migrated && guest.note &&
           guest.note->what == Noted::leaving;
}

}  // namespace

void Reconciler::identified(const domain::Source& source, const domain::Identity& identity,
                            const Clocks& now) {
    identities_.take(source, identity, now.now);
    claimed_at_ = {};
    next_ = now.now;
}

void Reconciler::saved(const VmUuid& uuid, const std::string& trouble, const Clocks& now) {
    care(uuid).follower.saved(trouble);
    next_ = now.now;
}

void Reconciler::checked_writes(const VmUuid& uuid, const std::string& pending, const Clocks& now) {
    care(uuid).guest.writes.checked(pending, now.now);
    next_ = now.now;
}

void Reconciler::check_writes(Care& care, Instant now, Tasks& tasks) {
    LocalVm& guest = care.guest;
    if (!guest.is_draining()) return;
    if (has_flushed(guest) && guest.writes.begin_check(now)) {
        guest.writes.checked("", now);
        return tasks.flushed.push_back(guest.uuid);
    }
    const std::string defined = guest.domain ? guest.domain->defined : "";
    // A transient domain leaves no definition behind, so a new guard waits for the ledger's.
    if (defined.empty() && (!duty_ || (guest.duty && !guest.has_text()))) return;
    if (guest.writes.next_check() > now) next_ = std::min(next_, guest.writes.next_check());
    if (!guest.writes.begin_check(now)) return;
    const std::vector<domain::Disk>& followed = care.follower.disks();
    tasks.write_checks[guest.uuid] =
        followed.empty() ? format_->disks_of(defined.empty() ? guest.text.definition : defined)
                         : followed;
}

void Reconciler::follow_disks(Instant now, Tasks& tasks) {
    news_ = {};
    if (!duty_) return;
    for (auto& [uuid, care] : cares_) {
        if (care.guest.duty && care.guest.domain && listing_.hook.is == HookState::Is::failed)
            news_.remarks.push_back({uuid, wire::VmRemark::What::no_hook, listing_.hook.why});
        if (care.guest.duty && care.guest.domain && !care.guest.domain->filed_at.empty())
            news_.remarks.push_back(
                {uuid, wire::VmRemark::What::misplaced, care.guest.domain->filed_at});
        if (care.guest.duty)
            care.follower.step(care.guest, {*format_, now, *duty_, identities_, tasks, news_});
        else if (care.forgotten)
            care.follower.forget(uuid, tasks);
    }
    if (now >= after(claimed_at_, claims_last) || !tasks.definitions.empty()) {
        claim_disks(now, tasks);
        find_second_writers(now);
    }
    for (const wire::VmRemark& remark : second_writers_)
        care(remark.vm).guest.holds.second_writer = remark.about;
    news_.remarks.insert(news_.remarks.begin(), second_writers_.begin(), second_writers_.end());
    bound_remarks(news_.remarks);
    for (const wire::DiskQuestion& question : duty_->peer_report.questions) {
        const domain::Identity* here =
            identities_.of(domain::parse_source(question.source), now, new_identity_lasts);
        if (here != nullptr && here->is_known() && digest_of(here->disk) == question.disk)
            news_.reached.push_back(question.key());
    }
    tasks.sources = identities_.due(now);
}

void Reconciler::claim_disks(Instant now, Tasks& tasks) {
    const domain::Identify identify = identities_.at(now);
    // A local file that has the name of another node's disk is not that disk.
    const domain::Identify unless_local = [&](const domain::Source& source) {
        const domain::Identity identity = identify(source);
        return identity.kind == domain::Identity::Kind::local_file ? domain::Identity{} : identity;
    };
    domain::Claims claims;
    for (const auto& [uuid, care] : cares_) {
        const auto& duty = care.guest.duty;
        if (!duty) continue;
        const domain::Claimant vm{claims, uuid_text(uuid), duty->name};
        const bool is_here = is_ours(*duty) || duty->drift != VmDrift::What::none;
        vm.claim_agreed(duty->disks, care.follower.agreed_disks());
        vm.claim_found(care.follower.disks(), is_here ? identify : unless_local);
    }
    claimed_at_ = now;
    if (claims != claims_) tasks.claims = claims_ = std::move(claims);
}

/// `virsh attach-disk` asks no hook.
void Reconciler::find_second_writers(Instant now) {
    second_writers_.clear();
    for (const ListedVm& other : listing_.domains) {
        if (other.live.empty()) continue;
        const auto found = domain::collision(*claims_, uuid_text(other.uuid),
                                             format_->disks_of(other.live), identities_.at(now));
        if (found)
            second_writers_.push_back(
                {*parse_uuid(found->claim.uuid), wire::VmRemark::What::second_writer,
                 fmt::format("the domain {} writes to its disk ({})", other.name, found->source)});
    }
}

std::optional<Offer> Reconciler::offer(Candidate candidate, Instant asked) const {
    if (!candidate.trouble.empty()) return Offer{.candidate = std::move(candidate)};
    if (listing_.asked < asked) return std::nullopt;
    Offer offer;
    for (const auto& [uuid, care] : cares_) {
        const LocalVm& guest = care.guest;
        if (!guest.duty || !guest.domain || guest.domain->name != candidate.name) continue;
        if (!guest.has_text()) return std::nullopt;
        candidate.definition = offered(*format_, care.follower.definition(), guest.text.definition,
                                       candidate.definition);
        const Size size = format_->size_of(candidate.definition);
        candidate.memory_mib = size.memory_mib;
        candidate.vcpus = size.vcpus;
        offer.agreed = guest.duty->disks;
    }
    if (!candidate.live.empty())
        candidate.definition = format_->with_protection(
            format_->with_disks(candidate.definition, candidate.live), candidate.live);
    offer.candidate = std::move(candidate);
    offer.claims = claims_.value_or(domain::Claims());
    offer.allows_media = duty_ && duty_->follows;
    return offer;
}

}  // namespace inquest::vmguard
