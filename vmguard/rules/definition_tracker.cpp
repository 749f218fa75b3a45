#include "vmguard/rules/definition_tracker.hpp"

#include "vmguard/domain/back_end.hpp"
#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/rules/driver_traits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace inquest::vmguard {
namespace {

using Drift = VmDrift::What;
using Remark = wire::VmRemark::What;

constexpr Duration repeated_after = std::chrono::milliseconds(900);
/// The limit for one step: proposals share a socket with the guard's other reports.
constexpr std::size_t proposals_max = 8;
/// A mark or a note takes a few milliseconds.
constexpr Duration recording_patience = std::chrono::seconds(1);
/// Listings come each second. inquestd marks a VM as unwatched only after a longer gap.
constexpr Duration listing_watches_for = std::chrono::milliseconds(1500);
constexpr const char* being_agreed = "the cluster is agreeing on its new definition";

/// A start changes libvirt's definition itself.
bool can_be_tracked(const LocalVm& vm) {
    return vm.has_definition() && vm.is_state_fresh() && !vm.is_desired_stale() &&
           !vm.pending.has(VmAction::start);
}

/// Nothing if the VM has no notes: all nodes of Proxmox VE read one definition.
std::optional<NoteOwner> note_owner(const LocalVm& vm, const wire::DesiredState& desired) {
    if (desired.level < 5 || !domain::back_end_of(vm.text.definition).defines_on_each_node)
        return std::nullopt;
    return NoteOwner{vm.uuid, vm.desired->disks_chosen_at, desired.node, vm.desired->epoch};
}

/// The disks and the images below them, without media.
std::set<domain::Source> sources_of(const std::vector<domain::Disk>& disks) {
    std::set<domain::Source> sources;
    for (const domain::Disk& disk : disks) {
        if (disk.is_drive()) continue;
        sources.insert(disk.source);
        sources.insert(disk.backing.begin(), disk.backing.end());
    }
    return sources;
}

/// A storage cut has freed the VM only from the storages of its agreed disks.
bool may_be_written_elsewhere(const std::vector<AgreedDisk>& disks, const wire::DesiredVm& vm,
                              const wire::DesiredState& desired) {
    const auto may_run = [&](const std::string& node) {
        return std::ranges::count(desired.condemned_nodes, node) >
               std::ranges::count(desired.off, node);
    };
    const auto is_on_new_storage = [&](const AgreedDisk& disk) {
        return std::ranges::count(vm.disks, disk.storage, &AgreedDisk::storage) == 0;
    };
    return std::ranges::any_of(desired.condemned_nodes, may_run) &&
           std::ranges::any_of(disks, is_on_new_storage);
}

}  // namespace

void DefinitionTracker::step(LocalVm& vm, const Step& step) {
    vm.blockers = {};
    if (vm.desired && !is_ours(*vm.desired) && vm.desired->goal != wire::VmGoal::unowned)
        ran_ = Instant();
    if (!can_be_tracked(vm)) {
        if (!vm.has_definition()) vm.blockers.release = being_agreed;
    } else {
        look_at(vm, step);
        if (is_ours(*vm.desired)) {
            save_firmware(vm, step);
            peek_if_unlisted(vm, step);
            keep_note(vm, step);
            propose(vm, step);
        }
        const bool is_patient =
            step.now < after(ran_, agreement_patience) && !step.desired.condemned;
        if (is_saving_ && is_patient && !vm.is_active())
            vm.blockers.release = "its firmware state is being saved";
    }
    remark(vm, step);
    if (stored_ != definition_) step.tasks.definitions[vm.uuid] = stored_ = definition_;
}

void DefinitionTracker::forget(const VmUuid& uuid, Tasks& tasks) {
    if (!stored_.seen) return;
    tasks.definitions[uuid] = std::nullopt;
    *this = {};
}

void DefinitionTracker::written(const LocalVm& vm, const std::string& defined) {
    track_start(definition_, *vm.desired, defined);
    look_.desired.reset();
}

void DefinitionTracker::saved(const std::optional<Error>& error) {
    is_saving_ = false;
    save_error_ = error;
}

bool DefinitionTracker::peeked(const DriverTraits& format, const std::string& live) {
    if (live.empty() || has_unlisted_change_) return false;
    has_unlisted_change_ =
        !moved_disks(format, look_.actual.live, live).empty() || !block_jobs(format, live).empty();
    return has_unlisted_change_;
}

/// libvirt may serve another client while it does not answer the guard, or fail after a snapshot.
void DefinitionTracker::peek_if_unlisted(const LocalVm& vm, const Step& step) {
    if (step.now < after(vm.listed_at, listing_watches_for)) {
        has_unlisted_change_ = false;
    } else if (!look_.actual.live.empty() && step.now >= after(peeked_at_, repeated_after)) {
        step.tasks.peeks[vm.uuid] = look_.actual.name;
        peeked_at_ = step.now;
    }
}

/// True if `current` may not name the disks that hold the VM's newest data.
bool DefinitionTracker::may_change_unseen() const {
    return !look_.jobs.empty() || definition_.disks_unknown || has_unlisted_change_;
}

const std::string& DefinitionTracker::current(const LocalVm& vm) const {
    return definition_.unagreed ? definition_.current : vm.text.definition;
}

ActionRequest DefinitionTracker::start(const DriverTraits& format, const LocalVm& vm,
                                       const wire::DesiredState& desired) const {
    // An edit of a disk that was made before a migration is no longer known as one.
    const bool names_other_disks =
        definition_.rests_on == vm.desired->digest &&
        !format.differing_disks(look_.actual.defined, current(vm)).empty();
    std::vector<std::string> peers;
    for (const wire::MigrationPeer& peer : desired.peers) peers.push_back(peer.node);
    return {.action = VmAction::start,
            .uuid = vm.uuid,
            .definition = current(vm),
            .replaces = look_.actual.defined,
            .backs_up_replaced = definition_.rests_on == 0 || names_other_disks,
            .disks = look_.moved.empty() ? vm.desired->disks : std::vector<AgreedDisk>(),
            .has_seen_last_run = ran_ != Instant(),
            .note_owner = note_owner(vm, desired),
            .ready_peers = std::move(peers),
            .off_nodes = desired.off,
            .condemned_nodes = desired.condemned_nodes};
}

void DefinitionTracker::look_at(const LocalVm& vm, const Step& step) {
    const ListedVm none;
    const ListedVm& actual = vm.actual ? *vm.actual : none;
    if (look_.desired == vm.desired && look_.actual == actual) return;
    const std::string before = definition_.current;
    track(step.format, definition_, {*vm.desired, vm.text.definition, actual});
    const bool runs = is_ours(*vm.desired) && !actual.live.empty();
    Look look{.desired = vm.desired,
              .actual = actual,
              .disks = step.format.disks_of(runs ? actual.live : current(vm)),
              .agreed_disks = step.format.disks_of(vm.text.definition),
              .extra_disks = step.format.extra_disks_of(runs ? actual.live : current(vm)),
              .agreed_extra_disks = step.format.extra_disks_of(vm.text.definition),
              .moved = moved_disks(step.format, vm.text.definition, current(vm)),
              .jobs = block_jobs(step.format, actual.live),
              .only_live = runs ? step.format.only_live(actual.live, current(vm)) : "",
              .has_firmware_state = step.format.has_firmware_state(current(vm))};
    std::ranges::copy(actual.extra_disks, std::back_inserter(look.extra_disks));
    // What was attached to the running VM alone counts until its writes have ended.
    // Proxmox VE shows only the file, which may have been edited since the start.
    const bool shows_only_file = runs && actual.pid != 0 && actual.pid == look_.actual.pid &&
                                 !domain::back_end_of(vm.text.definition).defines_on_each_node;
    if (shows_only_file || (!runs && vm.writes.may_land())) {
        for (const domain::Disk& disk : look_.extra_disks) {
            if (std::ranges::count(look.extra_disks, disk) == 0) look.extra_disks.push_back(disk);
        }
    }
    const bool is_same_owner =
        look_.desired && look_.desired->ownership_index == vm.desired->ownership_index;
    if (!is_same_owner) last_offered_.clear();
    if (!is_same_owner || before != definition_.current || look.jobs != look_.jobs)
        changed_ = step.now;
    look_ = std::move(look);
    extra_storage_.follow(extra_disks_seen(vm));
}

/// Asks the other nodes about each disk that is not agreed yet. An image of a storage service has
/// the same name everywhere.
bool DefinitionTracker::is_reached(const Step& step) const {
    const std::set<domain::Source> agreed = sources_of(look_.agreed_disks);
    const std::vector<std::uint64_t>& reached = step.desired.disk_report.reached;
    const auto ask = [&](const std::string& name, const domain::Identity& identity) {
        step.disk_report.questions.push_back({name, digest_of(identity.disk)});
        return std::count(reached.begin(), reached.end(), step.disk_report.questions.back().key()) >
               0;
    };
    // A node of an older release knows only the first name of a file system with several mounts.
    // The disk's own name is asked later, since few questions fit a report.
    const auto is_found = [&](const std::string& name, const domain::Identity& identity) {
        if (identity.storage_names.empty()) return ask(name, identity);
        const std::string& first = identity.storage_names.front();
        if (ask(name, identity.named_after(first))) return true;
        return first != identity.storage && step.now >= after(changed_, reach_patience / 2) &&
               ask(name, identity);
    };
    bool all = true;
    for (const domain::Source& source : sources_of(step.format.disks_of(definition_.current))) {
        if (agreed.contains(source)) continue;
        const domain::Identity* identity = step.identities.of(source, step.now, new_identity_lasts);
        const std::string name = domain::text_of(source);
        if (identity == nullptr || !identity->is_known() ||
            name.size() > wire::disk_source_bytes_max) {
            all = false;
        } else if (source.kind != domain::Source::Kind::network) {
            all = is_found(name, *identity) && all;
        }
    }
    return all;
}

/// A node that has not started the VM yet may find other disks under the agreed names.
std::vector<AgreedDisk> DefinitionTracker::disks_to_agree(const LocalVm& vm,
                                                          const Step& step) const {
    auto found = domain::agreed_disks(look_.disks, step.identities.at(step.now), vm.desired->disks);
    if (!look_.moved.empty() || (vm.is_active() && !found.empty())) return found;
    return vm.desired->disks;
}

ExtraStorage::Seen DefinitionTracker::extra_disks_seen(const LocalVm& vm) const {
    return {look_.actual, look_.extra_disks, look_.agreed_extra_disks, vm.desired->disks,
            !domain::back_end_of(vm.text.definition).defines_on_each_node};
}

std::vector<AgreedDisk> DefinitionTracker::with_extra_disks(std::vector<AgreedDisk> drives,
                                                            const LocalVm& vm, const Step& step) {
    const std::vector<AgreedDisk> extra = extra_storage_.entries(
        extra_disks_seen(vm), step.identities, step.now, after(changed_, reach_patience));
    std::erase_if(drives, domain::is_extra);
    return domain::with_extra(std::move(drives), extra, written_disks_max);
}

wire::DefinitionProposal DefinitionTracker::proposal(const LocalVm& vm, const Step& step) {
    const wire::DesiredVm& desired = *vm.desired;
    wire::DefinitionProposal next{
        .uuid = vm.uuid, .epoch = desired.epoch, .digest = desired.digest};
    // An agreed definition ends the mark, so none is proposed while a block job may pivot.
    if (may_change_unseen()) {
        next.drift = Drift::changing;
        next.about = !look_.jobs.empty()    ? look_.jobs
                     : has_unlisted_change_ ? "libvirt has changed them, and does not answer"
                                            : "it ended while its disks were changing";
        return next;
    }
    if (!look_.moved.empty()) {
        const bool reached = is_reached(step);
        const bool is_late = step.now >= after(changed_, reach_patience);
        const bool is_alone = desired.drift == Drift::unreachable || (is_late && !reached);
        next.drift = is_alone ? Drift::unreachable : Drift::changing;
        next.about = look_.moved;
        if (!reached || !step.identities.knows(look_.disks, step.now) || !note_.is_settled())
            return next;
        // A person may have defined the disks of a note. Once agreed, they would pass the check of
        // the start, so that start comes first.
        const bool awaits_start =
            note_owner(vm, step.desired) && run_ownership_ != desired.ownership_index;
        if (awaits_start &&
            may_be_written_elsewhere(disks_to_agree(vm, step), desired, step.desired))
            return next;
    }
    next.disks = with_extra_disks(disks_to_agree(vm, step), vm, step);
    // Beyond the limit the VM stays marked.
    if (next.disks.size() > written_disks_max) {
        next.disks.clear();
        return next;
    }
    next.evidence = vm.evidence.value_or(desired.evidence);
    const bool differs =
        definition_.unagreed || next.disks != desired.disks || next.evidence != desired.evidence;
    if (!differs || current(vm).size() > definition_bytes_max) return next;
    next.definition = current(vm);
    const Size size = step.format.size_of(next.definition);
    next.memory_mib = size.memory_mib;
    next.vcpus = size.vcpus;
    if (std::string name = step.format.name_of(next.definition); name != desired.name)
        next.name = std::move(name);
    return next;
}

void DefinitionTracker::propose(LocalVm& vm, const Step& step) {
    const wire::DefinitionProposal next = proposal(vm, step);
    const Drift agreed = vm.desired->drift;
    const bool is_pending = next.drift != agreed || !next.definition.empty();
    const bool is_due =
        next != proposed_ || (is_pending && step.now >= after(proposed_at_, repeated_after));
    // An old listing may predate a change that no guard has seen.
    const bool keeps_mark =
        next.drift == Drift::none &&
        (agreed == Drift::unwatched ? step.now >= after(vm.listed_at, listing_watches_for)
                                    : agreed != Drift::none && !note_.is_settled());
    if (is_due && !keeps_mark && step.tasks.proposals.size() < proposals_max) {
        if (!look_.moved.empty() && !next.definition.empty()) last_offered_ = next.definition;
        step.tasks.proposals.push_back(next);
        proposed_ = next;
        proposed_at_ = step.now;
    }
    const bool lacks_mark = next.drift != Drift::none && agreed == Drift::none;
    const bool is_patient =
        step.now < after(changed_, agreement_patience) && !step.desired.condemned;
    if (lacks_mark || (is_patient && (is_pending || next.drift == Drift::changing)))
        vm.blockers.release = being_agreed;
    if (lacks_mark) vm.blockers.start = being_agreed;
    vm.blockers.disks_unknown = definition_.disks_unknown;
}

void DefinitionTracker::keep_note(LocalVm& vm, const Step& step) {
    const std::optional<NoteOwner> owner = note_owner(vm, step.desired);
    if (!owner) return;
    if (!look_.actual.live.empty()) run_ownership_ = vm.desired->ownership_index;
    if (last_offered_ == vm.text.definition) last_offered_.clear();
    NoteUpdate update{.owner = *owner,
                      .definitions = {vm.text.definition},
                      .has_run = run_ownership_ == vm.desired->ownership_index};
    if (may_change_unseen())
        update.text = note_text(*owner, {}, current(vm));
    else if (!look_.moved.empty() || !last_offered_.empty())
        update.text = note_text(*owner, disks_to_agree(vm, step), current(vm));
    if (!last_offered_.empty() && last_offered_ != current(vm))
        update.definitions.push_back(last_offered_);
    if (!update.text.empty()) update.definitions.push_back(current(vm));
    if (const NoteUpdate* due = note_.want(std::move(update), step.now))
        step.tasks.notes.push_back(*due);
    // No other node starts the VM while the cluster is disarmed.
    const bool is_untold = step.desired.lease.is_enforced && !look_.moved.empty() &&
                           vm.desired->drift == Drift::none && !note_.is_written();
    untold_since_ = is_untold ? untold_since_.value_or(step.now) : std::optional<Instant>();
    vm.blockers.has_unknown_writes =
        untold_since_ && step.now >= after(*untold_since_, recording_patience);
}

/// Saves each second while the VM runs, and once more after its end. A live migration carries the
/// state itself.
void DefinitionTracker::save_firmware(const LocalVm& vm, const Step& step) {
    const bool runs = look_.actual.run_state == ListedVm::RunState::running;
    if (runs) ran_ = step.now;
    const bool has_ended = look_.actual.run_state == ListedVm::RunState::off &&
                           ran_ >= save_begun_ && ran_ != Instant() &&
                           step.now < after(ran_, agreement_patience);
    const bool is_due = has_ended || (runs && step.now >= after(save_begun_, repeated_after));
    if (!look_.has_firmware_state || is_saving_ || !is_due) return;
    step.tasks.saves[vm.uuid] = current(vm);
    save_begun_ = step.now;
    is_saving_ = true;
}

void DefinitionTracker::remark(const LocalVm& vm, const Step& step) const {
    const auto add = [&](Remark what, std::string about) {
        step.disk_report.remarks.push_back({vm.uuid, what, std::move(about)});
    };
    const wire::DesiredVm& desired = *vm.desired;
    if (!look_.desired) return;
    // Where all nodes share one file, an edit moves with that file, and no start loses it.
    const bool has_own_copy = domain::back_end_of(vm.text.definition).defines_on_each_node;
    if (definition_.stray_edit && has_own_copy) add(Remark::stray_edit, "");
    if (desired.goal == wire::VmGoal::unowned && definition_.unagreed &&
        desired.drift == Drift::none && (has_own_copy || !look_.actual.defined.empty()))
        add(Remark::edited, "");
    if (look_.actual.snapshots > 0) add(Remark::snapshots, std::to_string(look_.actual.snapshots));
    if (!is_ours(desired)) return;
    const bool is_overdue = step.now >= after(changed_, agreement_patience);
    if (definition_.unagreed && is_overdue && look_.jobs.empty() &&
        desired.drift != Drift::unreachable)
        add(Remark::not_agreed, look_.moved);
    if (!look_.only_live.empty()) add(Remark::live_only, look_.only_live);
    if (save_error_) add(Remark::firmware, save_error_->message);
    const std::vector<std::string> cached = step.format.cached_disks(look_.disks);
    if (!cached.empty()) add(Remark::cached, fmt::format("{}", fmt::join(cached, ", ")));
}

}  // namespace inquest::vmguard
