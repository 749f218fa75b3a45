#include "heartbeat/incidents/vm_availability.hpp"

#include "heartbeat/incidents/account.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace inquest::incidents {
namespace {

struct RoleHistory {
    bool is_wanted = false;
    Wall since{};
    Duration wanted{};
    bool is_stopped_with_cluster = false;

    void advance(Wall time) {
        if (time > since && is_wanted) wanted += time - since;
        since = std::max(since, time);
    }
};

void start_with_cluster(std::map<std::string, RoleHistory>& all, Wall time) {
    for (auto& [vm, role] : all) {
        if (!role.is_stopped_with_cluster) continue;
        role.advance(time);
        role.is_wanted = true;
    }
}

std::map<std::string, RoleHistory> role_histories(const std::vector<Event>& events, Wall begin) {
    std::map<std::string, RoleHistory> all;
    for (const Event& event : events) {
        const EntryFact entry = accepted_entry(event);
        if (entry == EntryFact::other) continue;
        if (entry == EntryFact::cluster_started) start_with_cluster(all, event.time);
        const std::string vm = fact_of(event, "vm"), wanted = fact_of(event, "wanted");
        if (entry == EntryFact::vm_renamed) {
            if (auto old = all.extract(fact_of(event, "old_name"))) {
                old.mapped().wanted += all[vm].wanted;
                all[vm] = old.mapped();
            }
        }
        if (wanted.empty()) continue;
        const RoleHistory first{fact_of(event, "was") == "running", begin};
        RoleHistory& role = all.try_emplace(vm, first).first->second;
        role.advance(event.time);
        role.is_wanted = wanted == "running";
        role.is_stopped_with_cluster = fact_of(event, "with") == "cluster";
    }
    return all;
}

/// The downtimes under the names that their VMs have after the last event.
std::vector<Downtime> renamed_downtimes(const std::vector<Event>& events) {
    std::vector<Downtime> all = downtimes_of(events);
    for (const Event& event : events) {
        if (accepted_entry(event) != EntryFact::vm_renamed) continue;
        const std::string old_name = fact_of(event, "old_name");
        for (Downtime& one : all) {
            if (one.vm == old_name && one.begin <= event.time) one.vm = fact_of(event, "vm");
        }
    }
    return all;
}

void add_loss(VmAvailability& vm, const std::string& cause, VmAvailability::Loss loss) {
    vm.down += loss.length;
    vm.causes[cause].length += loss.length;
    vm.causes[cause].times += loss.times;
}

std::vector<VmAvailability> with_shares(const std::map<std::string, VmAvailability>& by_name) {
    std::vector<VmAvailability> all;
    for (const auto& [name, sums] : by_name) {
        VmAvailability& vm = all.emplace_back(sums);
        vm.vm = name;
        if (vm.wanted > Duration::zero())
            vm.share = 1 - std::chrono::duration<double>(vm.down) / vm.wanted;
    }
    return all;
}

/// What this node's events say of the time before `origin`, under the VMs' newest names.
std::map<std::string, VmAvailability> before_history(const VmHistory& history,
                                                     const Account::VmStates& states,
                                                     const std::vector<Event>& events, Wall begin,
                                                     Wall origin) {
    const std::vector<Event> early(
        events.begin(),
        std::ranges::find_if(events, [&](const Event& one) { return one.time >= origin; }));
    if (early.empty() || begin >= origin || history.is_full()) return {};
    std::map<std::string, bool> was_wanted;
    std::map<std::string, std::string> new_names;
    for (const auto* one : history.counted(origin)) {
        const VmHistory::Record& record = one->second;
        if (record.mark.since > origin) break;
        if (record.mark.vm == 0 || !states.contains(record.mark.vm)) continue;
        was_wanted[record.mark.name] = record.mark.is_wanted();
        new_names[record.mark.name] = states.at(record.mark.vm).back().name;
    }
    std::map<std::string, VmAvailability> by_name;
    for (const VmAvailability& vm :
         vm_availability(early, was_wanted, std::max(begin, early.front().time), origin))
        by_name[new_names.try_emplace(vm.vm, vm.vm).first->second] = vm;
    return by_name;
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
    for (const Downtime& one : renamed_downtimes(events)) {
        const Duration length = one.end.value_or(end) - std::max(one.begin, begin);
        if (length > Duration::zero()) add_loss(by_name[one.vm], one.cause, {length, 1});
    }
    for (auto& [name, vm] : by_name) {
        RoleHistory& role = roles.try_emplace(name, RoleHistory{true, begin}).first->second;
        role.advance(end);
        vm.wanted = std::max(role.wanted, vm.down);
    }
    return with_shares(by_name);
}

std::vector<VmAvailability> shared_availability(const VmHistory& history,
                                                const std::vector<Event>& events, Wall begin,
                                                Wall end) {
    const Wall origin = history.begin_time(end).value_or(end);
    const Account account(history, end);
    const Account::VmStates& all = account.vm_states();
    auto by_name = before_history(history, all, events, begin, origin);
    std::set<std::string> guarded;
    for (const auto& [id, states] : all) {
        VmAvailability& vm = by_name[states.back().name];
        if (states.back().state != "unguarded") guarded.insert(states.back().name);
        for (std::size_t i = 0; i < states.size(); ++i) {
            const Wall until = i + 1 < states.size() ? std::min(states[i + 1].since, end) : end;
            const Duration length = until - std::max({states[i].since, begin, origin});
            if (length <= Duration::zero() || !states[i].is_wanted()) continue;
            vm.wanted += length;
            if (states[i].is_down()) add_loss(vm, states[i].state, {length, 1});
        }
    }
    std::erase_if(by_name, [&](const auto& one) {
        return one.second.causes.empty() && !guarded.contains(one.first);
    });
    return with_shares(by_name);
}

}  // namespace inquest::incidents
