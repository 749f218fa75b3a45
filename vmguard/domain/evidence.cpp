#include "vmguard/domain/evidence.hpp"

#include "heartbeat/core/settings/digest.hpp"

#include <algorithm>

namespace inquest::domain {
namespace {

using Reach = FoundDisk::Reach;
using Answers = std::vector<std::uint64_t>;

bool has(const Answers& answers, std::uint64_t answer) {
    return std::ranges::count(answers, answer) > 0;
}

std::uint64_t node_answer(const std::string& node) { return digest_of("node " + node); }
std::uint64_t anchor_answer(const FoundDisk& disk) { return digest_of("anchor " + disk.anchor); }

Answers answers_to_keep(const FoundDisk& disk, const std::string& node) {
    Answers answers = disk.answers;
    if (disk.reach == Reach::local) answers.push_back(node_answer(node));
    if (!disk.anchor.empty()) answers.push_back(anchor_answer(disk));
    return answers;
}

/// A VM may have left the node of a local disk that has an answer, and with it that node's name.
bool matches(const FoundDisk& disk, const Answers& agreed, const DiskTerms& terms) {
    if (std::ranges::find_first_of(disk.answers, agreed) != disk.answers.end()) return true;
    const bool goes_by_node = terms.is_home || (disk.reach == Reach::local && disk.answers.empty());
    return goes_by_node && has(agreed, node_answer(terms.node));
}

Answers renewed(const FoundDisk& disk, const DiskTerms& terms) {
    const Answers agreed = terms.answers(disk.subject);
    if (agreed.empty()) return answers_to_keep(disk, terms.node);
    const bool is_same = matches(disk, agreed, terms) || has(agreed, anchor_answer(disk));
    const bool is_new = (!disk.answers.empty() && !has(agreed, disk.answers.front())) ||
                        (!disk.anchor.empty() && !has(agreed, anchor_answer(disk)));
    return is_same && is_new ? answers_to_keep(disk, terms.node) : agreed;
}

}  // namespace

std::vector<std::uint64_t> DiskTerms::answers(const std::string& subject) const {
    const std::uint64_t wanted = digest_of(subject);
    Answers all;
    for (const DiskEvidence& one : evidence) {
        if (one.subject == wanted) all.push_back(one.answer);
    }
    return all;
}

bool is_agreed(const FoundDisk& disk, const DiskTerms& terms) {
    const Answers agreed = terms.answers(disk.subject);
    return agreed.empty() ? disk.is_vouched || terms.is_home : matches(disk, agreed, terms);
}

std::optional<Defect> objection_to(const FoundDisk& disk, const DiskTerms& terms) {
    if (disk.reach == Reach::absent || is_agreed(disk, terms)) return std::nullopt;
    if (!disk.defect.what.empty()) return disk.defect;
    if (terms.answers(disk.subject).empty() && !lack_of_proof(disk))
        return Defect{disk.name + " is not known to be the VM's own",
                      "start the VM where it ran last, or run `inquest vm guard` again on a node "
                      "that has its newest data"};
    if (disk.reach == Reach::local)
        return Defect{disk.name + " is on this node's local storage",
                      "connect the storage that has the VM's disk; a copy lacks its newest data"};
    if (disk.reach == Reach::copied)
        return Defect{disk.name + " has other content on this node than the agreed one",
                      "keep the base image on storage that all nodes share"};
    return Defect{disk.name + " is another disk on this node than the agreed one",
                  "fix the mount or the name; if the disk was replaced, run `inquest vm guard` "
                  "where the VM ran last"};
}

std::optional<Defect> objection_to(const std::vector<FoundDisk>& disks, const DiskTerms& terms) {
    for (const FoundDisk& disk : disks) {
        if (auto objection = objection_to(disk, terms)) return objection;
    }
    return std::nullopt;
}

std::optional<Defect> lack_of_proof(const FoundDisk& disk) {
    const bool is_alone = disk.reach == Reach::local && disk.answers.empty();
    if (!is_alone && disk.reach != Reach::unknown) return std::nullopt;
    if (!disk.defect.what.empty()) return disk.defect;
    return Defect{disk.name + " is on this node alone", "move it to storage that all nodes share"};
}

std::vector<DiskEvidence> evidence_of(const std::vector<FoundDisk>& disks, const std::string& node,
                                      std::vector<DiskEvidence> before) {
    for (const FoundDisk& disk : disks) {
        if (disk.reach == Reach::absent) continue;
        const std::uint64_t subject = digest_of(disk.subject);
        std::erase_if(before, [&](const DiskEvidence& one) { return one.subject == subject; });
    }
    return renewed_evidence(disks, {.evidence = std::move(before), .node = node});
}

std::vector<DiskEvidence> renewed_evidence(const std::vector<FoundDisk>& disks,
                                           const DiskTerms& terms) {
    // A disk that is out of sight may be the subject of any evidence.
    const bool is_complete = std::ranges::none_of(disks, [](const FoundDisk& disk) {
        return disk.reach == Reach::absent || disk.reach == Reach::unknown;
    });
    std::vector<DiskEvidence> all = is_complete ? std::vector<DiskEvidence>() : terms.evidence;
    for (const FoundDisk& disk : disks) {
        for (const std::uint64_t answer : is_complete&& disk.follows_owner
                                              ? answers_to_keep(disk, terms.node)
                                              : renewed(disk, terms))
            all.push_back({digest_of(disk.subject), answer});
    }
    std::ranges::sort(all);
    all.erase(std::unique(all.begin(), all.end()), all.end());
    // A subject that loses its evidence keeps the VM on this node.
    all.resize(std::min(all.size(), disk_evidence_max));
    return all;
}

}  // namespace inquest::domain
