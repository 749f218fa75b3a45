#include "vmguard/rules/definition.hpp"

#include "vmguard/domain/back_end.hpp"
#include "vmguard/rules/driver_traits.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vmguard {
namespace {

using domain::Disk;
using wire::VmGoal;

bool is_drifted(const wire::DesiredVm& desired) { return desired.drift != VmDrift::What::none; }

/// The rules of definition.hpp, applied to one sighting.
class Tracker {
 public:
    Tracker(const DriverTraits& format, Definition& definition, const Observation& observation)
        : driver_(format),
          it_(definition),
          desired_(observation.desired),
          agreed_(observation.agreed),
          actual_(observation.actual),
          ours_(is_ours(desired_)),
          runs_(is_active(actual_.run_state)) {}

    void look() {
        if (!goes_on_here()) {
            may_have_run_elsewhere_ = has_missed_an_owner();
            give_up();
        }
        const bool takes_over = ours_ && it_.ownership_index != desired_.ownership_index;
        // The record that knew why the VM drifted is lost.
        if (takes_over && is_drifted(desired_) && !knows_its_drift()) it_.disks_unknown = true;
        if (takes_over && runs_) adopt_running();
        if (takes_over && (runs_ || it_.rests_on == desired_.digest))
            it_.ownership_index = desired_.ownership_index;
        if (ours_ && it_.ownership_index == desired_.ownership_index)
            it_.rests_on = desired_.digest;
        // Known edits have migrated along. A disk that is new at this look may be a snapshot.
        if (actual_.run_state == ListedVm::RunState::migrated && ours_) it_.pending.clear();
        read_definition();
        if (may_have_run_elsewhere_ && it_.stray_edit &&
            domain::back_end_of(agreed_).defines_on_each_node)
            leave_behind();
        if (ours_ && runs_) follow_running();
        // A change that does not count as an edit may be the pivot of a block job.
        if (takes_over && !runs_ && is_drifted(desired_) && it_.stray_edit)
            it_.disks_unknown = true;
        if (!runs_ && counts_edits()) apply_pending(it_.pending);
        conclude();
    }

 private:
    const std::string& current() const { return it_.current.empty() ? agreed_ : it_.current; }
    void become(const std::string& text) {
        if (text != current()) it_.current = driver_.as_guarded(text);
    }
    bool counts_edits() const {
        // The ledger may still name this node's last boot as the owner.
        const bool was_ours =
            it_.ownership_index != 0 && it_.ownership_index == desired_.ownership_index;
        if ((was_ours || is_drifted(desired_)) && it_.rests_on == desired_.digest) return true;
        return (ours_ || desired_.goal == VmGoal::unowned) && it_.rests_on == desired_.digest;
    }

    /// The node may have died before it saw the mark that it had proposed for a new disk.
    /// An unwatched VM has either not started here, or libvirt's definition has followed its disks,
    /// if that named them.
    bool knows_its_drift() const {
        if (desired_.drift == VmDrift::What::unwatched)
            return it_.seen && (it_.rests_on != desired_.digest ||
                                (!actual_.defined.empty() &&
                                 driver_.differing_disks(*it_.seen, current()).empty()));
        return it_.drifted || (it_.unagreed && !moved_disks(driver_, agreed_, current()).empty());
    }

    /// No: another node has had the VM, or a person has decided for the agreed definition.
    bool goes_on_here() const {
        if (is_drifted(desired_)) return true;
        const bool is_agreed_alike = it_.rests_on == desired_.digest;
        if (it_.drifted && !runs_ && (is_agreed_alike || it_.disks_unknown)) return false;
        if (ours_ && it_.ownership_index == desired_.ownership_index) return true;
        return counts_edits() && !has_missed_an_owner();
    }

    bool has_missed_an_owner() const { return desired_.epoch > it_.epoch + (ours_ ? 1 : 0); }

    void give_up() {
        const bool is_lost = it_.unagreed && !driver_.is_same_definition(it_.current, agreed_);
        if (is_lost) it_.pending.merge(driver_.differing_disks(agreed_, it_.current));
        if (is_lost || !it_.pending.empty()) set_aside();
        it_.current.clear();
        it_.disks_unknown = it_.drifted = false;
    }

    void set_aside() {
        it_.stray_edit = true;
        it_.rests_on = it_.ownership_index = 0;
    }

    /// libvirt's definition is only an old one from now on: nothing of it is offered for adoption.
    void leave_behind() {
        it_.stray_edit = false;
        it_.pending.clear();
        it_.rests_on = it_.ownership_index = 0;
    }

    /// The guard has not started it: it ran before it was guarded, or it has migrated in. libvirt
    /// rewrites a definition that migrates, which is no edit.
    void adopt_running() {
        if (actual_.defined.empty()) return;
        if (!it_.seen && !actual_.handover) become(driver_.with_disks(actual_.defined, current()));
        it_.seen = actual_.defined;
        it_.stray_edit = false;
        it_.pending.clear();
        const std::vector<Disk> known = driver_.disks_of(current());
        for (const Disk& disk : driver_.disks_of(actual_.defined)) {
            if (domain::disk_at(known, disk.target) == nullptr) it_.pending.insert(disk.target);
        }
    }

    void read_definition() {
        const std::string& defined = actual_.defined;
        if (!it_.seen) it_.seen = defined;
        // A definition that was removed has no edit to keep.
        if (defined.empty() && std::exchange(it_.stray_edit, false)) {
            it_.seen = "";
            it_.pending.clear();
        }
        if (defined.empty()) return;
        const std::string before = std::exchange(*it_.seen, defined);
        const bool has_migrated_in = runs_ && !ours_ && actual_.handover;
        if (!has_migrated_in && !driver_.is_same_definition(before, defined)) take_edit(before);
        if (it_.stray_edit) drop_what_is_agreed();
        if (it_.rests_on == desired_.digest || !driver_.is_same_definition(defined, agreed_))
            return;
        it_.rests_on = desired_.digest;
        it_.stray_edit = false;
        it_.pending.clear();
    }

    /// A disk that is as agreed is no edit, and must not become one at the VM's next snapshot.
    void drop_what_is_agreed() {
        const std::string& defined = actual_.defined;
        const Targets apart = driver_.differing_disks(defined, agreed_);
        std::erase_if(it_.pending, [&](const std::string& one) { return !apart.contains(one); });
        const std::string offered = definition_to_enroll(driver_, it_, agreed_, defined);
        if (driver_.is_same_definition(offered, agreed_)) leave_behind();
    }

    void take_edit(const std::string& before) {
        const std::string& defined = actual_.defined;
        Targets edited = driver_.differing_disks(before, defined);
        // A snapshot made just before this node failed lies on an image that has changed since.
        const bool is_outdated = may_have_run_elsewhere_ && !edited.empty();
        it_.pending.merge(edited);
        if (!counts_edits() || is_outdated) return set_aside();
        // A snapshot changes the disks alone. The rest then stays as agreed, without the additions
        // of this node's libvirt, which an older one may not read.
        if (!driver_.is_same_definition(driver_.with_disks(before, defined), defined))
            become(driver_.with_disks(defined, current()));
    }

    void apply_pending(Targets targets) {
        become(driver_.with_disks(current(), it_.seen.value_or(""), targets));
        std::erase_if(it_.pending, [&](const std::string& one) { return targets.contains(one); });
    }

    void follow_running() {
        const std::string& live = actual_.live;
        if (live.empty()) return;
        const Targets apart = driver_.differing_disks(actual_.defined, live);
        Targets in_effect = it_.pending;
        std::erase_if(in_effect, [&](const std::string& one) { return apart.contains(one); });
        apply_pending(std::move(in_effect));
        const Targets moved = driver_.differing_disks(current(), live);
        become(driver_.with_disks(current(), live, moved));
        become(driver_.with_protection(current(), live));
        const std::vector<Disk> defined = driver_.disks_of(actual_.defined);
        it_.disks_unknown = false;
        for (const Disk& disk : driver_.disks_of(live)) {
            const Disk* edited = domain::disk_at(defined, disk.target);
            // An old file that was defined again names the image below a snapshot.
            const bool is_older =
                edited != nullptr &&
                std::count(disk.backing.begin(), disk.backing.end(), edited->source) > 0;
            if (is_older || moved.contains(disk.target)) it_.pending.erase(disk.target);
            // libvirt notes a pivot only in a definition that has the same disk.
            if (disk.mirror != domain::Source{} && apart.contains(disk.target))
                it_.disks_unknown = true;
        }
    }

    void conclude() {
        it_.epoch = desired_.epoch;
        it_.unagreed = !driver_.is_same_definition(current(), agreed_);
        if (!ours_) return;
        it_.drifted = is_drifted(desired_) &&
                      (it_.disks_unknown || !block_jobs(driver_, actual_.live).empty() ||
                       !moved_disks(driver_, agreed_, current()).empty());
    }

    const DriverTraits& driver_;
    Definition& it_;
    const wire::DesiredVm& desired_;
    const std::string& agreed_;
    const ListedVm& actual_;
    bool ours_;
    bool runs_;
    bool may_have_run_elsewhere_ = false;  ///< since the last look
};

}  // namespace

void track(const DriverTraits& format, Definition& definition, const Observation& observation) {
    Tracker(format, definition, observation).look();
}

void track_start(Definition& definition, const wire::DesiredVm& desired,
                 const std::string& defined) {
    definition.seen = defined;
    definition.pending.clear();
    definition.stray_edit = false;
    definition.rests_on = desired.digest;
    definition.ownership_index = desired.ownership_index;
}

std::string definition_to_enroll(const DriverTraits& format, const Definition& definition,
                                 const std::string& agreed, const std::string& defined) {
    if (definition.stray_edit)
        return format.with_disks(format.with_disks(defined, agreed), defined, definition.pending);
    if (definition.rests_on == 0) return format.with_disks(defined, agreed);
    return definition.unagreed ? definition.current : agreed;
}

std::string moved_disks(const DriverTraits& format, std::string_view agreed,
                        std::string_view current) {
    const std::vector<Disk> before = format.disks_of(agreed), after = format.disks_of(current);
    std::vector<std::string> moved;
    for (const Disk& disk : after) {
        const Disk* known = domain::disk_at(before, disk.target);
        if (!disk.is_drive() && (known == nullptr || known->source != disk.source))
            moved.push_back(disk.target + " is " + domain::text_of(disk.source));
    }
    for (const Disk& disk : before) {
        if (!disk.is_drive() && domain::disk_at(after, disk.target) == nullptr)
            moved.push_back(disk.target + " is detached");
    }
    return fmt::format("{}", fmt::join(moved, ", "));
}

std::string block_jobs(const DriverTraits& format, std::string_view live) {
    std::vector<std::string> jobs;
    for (const Disk& disk : format.disks_of(live)) {
        if (disk.mirror != domain::Source{})
            jobs.push_back(disk.target + " to " + domain::text_of(disk.mirror));
    }
    return jobs.empty() ? "" : fmt::format("a block job copies {}", fmt::join(jobs, ", "));
}

}  // namespace inquest::vmguard
