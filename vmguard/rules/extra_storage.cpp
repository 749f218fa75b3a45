#include "vmguard/rules/extra_storage.hpp"

#include "vmguard/domain/extra_disks.hpp"

#include <algorithm>
#include <iterator>

namespace inquest::vmguard {

void ExtraStorage::follow(const Seen& seen) {
    const bool has_process = is_active(seen.vm.run_state);
    if (!pid_ && has_process) {
        for (const domain::Disk& disk : seen.shows_only_file ? seen.disks : seen.agreed_disks) {
            const bool needs_stat = disk.source.kind == domain::Source::Kind::file ||
                                    disk.source.kind == domain::Source::Kind::block ||
                                    disk.source.kind == domain::Source::Kind::volume;
            if (needs_stat) judged_before_.insert(disk.source);
        }
        if (seen.shows_only_file)
            std::ranges::copy_if(seen.ledger, std::back_inserter(inherited_), domain::is_extra);
        pid_ = seen.vm.pid;
    }
    // A process whose pid is not listed may be the old one.
    const bool is_new = has_process && seen.vm.pid != 0 && pid_ != 0 && pid_ != seen.vm.pid;
    if (is_new) *this = {};
    constexpr int ended = -1;
    if (!has_process || seen.vm.pid != 0) pid_ = has_process ? seen.vm.pid : ended;
    std::erase_if(known_, [&](const auto& one) {
        return std::ranges::count(seen.disks, one.first, &domain::Disk::source) == 0;
    });
}

std::vector<AgreedDisk> ExtraStorage::entries(const Seen& seen, Identities& identities, Instant now,
                                              Instant patient_until) {
    // Only a running VM shows that an extra disk is gone.
    bool keeps_ledger = seen.vm.live.empty();
    std::vector<domain::Disk> judged;
    for (const domain::Disk& disk : seen.disks) {
        const domain::Identity* identity = identities.of(disk.source, now);
        if (identity != nullptr && identity->is_known()) known_[disk.source] = *identity;
        const bool is_awaited = identity == nullptr && now < patient_until;
        if (!known_.contains(disk.source) && std::ranges::any_of(seen.ledger, domain::is_extra) &&
            (is_awaited || judged_before_.contains(disk.source)))
            keeps_ledger = true;
        else
            judged.push_back(disk);
    }
    std::vector<AgreedDisk> all = domain::extra_entries(judged, [&](const domain::Source& source) {
        return known_.contains(source) ? known_.at(source) : domain::Identity{};
    });
    std::ranges::copy(inherited_, std::back_inserter(all));
    if (keeps_ledger) std::ranges::copy_if(seen.ledger, std::back_inserter(all), domain::is_extra);
    return all;
}

}  // namespace inquest::vmguard
