#include "vmguard/rules/enrollment.hpp"

#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/rules/driver_traits.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <fmt/format.h>

namespace inquest::vmguard {
namespace {

using DiskKind = domain::Identity::Kind;

std::string problem_of(const Enrollment& enrollment, const domain::Disk& disk,
                       const domain::Identity& identity) {
    const domain::Source& source = disk.source;
    if (source == domain::Source{} || disk.is_drive()) return "";
    const std::string name = source.path.empty() ? domain::text_of(source) : source.path;
    const bool is_local = identity.kind == DiskKind::local_file &&
                          !(enrollment.agreed && domain::is_agreed(identity, *enrollment.agreed));
    if (!is_local) return "";
    if (disk.is_written())
        return name + " is on this node alone: move it to storage that all nodes share";
    return fmt::format(
        "disk {} holds a medium that other nodes may lack ({}): eject it first, or move it to "
        "storage that all nodes share",
        disk.target, name);
}

/// A new definition voids the VM's note and its mark, so it must name disks that exist.
void refuse_missing_files(const DriverTraits& format, const Enrollment& enrollment,
                          const domain::Identify& identify, std::vector<std::string>& problems) {
    if (enrollment.agreed_definition.empty()) return;
    const std::string& definition = enrollment.candidate.definition;
    const Targets changed = format.differing_disks(enrollment.agreed_definition, definition);
    for (const domain::Disk& disk : format.disks_of(definition)) {
        if (changed.contains(disk.target) && !disk.is_drive() &&
            disk.source.kind == domain::Source::Kind::file && !identify(disk.source).is_known())
            problems.push_back("this node does not find its new disk " + disk.source.path);
    }
}

std::string note_on(const Need& need, const domain::Identify& identify) {
    const auto is_local = [&] {
        return identify({.kind = domain::Source::Kind::file, .path = need.name}).kind !=
               DiskKind::shared;
    };
    if (need.kind == Need::Kind::device)
        return fmt::format(
            "It uses the {} of this host. Another node has none, or another one: name the nodes "
            "that have a twin with --nodes.",
            need.name);
    if (need.kind == Need::Kind::boot_file && is_local())
        return fmt::format(
            "It boots from {}, a file of this node: put it on shared storage, or copy it to each "
            "node.",
            need.name);
    if (need.kind == Need::Kind::folder && is_local())
        return fmt::format(
            "It keeps files or a log in {}, a folder of this node. Another node has other files "
            "there, or cannot start it: mount shared storage there.",
            need.name);
    return "";
}

void add_media_notes(const DriverTraits& format, const Candidate& vm,
                     const domain::Identify& identify, std::vector<std::string>& notes) {
    for (const domain::Disk& disk : format.disks_of(vm.live.empty() ? vm.definition : vm.live)) {
        if (disk.is_drive() && identify(disk.source).kind == DiskKind::local_file)
            notes.push_back(fmt::format(
                "The medium in {} is a file of this node. A node that lacks it starts the VM with "
                "an empty drive.",
                disk.target));
    }
}

/// Only a lack of evidence refuses an extra disk.
void add_extra_disks(const DriverTraits& format, const Enrollment& enrollment,
                     const domain::Identify& identify, wire::VmLookupResult& answer) {
    const Candidate& vm = enrollment.candidate;
    std::vector<domain::Disk> disks =
        format.extra_disks_of(vm.live.empty() ? vm.definition : vm.live);
    disks.insert(disks.end(), vm.extra_disks.begin(), vm.extra_disks.end());
    answer.disks =
        domain::with_extra(answer.disks, domain::extra_entries(disks, identify), written_disks_max);
    for (const domain::Disk& disk : disks)
        answer.notes.push_back(domain::extra_disk_warning(disk, identify(disk.source)).line());
    std::erase_if(disks, domain::is_beyond_cuts);
    const std::string uuid = uuid_text(answer.uuid);
    auto taken = domain::collision(enrollment.claims, uuid, disks, identify);
    for (const domain::Disk& drive : format.disks_of(vm.definition)) disks.push_back(drive);
    if (!taken) taken = domain::collision(enrollment.extra_claims, uuid, disks, identify);
    if (taken) answer.notes.push_back(to_text(*taken) + "; give each VM its own disk");
}

}  // namespace

wire::VmLookupResult assess_enrollment(const DriverTraits& format, const Enrollment& enrollment,
                                       std::uint32_t offset, const domain::Identify& identify) {
    wire::VmLookupResult answer = format.found(enrollment.candidate, offset);
    const auto add = [](std::vector<std::string>& texts, std::string text) {
        if (!text.empty()) texts.push_back(std::move(text));
    };
    const std::vector<domain::Disk> disks = format.disks_of(enrollment.candidate.definition);
    for (const domain::Disk& disk : disks)
        add(answer.problems, problem_of(enrollment, disk, identify(disk.source)));
    refuse_missing_files(format, enrollment, identify, answer.problems);
    if (const auto taken =
            domain::collision(enrollment.claims, uuid_text(answer.uuid), disks, identify))
        add(answer.problems, to_text(*taken) + ": " + domain::collision_remedy);
    answer.disks = domain::agreed_disks(disks, identify,
                                        enrollment.agreed.value_or(std::vector<AgreedDisk>()));
    if (answer.disks.size() > written_disks_max) {
        add(answer.problems, fmt::format("it writes {} disks, and the limit is {}",
                                         answer.disks.size(), written_disks_max));
        answer.disks.clear();
    }
    if (!enrollment.ignored_disks.empty())
        add(answer.notes, fmt::format("It keeps its disks. The definition on this node has other "
                                      "ones ({}).",
                                      enrollment.ignored_disks));
    for (const Need& need : format.things_needed(enrollment.candidate.definition))
        add(answer.notes, note_on(need, identify));
    add_media_notes(format, enrollment.candidate, identify, answer.notes);
    add_extra_disks(format, enrollment, identify, answer);
    return answer;
}

/// A VM that an earlier release has guarded on a local disk stays guarded on that node. Only the
/// node where a VM ran last may replace an agreed disk: any other may have a replica.
void add_evidence(const Enrollment& enrollment, const std::vector<domain::FoundDisk>& disks,
                  wire::VmLookupResult& answer) {
    const domain::DiskTerms& terms = enrollment.terms;
    const bool may_replace = terms.is_home || !terms.has_home;
    for (const domain::FoundDisk& disk : disks) {
        const bool stays = enrollment.agreed && disk.reach == domain::FoundDisk::Reach::local &&
                           domain::is_agreed(disk, terms);
        auto problem = stays ? std::nullopt : domain::lack_of_proof(disk);
        if (!problem && !may_replace && !terms.answers(disk.subject).empty())
            problem = domain::objection_to(disk, terms);
        if (problem) answer.problems.push_back(problem->what + ": " + problem->remedy);
    }
    answer.evidence = domain::evidence_of(disks, terms.node, terms.evidence);
}

}  // namespace inquest::vmguard
