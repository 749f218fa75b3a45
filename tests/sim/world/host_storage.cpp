#include "tests/sim/world/host_storage.hpp"

#include "vmguard/rules/storage_probes.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {

Moment HostStorage::Faults::reads_at() const { return is_served ? stalls_until : end_of_time; }
Moment HostStorage::Faults::writes_at() const { return std::max(reads_at(), holds_writes_until); }
Moment HostStorage::Faults::works_at() const { return std::max(writes_at(), fails_until); }

const HostStorage::Faults& HostStorage::faults_of(std::string_view storage) const {
    static constexpr Faults none;
    const auto found = faults_.find(storage);
    return found == faults_.end() ? none : found->second;
}

HostStorage::Faults& HostStorage::begin_change(const std::string& storage, Moment now) {
    Faults& faults = faults_[storage];
    if (now >= faults.works_at()) faults.since = now;
    return faults;
}

void HostStorage::befall(const Event& event, Moment now) {
    const Moment until = now + event.length;
    for (const SharedStorage& storage : shared_storages) {
        if (!event.word.empty() && event.word != storage.word) continue;
        Faults& faults = begin_change(storage.name, now);
        if (event.verb == Verb::storage_stall) faults.stalls_until = until;
        if (event.verb == Verb::storage_errors) faults.fails_until = until;
        if (event.verb == Verb::storage_holds_writes) faults.holds_writes_until = until;
        if (event.verb == Verb::stuck_read) faults.next_read_ends = until;
    }
    note_outage(now);
}

bool HostStorage::set_served(const std::string& storage, bool is_served, Moment now) {
    if (faults_of(storage).is_served == is_served) return false;
    begin_change(storage, now).is_served = is_served;
    note_outage(now);
    return true;
}

/// No probe need notice a break that is shorter than a round.
void HostStorage::note_outage(Moment now) {
    Moment end = now;
    for (const auto& [storage, faults] : faults_) end = std::max(end, faults.works_at());
    if (end == now && !outage_.has(now)) return;
    const bool goes_on =
        outage_.end != Moment{} && now - 2 * vmguard::storage_probe_interval <= outage_.end;
    outage_ = {goes_on ? outage_.begin : now, end};
}

bool HostStorage::holds_reads(std::string_view storage, Moment now) const {
    return now < faults_of(storage).reads_at();
}

bool HostStorage::holds_writes(std::string_view storage, Moment now) const {
    return now < faults_of(storage).writes_at();
}

bool HostStorage::fails(std::string_view storage, Moment now) const {
    return now < faults_of(storage).fails_until;
}

Moment HostStorage::reads_at(const Images& images) const {
    Moment last{};
    for (const std::string& path : images)
        last = std::max(last, faults_of(storage_of(path)).reads_at());
    return last;
}

Moment HostStorage::writes_at(const Images& images) const {
    Moment last{};
    for (const std::string& path : images)
        last = std::max(last, faults_of(storage_of(path)).writes_at());
    return last;
}

Moment HostStorage::begin_read(std::string_view storage) {
    const auto found = faults_.find(storage);
    return found == faults_.end() ? dawn : std::exchange(found->second.next_read_ends, dawn);
}

}  // namespace inquest::sim
