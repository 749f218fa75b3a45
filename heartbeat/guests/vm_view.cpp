#include "heartbeat/guests/vm_view.hpp"

#include <algorithm>
#include <utility>

namespace inquest::guests {
namespace {

using namespace std::chrono_literals;

/// Members tell it each second.
constexpr Duration counts_for = 5s;

bool counts(Instant seen, Instant now) { return now - seen <= counts_for; }

}  // namespace

void VmView::take(MemberId by, const wire::HypervisorReport& sight, Instant now) {
    Told& told = told_[by];
    // What the boot before has said is over.
    if (told.room.incarnation != sight.incarnation) told.guests.clear();
    told.room = {sight.incarnation,     sight.ready, sight.error, sight.memory_mib,
                 sight.memory_free_mib, sight.vcpus, now};
    for (const wire::VmStatus& seen : sight.vms) {
        told.guests[seen.uuid] = {seen, now};
        if (seen.state == wire::VmState::running || seen.state == wire::VmState::paused)
            last_seen_[seen.uuid] = now;
    }
    std::erase_if(told.guests, [&](const auto& known) { return !counts(known.second.when, now); });
}

bool VmView::take_news(MemberId by, const wire::DiskReport& news, Instant now) {
    Told& told = told_[by];
    const auto is_over = [&](const auto& known) { return !counts(known.second.second, now); };
    std::erase_if(told.questions, is_over);
    std::erase_if(told.remarks, is_over);
    std::erase_if(told.reached, [&](const auto& known) { return !counts(known.second, now); });
    const std::size_t before = told.questions.size() + told.reached.size();
    for (const wire::DiskQuestion& question : news.questions)
        told.questions[question.key()] = {question, now};
    for (const std::uint64_t key : news.reached) told.reached[key] = now;
    for (const wire::VmRemark& remark : news.remarks)
        told.remarks[{remark.vm, remark.what}] = {remark.about, now};
    return told.questions.size() + told.reached.size() > before;
}

/// The newest questions come first: an answered one is not asked again, and makes room.
wire::DiskReport VmView::news_for(MemberId self, Instant now) const {
    std::multimap<Instant, wire::DiskQuestion, std::greater<>> questions;
    const auto own = told_.find(self);
    wire::DiskReport news;
    for (const auto& [member, told] : told_) {
        if (member == self) continue;
        for (const auto& [key, asked] : told.questions) {
            if (counts(asked.second, now)) questions.emplace(asked.second, asked.first);
        }
        for (const auto& [key, when] : told.reached) {
            const bool is_asked = own != told_.end() && own->second.questions.contains(key);
            const bool is_new = std::count(news.reached.begin(), news.reached.end(), key) == 0;
            if (is_asked && is_new && counts(when, now) &&
                news.reached.size() < wire::disk_questions_max)
                news.reached.push_back(key);
        }
    }
    for (const auto& [when, question] : questions) {
        if (news.questions.size() < wire::disk_questions_max) news.questions.push_back(question);
    }
    return news;
}

std::vector<std::pair<MemberId, wire::VmRemark>> VmView::remarks(const VmUuid& uuid,
                                                                 Instant now) const {
    std::vector<std::pair<MemberId, wire::VmRemark>> all;
    for (const auto& [member, told] : told_) {
        for (const auto& [key, said] : told.remarks) {
            if (key.first == uuid && counts(said.second, now))
                all.push_back({member, {uuid, key.second, said.first}});
        }
    }
    return all;
}

void VmView::follow(const ClusterState& state) {
    std::erase_if(told_, [&](const auto& known) { return state.member(known.first) == nullptr; });
    std::erase_if(last_seen_,
                  [&](const auto& seen) { return state.vms.vm(seen.first) == nullptr; });
}

std::optional<Duration> VmView::since_seen(const VmUuid& uuid, Instant now) const {
    const auto seen = last_seen_.find(uuid);
    return seen == last_seen_.end() ? std::nullopt : std::optional(now - seen->second);
}

const VmView::Room* VmView::room(MemberId member, Instant now) const {
    const auto known = told_.find(member);
    const bool there = known != told_.end() && counts(known->second.room.seen, now);
    return there ? &known->second.room : nullptr;
}

const wire::VmStatus* VmView::guest(MemberId member, const VmUuid& uuid, Instant now) const {
    const auto known = told_.find(member);
    if (known == told_.end()) return nullptr;
    const auto guest = known->second.guests.find(uuid);
    const bool there = guest != known->second.guests.end() && counts(guest->second.when, now);
    return there ? &guest->second.seen : nullptr;
}

bool VmView::names_silent_disk(MemberId member, Instant now) const {
    const auto known = told_.find(member);
    return known != told_.end() && std::any_of(known->second.guests.begin(),
                                               known->second.guests.end(), [&](const auto& guest) {
                                                   return !guest.second.seen.storage.empty() &&
                                                          counts(guest.second.when, now);
                                               });
}

MemberId VmView::stray(const VmUuid& uuid, Instant now) const {
    for (const auto& [member, told] : told_) {
        const wire::VmStatus* seen = guest(member, uuid, now);
        if (seen != nullptr && seen->epoch == 0 && wire::may_run(seen->state)) return member;
    }
    return nobody;
}

bool VmView::is_another_stopping(MemberId self, Instant now) const {
    for (const auto& [member, told] : told_) {
        if (member == self || told.room.trouble != wire::shutting_down) continue;
        for (const auto& [uuid, sighting] : told.guests) {
            if (guest(member, uuid, now) != nullptr && wire::may_run(sighting.seen.state))
                return true;
        }
    }
    return false;
}

}  // namespace inquest::guests
