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
/// Its note takes no commit. A hypervisor that hangs delays the look as much as one.
constexpr Duration note_time = 1500ms;
/// A daemon waits for its guard's next report, and commits the mark.
constexpr Duration marking_time = 4s;
/// A guard that can tell nobody has paused the guest by then.
constexpr Duration pausing_time = 5s;
/// A sound cluster commits and applies an entry sooner.
constexpr Duration behind_max = 500ms;

template <typename Item>
bool has(const std::vector<Item>& all, const Item& item) {
    return std::find(all.begin(), all.end(), item) != all.end();
}

bool is_watched(const World& world, const Host& host) {
    return host.is_up(world.now()) && host.guard()->knows_its_vms();
}

/// Does the node's daemon work, and does it reach the coordinator?
bool can_report(const World& world, std::size_t place, std::size_t coordinator) {
    const Host& host = world.host(place);
    for (const Host* each : {&host, &world.host(coordinator)}) {
        if (!each->is_member() || !each->awake(world.now()) || each->lags()) return false;
    }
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

bool is_in_step(const World& world, std::size_t place, std::size_t coordinator) {
    return world.host(place).scribe().agreement().state().index ==
           world.host(coordinator).scribe().ledger().log().last().value;
}

/// Can its guard write beside the disks that the cluster would start the VM from? It needs no
/// daemon for that. `before`: the images before the change.
bool can_leave_note(const World& world, const Host& host, const VmUuid& vm, const Images& before) {
    if (!is_watched(world, host)) return false;
    const ClusterState& state = host.runs() ? host.scribe().agreement().state() : world.founded();
    const GuardedVm* agreed = state.vms.vm(vm);
    if (state.level < 5 || agreed == nullptr) return false;
    const std::string folder =
        note_folder(host.runs() ? images_of(agreed->settings.definition.text()) : before);
    return !folder.empty() && host.guard()->hypervisor().has_disks({folder}, world.now());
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
    if (!was_copying && (history.is_copying || has_switched) &&
        !known_unwatched_.contains(history.host)) {
        if (!history.window) history.window = Window{.in_step = world.now()};
        history.window->reports_since = history.window->notes_since = world.now();
        history.window->writes_since = world.now();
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
        const bool reports = leads && can_report(world, history.host, *leads) &&
                             is_watched(world, host) && host.guard_line()->presence();
        if (reports && is_in_step(world, history.host, *leads)) window.in_step = world.now();
        const bool is_well = reports && world.now() - window.in_step < behind_max;
        window.disturbed = window.disturbed || !is_well;
        // A node that comes back without the guest has nothing to report.
        const bool is_over = window.disturbed && !host.executes(vm, world.now());
        if (!is_well || is_over) window.reports_since = world.now();
        const Images& before = window.older.empty() ? history.newest : window.older.front();
        if (is_over || !can_leave_note(world, host, vm, before)) window.notes_since = world.now();
        const bool hangs = host.guard()->hypervisor().hangs(world.now());
        if (window.older.empty() || hangs || !host.runs() || !is_watched(world, host) ||
            !host.executes(vm, world.now()) || host.scribe().agreement().state().level < 5)
            window.writes_since = world.now();
        if (world.now() - window.reports_since >= commit_time ||
            world.now() - window.writes_since >= pausing_time ||
            world.now() - window.notes_since >= (hangs ? commit_time : note_time) ||
            (!is_over && known_unwatched_.contains(history.host)))
            history.window.reset();
    }
}

void DiskOracle::watch_guards(const World& world) {
    const auto leads = world.coordinator();
    for (std::size_t place = 0; place < world.size(); ++place) {
        const Host& host = world.host(place);
        if (host.guard() == nullptr) continue;
        if (host.guard()->runs() || !host.is_up(world.now())) known_unwatched_.erase(place);
        const bool can_mark = !host.guard()->runs() && leads && can_report(world, place, *leads) &&
                              host.scribe().agreement().state().level >= 5;
        if (!can_mark)
            unwatched_since_.erase(place);
        else if (world.now() - unwatched_since_.try_emplace(place, world.now()).first->second >=
                 marking_time)
            known_unwatched_.insert(place);
    }
}

}  // namespace inquest::sim
