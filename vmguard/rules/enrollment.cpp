#include "vmguard/rules/enrollment.hpp"

#include "vmguard/rules/driver_traits.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <fmt/format.h>

namespace inquest::vmguard {
namespace {

using DiskKind = domain::Identity::Kind;

std::string problem_of(const Enrollment& enrollment, const domain::Disk& disk,
                       const domain::Identity& identity) {
    const domain::Source& source = disk.source;
    if (source == domain::Source{}) return "";
    const std::string name = source.path.empty() ? domain::text_of(source) : source.path;
    const bool is_local = identity.kind == DiskKind::local_file &&
                          !(enrollment.agreed && domain::is_agreed(identity, *enrollment.agreed));
    if (!disk.is_written() && (is_local || !enrollment.allows_media))
        return fmt::format(
            "disk {} holds a medium that other nodes may lack ({}): eject it first{}", disk.target,
            name, enrollment.allows_media ? ", or move it to storage that all nodes share" : "");
    return is_local ? name + " is on this node alone: move it to storage that all nodes share" : "";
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
    for (const Need& need : format.things_needed(enrollment.candidate.definition))
        add(answer.notes, note_on(need, identify));
    return answer;
}

}  // namespace inquest::vmguard
