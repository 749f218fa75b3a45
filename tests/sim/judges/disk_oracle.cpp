#include "tests/sim/judges/disk_oracle.hpp"

#include "tests/sim/world/guard_line.hpp"
#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// The guard looks each second, and its report takes a few commits.
constexpr Duration commit_time = 3s;
/// A sound cluster commits and applies an entry sooner.
constexpr Duration behind_max = 500ms;

template <typename Item>
bool has(const std::vector<Item>& all, const Item& item) {
    return std::find(all.begin(), all.end(), item) != all.end();
}

/// Do the node's hypervisor, guard and daemon work, and does it reach the coordinator?
bool can_report(const World& world, std::size_t place, std::size_t coordinator) {
    const Host& host = world.host(place);
    for (const Host* each : {&host, &world.host(coordinator)}) {
        if (!each->is_member() || !each->awake(world.now()) || each->lags()) return false;
    }
    if (host.guard()->hypervisor().hangs(world.now()) || !host.guard_line()->presence())
        return false;
    const AgreedMember* member =
        world.host(coordinator).scribe().agreement().state().member(host.self());
    if (member == nullptr || member->condemnation) return false;
    if (place == coordinator) return true;
    const auto& paths = world.bus().paths(place, coordinator);
    return std::any_of(paths.begin(), paths.end(), [&](PathId path) {
        return world.network().is_well(place, coordinator, path) &&
               world.network().is_well(coordinator, place, path);
    });
}

}  // namespace

void DiskOracle::happened(const World& world, const Event& event) {
    if (!is_fault(event.verb)) return;
    for (const std::size_t host : event.nodes) hypervisor_worked(world, host);
    watch_windows(world);
}

void DiskOracle::woke(const World& world, std::size_t) { watch_windows(world); }

void DiskOracle::agreed(const World&, std::size_t, const agreement::Action& action) {
    const auto* told = std::get_if<agreement::Applied>(&action);
    if (told == nullptr || told->outcome != EntryRefusal::none || told->index <= applied_) return;
    applied_ = told->index;
    const auto* wanted = std::get_if<VmTargetSet>(&told->entry.body);
    if (wanted != nullptr && wanted->discard_drift) histories_[wanted->uuid].has_word = true;
}

void DiskOracle::hypervisor_worked(const World& world, std::size_t host) {
    const Guard* guard = world.host(host).guard();
    if (guard == nullptr) return;
    const auto before = std::exchange(guests_[host], guard->hypervisor().guests());
    for (const VmUuid& vm : guests_[host]) {
        const Hypervisor::Domain& domain = guard->hypervisor().domains().at(vm);
        if (!has(before, vm))
            judge_start(world, host, domain);
        else if (histories_[vm].host == host)
            note_change(world, histories_[vm], domain);
    }
    // A guest may pivot and end in one step.
    for (const VmUuid& vm : before) {
        History& history = histories_[vm];
        const auto& domains = guard->hypervisor().domains();
        if (history.host == host && history.is_copying && !has(guests_[host], vm) &&
            domains.contains(vm))
            note_change(world, history, domains.at(vm));
    }
}

void DiskOracle::judge_start(const World& world, std::size_t host,
                             const Hypervisor::Domain& domain) {
    const History before = std::exchange(histories_[domain.seen.uuid], {host, domain.images});
    const auto note = [&](std::vector<Violation>& list, const std::string& from) {
        if (!list.empty()) return;
        list.push_back({world.now(), "no-outdated-disk",
                        fmt::format("{} starts on {} from {}", domain.seen.name,
                                    world.cluster().members[host].name, from)});
    };
    if (domain.is_on_look_alike) note(violations_, "a replica of " + domain.images.front());
    if (domain.has_partial_memory)
        note(violations_, "the memory of a migration that did not finish");
    if (before.newest.empty()) return;
    if (before.newest == domain.images) {
        histories_[domain.seen.uuid].window = before.window;
        return;
    }
    if (before.has_word) return;
    const bool is_excused =
        before.window && before.window->disturbed && has(before.window->older, domain.images);
    note(is_excused ? breaches_ : violations_,
         fmt::format("{}, and wrote {} last", domain.images.front(), before.newest.front()));
}

/// A pivot opens no window of its own: the block job before it has announced it.
void DiskOracle::note_change(const World& world, History& history,
                             const Hypervisor::Domain& domain) {
    const bool was_copying = std::exchange(history.is_copying, !domain.mirror.empty());
    const bool has_switched = history.newest != domain.images;
    if (!was_copying && (history.is_copying || has_switched)) {
        if (!history.window) history.window = Window{world.now(), world.now()};
        history.window->well_since = world.now();
    }
    if (has_switched && history.window) history.window->older.push_back(history.newest);
    history.newest = domain.images;
}

void DiskOracle::watch_windows(const World& world) {
    for (auto& [vm, history] : histories_) {
        if (!history.window) continue;
        Window& window = *history.window;
        const Host& host = world.host(history.host);
        const auto leads = world.coordinator();
        const bool reports = leads && can_report(world, history.host, *leads);
        if (reports && host.scribe().agreement().state().index ==
                           world.host(*leads).scribe().ledger().log().last().value)
            window.in_step = world.now();
        const bool is_well = reports && world.now() - window.in_step < behind_max;
        window.disturbed = window.disturbed || !is_well;
        // A node that comes back without the guest has nothing to report.
        if (!is_well || (window.disturbed && !host.executes(vm, world.now())))
            window.well_since = world.now();
        if (world.now() - window.well_since >= commit_time) history.window.reset();
    }
}

}  // namespace inquest::sim
