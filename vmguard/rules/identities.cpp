#include "vmguard/rules/identities.hpp"

#include <utility>

namespace inquest::vmguard {

const domain::Identity* Identities::of(const domain::Source& source, Instant now, Duration lasts) {
    Entry& entry = entries_[source];
    entry.needed = now;
    const bool is_old = !entry.identity || now >= after(entry.answered, lasts);
    if (is_old && !std::exchange(entry.is_asked, true)) due_.push_back(source);
    return entry.identity ? &*entry.identity : nullptr;
}

domain::Identify Identities::at(Instant now) {
    return [this, now](const domain::Source& source) {
        const domain::Identity* identity = of(source, now);
        return identity == nullptr ? domain::Identity{} : *identity;
    };
}

bool Identities::knows(const std::vector<domain::Disk>& disks, Instant now) {
    bool all = true;
    for (const domain::Disk& disk : disks) all = of(disk.source, now) != nullptr && all;
    return all;
}

std::vector<domain::Source> Identities::due(Instant now) {
    constexpr Duration kept_unneeded = std::chrono::seconds(3);
    std::erase_if(entries_, [&](const auto& one) {
        return !one.second.is_asked && now > after(one.second.needed, kept_unneeded);
    });
    return std::exchange(due_, {});
}

void Identities::repeat_questions(const domain::ProbedDisk& disk) {
    const std::string folder = disk.name.substr(0, disk.name.rfind('/') + 1);
    for (auto& [source, entry] : entries_) {
        const bool is_there =
            source.path.starts_with(disk.storage + "/") ||
            (disk.is_on_san ? source.path == disk.name : source.path.starts_with(folder));
        if (is_there && std::exchange(entry.is_asked, false)) ++generation_;
    }
}

void Identities::take(const domain::Source& source, const domain::Identity& identity, Instant now) {
    entries_[source] = {.identity = identity, .answered = now, .needed = now};
}

}  // namespace inquest::vmguard
