// Guarded VMs in the world: the turns of the guards, their reports, and people who use virsh.
#include "tests/sim/world/founding.hpp"
#include "tests/sim/world/guard_line.hpp"
#include "tests/sim/world/other_traffic.hpp"
#include "tests/sim/world/vms.hpp"
#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

}  // namespace

Nodes World::executing(const VmUuid& vm) const {
    Nodes found;
    for (std::size_t place = 0; place < hosts_.size(); ++place)
        if (hosts_[place].executes(vm, now_)) found.push_back(place);
    for (const FormerMachine& former : formers_) {
        if (former.is_up(now_) && former.guard->hypervisor().executes(vm))
            found.push_back(former.place);
    }
    return found;
}

// ---- Guards -------------------------------------------------------------------------------------

void World::arm_guard(std::size_t place) {
    Host& host = hosts_[place];
    Guard* guard = host.guard();
    if (guard == nullptr || host.power() != Host::Power::on) return;
    const Moment due = std::max({guard->due(), now_, host.paused_until()});
    if (due >= guard->armed_for) return;
    guard->armed_for = due;
    put(Due::Kind::guard, due, place);
}

void World::turn_guard(std::size_t place) {
    Guard& guard = *hosts_[place].guard();
    if (guard.armed_for != now_) return;
    guard.armed_for = end_of_time;
    if (hosts_[place].is_up(now_)) {
        const bool has_work = guard.hypervisor().due() <= now_;
        guard.turn(now_, [&](const std::string& address) { return connect(place, address); });
        for (const Harm& harm : guard.hypervisor().take_harms()) {
            for (Watcher* watcher : watchers_) watcher->harmed(*this, place, harm);
        }
        if (has_work) tell_of_hypervisor(place);
        run_hook_requests(place);
    }
    arm_guard(place);
}

void World::tell_of_hypervisor(std::size_t place) {
    for (Watcher* watcher : watchers_) watcher->hypervisor_worked(*this, place);
}

/// For a migration, of which libvirt at the other end tells its guard.
Hypervisor* World::connect(std::size_t from, const std::string& address) {
    for (std::size_t to = 0; to < hosts_.size(); ++to) {
        for (const PathId path : setup_.cluster.members[to].paths) {
            if (address != address_of(to, path)) continue;
            Guard* guard = hosts_[to].guard();
            const bool passes = network_.routes_migration(from, to, path);
            if (guard == nullptr || !hosts_[to].is_up(now_) || !passes) return nullptr;
            guard->look_soon(now_);
            arm_guard(to);
            return &guard->hypervisor();
        }
    }
    return nullptr;
}

void World::tell_of_vms(std::size_t place) {
    Host& host = hosts_[place];
    GuardLine* line = host.guard_line();
    if (line == nullptr) return;
    arm_guard(place);
    if (const auto news = line->take_news()) {
        spread_report(place);
        step_agreement(place, *news);
        if (!host.runs()) return;
        arm_agreement(place);
    }
    line->watch_outages(host.scribe().agreement(), host.clock().since_boot(now_),
                        host.clock().realtime(now_));
    line->submit_pending(host.scribe().agreement(), host.clock().since_boot(now_));
    // The world's Proxmox VE has definitions in libvirt's XML too.
    if (host.runs() && host.guard()->hypervisor().pve() == nullptr)
        line->watch_guard(host.scribe().agreement(), host.clock().since_boot(now_));
}

/// A guard's report takes no time to reach the members that the bus reaches now.
void World::spread_report(std::size_t from) {
    const auto& presence = hosts_[from].guard_line()->presence();
    const wire::HypervisorReport sight = hosts_[from].guard_line()->sight();
    for (std::size_t to = 0; to < hosts_.size(); ++to) {
        Host& host = hosts_[to];
        if (host.guard_line() == nullptr || !host.awake(now_)) continue;
        if (to != from && !in_touch(from, to)) continue;
        const auto& paths = bus_.paths(from, to);
        const auto passes = [&](PathId path) { return routes_bus(network_, from, to, path); };
        if (to != from && std::none_of(paths.begin(), paths.end(), passes)) continue;
        const Instant there = host.clock().since_boot(now_);
        if (presence) host.guard_line()->hear(hosts_[from].self(), presence->disk_report, there);
        host.guard_line()->hear(hosts_[from].self(), sight, there);
    }
}

RequestId World::ask_for_guard(std::size_t place, ClusterEntry::Body body) {
    const RequestId request(people_.next() >> 1 | 1);
    ClusterEntry entry{.request = request};
    entry.body = std::move(body);
    ask(place, std::move(entry), own_request_time);
    return request;
}

/// The order of the units: the guard, then inquestd, then services that outlast any watchdog.
void World::go_on_stopping(std::size_t place) {
    Host& host = hosts_[place];
    if (host.power() != Host::Power::on) return;
    const bool is_its_turn = host.is_up(now_) && host.stops_services();
    if (is_its_turn) leave_platform(place);
    if (is_its_turn && !host.runs())
        return put(Due::Kind::stopped, now_ + 15s, place, host.boot_tag());
    if (is_its_turn && host.leaves_at() == end_of_time) {
        if (const auto report = host.witness_report(now_)) {
            step_agreement(place, *report);
            if (host.runs()) arm_agreement(place);
        } else {
            befall(place, Verb::stop);
        }
    }
    put(Due::Kind::stopping, now_ + 200ms, place, host.boot_tag());
}

// ---- Guests -------------------------------------------------------------------------------------

void World::befall_guests(const Event& event) {
    for (const std::size_t vm : event.vms) {
        const VmUuid uuid = vm_uuid(vm);
        bool is_found = event.verb == Verb::service_fail || event.verb == Verb::guest_slow ||
                        event.verb == Verb::qm_startup;
        for (std::size_t place = 0; place < hosts_.size(); ++place) {
            Guard* guard = hosts_[place].guard();
            if (guard == nullptr) continue;
            if (event.verb == Verb::service_fail) {
                guard->hypervisor().fail_service(uuid, now_ + event.length);
            } else if (event.verb == Verb::guest_slow) {
                guard->hypervisor().slow_shutdowns(uuid, event.length);
            } else if (event.verb == Verb::qm_startup) {
                guard->hypervisor().set_startup(uuid, startup_of(event).value());
            } else if (hosts_[place].executes(uuid, now_)) {
                is_found = true;
                guard->hypervisor().befall_guest(uuid, event, now_);
                guard->look_soon(now_);
                tell_of_hypervisor(place);
                arm_guard(place);
            }
        }
        if (is_found) continue;
        for (Watcher* watcher : watchers_) watcher->failed(*this, event, "domain is not running");
    }
}

// ---- virsh --------------------------------------------------------------------------------------

void World::use_virsh(const Event& event) {
    for (const std::size_t vm : event.vms) {
        const Nodes where = event.nodes.empty() ? executing(vm_uuid(vm)) : event.nodes;
        const std::string trouble =
            where.empty() ? "domain is not running" : use_virsh(event, vm, where.front());
        if (trouble.empty()) continue;
        for (Watcher* watcher : watchers_) watcher->failed(*this, event, trouble);
    }
}

/// libvirt sends no event for a snapshot or a block job: the guard sees them at its next look.
std::string World::use_virsh(const Event& event, std::size_t vm, std::size_t place) {
    Guard* guard = hosts_[place].guard();
    if (guard == nullptr || !hosts_[place].is_up(now_) || guard->hypervisor().hangs(now_))
        return "libvirt does not answer";
    Hypervisor& hypervisor = guard->hypervisor();
    const VmUuid uuid = vm_uuid(vm);
    if (event.verb == Verb::virsh_create) return hypervisor.create_unguarded(uuid, now_);
    const GuardedVm* founded = founded_.vms.vm(uuid);
    if (founded == nullptr) return "domain not found";
    const auto defined = hypervisor.domains().find(uuid);
    const std::string xml(defined == hypervisor.domains().end()
                              ? founded->settings.definition.text()
                              : defined->second.seen.defined);
    const std::string image = fmt::format("{}.{}", vm_name(vm), ++images_made_);
    std::string trouble;
    if (event.verb == Verb::virsh_start) {
        trouble = hypervisor.start(uuid, xml, now_);
    } else if (event.verb == Verb::snapshot) {
        trouble = hypervisor.snapshot(uuid, image);
    } else {
        const bool is_on_san = storage_of(images_of(xml).front()) == san_storage;
        const char* shared = is_on_san ? nas_storage : san_storage;
        const char* storage = event.word == "local" ? local_storage : shared;
        trouble = hypervisor.copy_disk(uuid, image_path(storage, image), now_);
    }
    tell_of_hypervisor(place);
    arm_guard(place);
    return trouble;
}

}  // namespace inquest::sim
