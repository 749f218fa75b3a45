#include "heartbeat/incidents/vm_availability.hpp"

#include "heartbeat/incidents/downtime.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

namespace inquest::incidents {
namespace {

using reboot_reason::Wall;

/// The sentences of core/cluster/entry_sentence.cpp that say whether a VM is to run.
struct RoleSentence {
    std::string_view words;
    bool was_wanted;  ///< before it, if no earlier event is kept
    bool is_wanted;
};
constexpr RoleSentence role_sentences[] = {{" is now guarded, running on ", false, true},
                                           {" is now guarded, stopped", false, false},
                                           {" is requested to run on ", true, true},
                                           {" is requested to run", false, true},
                                           {" was started on ", true, true},
                                           {" is requested to stop", true, false},
                                           {" was stopped on ", true, false},
                                           {" is no longer guarded", true, false}};

struct RoleHistory {
    bool is_wanted = false;
    Wall since{};
    Duration wanted{};

    void advance(Wall time) {
        if (time > since && is_wanted) wanted += time - since;
        since = std::max(since, time);
    }
};

std::map<std::string, RoleHistory> role_histories(const std::vector<Event>& events, Wall begin) {
    std::map<std::string, RoleHistory> all;
    for (const Event& event : events) {
        if (event.kind != "agreed" || event.to != "accepted") continue;
        for (const RoleSentence& sentence : role_sentences) {
            const std::size_t place = event.reason.find(sentence.words);
            if (place == std::string::npos) continue;
            const RoleHistory first{sentence.was_wanted, begin};
            RoleHistory& role = all.try_emplace(event.reason.substr(0, place), first).first->second;
            role.advance(event.time);
            role.is_wanted = sentence.is_wanted;
            break;
        }
    }
    return all;
}

}  // namespace

std::vector<VmAvailability> vm_availability(const std::vector<Event>& events,
                                            const std::map<std::string, bool>& is_wanted,
                                            Wall begin, Wall end) {
    std::map<std::string, RoleHistory> roles = role_histories(events, begin);
    std::map<std::string, VmAvailability> by_name;
    for (const auto& [vm, wanted] : is_wanted) {
        by_name.try_emplace(vm);
        roles.try_emplace(vm, RoleHistory{wanted, begin});
    }
    for (const Downtime& one : downtimes_of(events)) {
        const Duration length = one.end.value_or(end) - std::max(one.begin, begin);
        if (length <= Duration::zero()) continue;
        VmAvailability& vm = by_name[one.vm];
        vm.down += length;
        vm.causes[one.cause].length += length;
        ++vm.causes[one.cause].times;
    }
    std::vector<VmAvailability> all;
    for (auto& [name, vm] : by_name) {
        RoleHistory& role = roles.try_emplace(name, RoleHistory{true, begin}).first->second;
        role.advance(end);
        vm.vm = name;
        vm.wanted = std::max(role.wanted, vm.down);
        if (vm.wanted > Duration::zero())
            vm.share = 1 - std::chrono::duration<double>(vm.down) / vm.wanted;
        all.push_back(std::move(vm));
    }
    return all;
}

}  // namespace inquest::incidents
