#include "vmguard/rules/follower.hpp"

#include "vmguard/rules/format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vmguard {
namespace {

using Drift = VmDrift::What;
using Remark = wire::VmRemark::What;

constexpr Duration repeated_after = std::chrono::milliseconds(900);
/// In one step: they share a socket with the guard's other reports.
constexpr std::size_t proposals_max = 8;
constexpr const char* being_agreed = "the cluster is agreeing on its new definition";

/// A start changes libvirt's definition itself.
bool can_be_tracked(const LocalVm& guest) {
    return guest.has_text() && guest.is_known() && !guest.is_duty_old() &&
           !guest.pending.has(VmAction::start);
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

}  // namespace

void Follower::step(LocalVm& guest, const Step& step) {
    guest.holds = {};
    if (!step.duty.follows) changed_ = step.now;
    if (!can_be_tracked(guest)) {
        if (step.duty.follows && !guest.has_text()) guest.holds.release = being_agreed;
    } else {
        look_at(guest, step);
        if (is_ours(*guest.duty)) {
            save_firmware(guest, step);
            if (step.duty.follows) propose(guest, step);
        }
        const bool is_patient = step.now < after(ran_, agreement_patience) && !step.duty.condemned;
        if (is_saving_ && is_patient && !guest.is_active())
            guest.holds.release = "its firmware state is being saved";
    }
    remark(guest, step);
    if (stored_ != definition_) step.tasks.definitions[guest.uuid] = stored_ = definition_;
}

void Follower::forget(const VmUuid& uuid, Tasks& tasks) {
    if (!stored_.seen) return;
    tasks.definitions[uuid] = std::nullopt;
    *this = {};
}

void Follower::written(const LocalVm& guest, const std::string& defined) {
    note_written(definition_, *guest.duty, defined);
    look_.duty.reset();
}

void Follower::saved(const std::string& trouble) {
    is_saving_ = false;
    save_trouble_ = trouble;
}

const std::string& Follower::current(const LocalVm& guest) const {
    return definition_.unagreed ? definition_.current : guest.text.definition;
}

Order Follower::start(const Format& format, const LocalVm& guest) const {
    // An edit of a disk that was made before a migration is no longer known as one.
    const bool names_other_disks =
        definition_.rests_on == guest.duty->domain &&
        !format.differing_disks(look_.domain.defined, current(guest)).empty();
    return {.action = VmAction::start,
            .uuid = guest.uuid,
            .definition = current(guest),
            .replaces = look_.domain.defined,
            .keeps_replaced = definition_.rests_on == 0 || names_other_disks,
            .disks = look_.moved.empty() ? guest.duty->disks : std::vector<AgreedDisk>()};
}

void Follower::look_at(const LocalVm& guest, const Step& step) {
    const ListedVm none;
    const ListedVm& domain = guest.domain ? *guest.domain : none;
    if (look_.duty == guest.duty && look_.domain == domain) return;
    const std::string before = definition_.current;
    track(step.format, definition_, {*guest.duty, guest.text.definition, domain});
    const bool runs = is_ours(*guest.duty) && !domain.live.empty();
    Look look{.duty = guest.duty,
              .domain = domain,
              .disks = step.format.disks_of(runs ? domain.live : current(guest)),
              .agreed_disks = step.format.disks_of(guest.text.definition),
              .moved = moved_disks(step.format, guest.text.definition, current(guest)),
              .jobs = block_jobs(step.format, domain.live),
              .only_live = runs ? step.format.only_live(domain.live, current(guest)) : "",
              .has_firmware_state = step.format.has_firmware_state(current(guest))};
    const bool is_same_owner = look_.duty && look_.duty->since == guest.duty->since;
    if (!is_same_owner || before != definition_.current || look.jobs != look_.jobs)
        changed_ = step.now;
    look_ = std::move(look);
}

/// Asks the other nodes about each disk that is not agreed yet. An image of a storage service has
/// the same name everywhere.
bool Follower::is_reached(const Step& step) const {
    const std::set<domain::Source> agreed = sources_of(look_.agreed_disks);
    const std::vector<std::uint64_t>& reached = step.duty.peer_report.reached;
    bool all = true;
    for (const domain::Source& source : sources_of(step.format.disks_of(definition_.current))) {
        if (agreed.contains(source)) continue;
        const domain::Identity* identity = step.identities.of(source, step.now, new_identity_lasts);
        const std::string name = domain::text_of(source);
        if (identity == nullptr || !identity->is_known() ||
            name.size() > wire::disk_source_bytes_max) {
            all = false;
        } else if (source.kind != domain::Source::Kind::network) {
            step.news.questions.push_back({name, digest_of(identity->disk)});
            all = all &&
                  std::count(reached.begin(), reached.end(), step.news.questions.back().key()) > 0;
        }
    }
    return all;
}

/// A node that has not started the VM yet may find other disks under the agreed names.
std::vector<AgreedDisk> Follower::disks_to_agree(const LocalVm& guest, const Step& step) const {
    auto found = domain::agreed_disks(look_.disks, step.identities.at(step.now));
    if (!look_.moved.empty() || (guest.is_active() && !found.empty())) return found;
    return guest.duty->disks;
}

wire::DefinitionProposal Follower::proposal(const LocalVm& guest, const Step& step) const {
    const wire::DesiredVm& duty = *guest.duty;
    wire::DefinitionProposal next{.uuid = guest.uuid, .epoch = duty.epoch, .domain = duty.domain};
    // An agreed definition ends the mark, so none is proposed while a block job may pivot.
    if (!look_.jobs.empty() || definition_.unsure) {
        next.drift = Drift::changing;
        next.about = look_.jobs.empty() ? "it ended while its disks were changing" : look_.jobs;
        return next;
    }
    if (!look_.moved.empty()) {
        const bool reached = is_reached(step);
        const bool is_late = step.now >= after(changed_, reach_patience);
        const bool is_alone = duty.drift == Drift::unreachable || (is_late && !reached);
        next.drift = is_alone ? Drift::unreachable : Drift::changing;
        next.about = look_.moved;
        if (!reached || !step.identities.knows(look_.disks, step.now)) return next;
    }
    next.disks = disks_to_agree(guest, step);
    // Beyond the highest limit the VM stays marked; below a higher level it goes on without disks.
    if (next.disks.size() > step.duty.disks_max) {
        const bool is_refused = next.disks.size() > written_disks_max;
        next.disks.clear();
        if (is_refused) return next;
    }
    const bool differs = definition_.unagreed || next.disks != duty.disks;
    if (!differs || current(guest).size() > step.duty.definition_bytes_max) return next;
    next.definition = current(guest);
    const Size size = step.format.size_of(next.definition);
    next.memory_mib = size.memory_mib;
    next.vcpus = size.vcpus;
    if (std::string name = step.format.name_of(next.definition); name != duty.name)
        next.name = std::move(name);
    return next;
}

void Follower::propose(LocalVm& guest, const Step& step) {
    const wire::DefinitionProposal next = proposal(guest, step);
    const Drift agreed = guest.duty->drift;
    const bool is_owed = next.drift != agreed || !next.definition.empty();
    const bool is_due =
        next != proposed_ || (is_owed && step.now >= after(proposed_at_, repeated_after));
    if (is_due && step.tasks.proposals.size() < proposals_max) {
        step.tasks.proposals.push_back(next);
        proposed_ = next;
        proposed_at_ = step.now;
    }
    const bool lacks_mark = next.drift != Drift::none && agreed == Drift::none;
    const bool is_patient = step.now < after(changed_, agreement_patience) && !step.duty.condemned;
    if (lacks_mark || (is_patient && (is_owed || next.drift == Drift::changing)))
        guest.holds.release = being_agreed;
    if (lacks_mark) guest.holds.start = being_agreed;
    guest.holds.unsure = definition_.unsure;
}

/// Each second while the VM runs, and once more after its end. A VM that migrates takes its state
/// along.
void Follower::save_firmware(const LocalVm& guest, const Step& step) {
    const bool runs = look_.domain.is == ListedVm::Is::running;
    if (runs) ran_ = step.now;
    const bool has_ended = look_.domain.is == ListedVm::Is::off && ran_ >= save_begun_ &&
                           ran_ != Instant() && step.now < after(ran_, agreement_patience);
    const bool is_due = has_ended || (runs && step.now >= after(save_begun_, repeated_after));
    if (!look_.has_firmware_state || is_saving_ || !is_due) return;
    step.tasks.saves[guest.uuid] = current(guest);
    save_begun_ = step.now;
    is_saving_ = true;
}

void Follower::remark(const LocalVm& guest, const Step& step) const {
    const auto say = [&](Remark what, std::string about) {
        step.news.remarks.push_back({guest.uuid, what, std::move(about)});
    };
    const wire::DesiredVm& duty = *guest.duty;
    if (!look_.duty) return;
    if (definition_.stray_edit) say(Remark::stray_edit, "");
    if (duty.part == wire::VmPart::unowned && definition_.unagreed && duty.drift == Drift::none)
        say(Remark::edited, "");
    if (look_.domain.snapshots > 0) say(Remark::snapshots, std::to_string(look_.domain.snapshots));
    if (!is_ours(duty)) return;
    const bool is_overdue = !step.duty.follows || step.now >= after(changed_, agreement_patience);
    if (definition_.unagreed && is_overdue && look_.jobs.empty() &&
        duty.drift != Drift::unreachable)
        say(Remark::not_agreed, look_.moved);
    if (!look_.only_live.empty()) say(Remark::live_only, look_.only_live);
    if (!save_trouble_.empty()) say(Remark::firmware, save_trouble_);
    const std::vector<std::string> cached = step.format.cached_disks(look_.disks);
    if (!cached.empty()) say(Remark::cached, fmt::format("{}", fmt::join(cached, ", ")));
}

}  // namespace inquest::vmguard
