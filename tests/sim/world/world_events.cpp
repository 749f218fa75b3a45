// What the events of a timeline do to hosts, wires and devices, and the boots that follow them.
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// What netmon needs, at most, to learn that a link has changed.
constexpr Duration link_news_max = 3ms;
/// A machine that its watchdog has reset comes up by itself after this.
constexpr Duration boot_delay = 20s;

bool uses_proxmox(Verb verb) {
    return verb == Verb::qm_migrate || verb == Verb::qm_stop || verb == Verb::qm_start ||
           verb == Verb::qm_lock || verb == Verb::qm_unlock || verb == Verb::container;
}

}  // namespace

void World::apply(const Event& event) {
    if (const auto known = resolved(event)) {
        for (Watcher* watcher : watchers_) watcher->planned(*this, *known);
        return carry_out(*known);
    }
    for (Watcher* watcher : watchers_) watcher->left_out(*this, event);
}

/// The event with the place of whoever leads now; nothing where nobody does.
std::optional<Event> World::resolved(const Event& event) const {
    const auto unknown = [](const Nodes& nodes) {
        return std::find(nodes.begin(), nodes.end(), whoever_leads) != nodes.end();
    };
    const bool asks = unknown(event.nodes) || unknown(event.to) || event.observer == whoever_leads;
    if (!asks) return event;
    const auto leads = coordinator();
    if (!leads) return std::nullopt;
    Event known = event;
    const auto put_in = [&](Nodes& nodes) {
        if (std::find(nodes.begin(), nodes.end(), *leads) != nodes.end())
            std::erase(nodes, whoever_leads);
        std::replace(nodes.begin(), nodes.end(), whoever_leads, *leads);
    };
    put_in(known.nodes);
    put_in(known.to);
    if (known.observer == whoever_leads) known.observer = leads;
    return known;
}

void World::carry_out(const Event& event) {
    if (is_fault(event.verb)) {
        network_.apply(event);
        for (const std::size_t host : event.nodes) apply_to(event, host);
        update_links();
        befall_platform(event);
    }
    for (Watcher* watcher : watchers_) watcher->happened(*this, event);
    if (uses_proxmox(event.verb)) return use_proxmox(event);
    if (is_errand(event.verb)) begin_errand(event);
    if (is_of_guests(event.verb)) befall_guests(event);
    if (is_of_virsh(event.verb)) use_virsh(event);
    if (!is_of_clones(event.verb)) return;
    for (const std::size_t host : event.nodes) boot_clone(host, event.verb);
}

void World::apply_to(const Event& event, std::size_t place) {
    Host& host = hosts_[place];
    switch (event.verb) {
        case Verb::start:
            // systemd starts no unit while it stops the machine.
            if (host.shutdown() != Host::Shutdown::none && host.power() == Host::Power::on &&
                !host.runs())
                host.shut_down(Host::Shutdown::reboot);
            else
                start(place);
            break;
        case Verb::power_off:
            host.power_off();
            network_.clear_routes(place);
            break;
        case Verb::hang:
            if (host.power() == Host::Power::on) host.hang(now_);
            break;
        case Verb::panic:
            if (host.power() != Host::Power::on) break;
            announce_panic(place);
            host.hang(now_);
            break;
        case Verb::panic_message: announce_panic(place); break;
        case Verb::pause:
            // The holder feeds only when the card is due, but a real one has just done so.
            if (host.hold_watchdog(now_)) watch(place);
            host.pause(now_ + event.length);
            if (host.runs()) arm(place);
            break;
        case Verb::crash:
            if (!host.runs()) break;
            host.crash(now_);
            keep(place);
            put(Due::Kind::restart, std::max(now_ + restart_delay, host.paused_until()), place,
                host.run());
            break;
        case Verb::stop:
            if (!host.awake(now_)) break;
            // One that was removed has nobody to say goodbye to.
            if (!host.is_member()) {
                host.end_daemon(Scribe::Ending::in_peace);
                break;
            }
            host.leave(now_, actions_);
            carry_out(place);
            break;
        case Verb::upgrade: host.upgrade(); break;
        case Verb::memory:
            if (Guard* guard = host.guard()) guard->hypervisor().set_memory(event.bytes);
            break;
        case Verb::look_alike:
            if (Guard* guard = host.guard())
                guard->hypervisor().has_look_alikes = event.word == "on";
            break;
        case Verb::emulator:
            if (Guard* guard = host.guard()) guard->hypervisor().has_emulator = event.word == "on";
            break;
        case Verb::bridge:
            if (Guard* guard = host.guard()) guard->hypervisor().has_bridge = event.word == "on";
            break;
        case Verb::shutdown:
        case Verb::reboot:
            if (!host.is_up(now_)) break;
            host.shut_down(event.verb == Verb::reboot ? Host::Shutdown::reboot
                                                      : Host::Shutdown::power_off);
            if (Guard* guard = host.guard())
                guard->shut_down(now_, {.is_reboot = event.verb == Verb::reboot});
            arm_guard(place);
            put(Due::Kind::stopping, now_, place, host.boot_tag());
            break;
        case Verb::guard_crash:
            host.crash_guard(now_, actions_);
            carry_out(place);
            if (host.awake(now_)) arm(place);
            break;
        case Verb::corosync_cut:
            if (Guard* guard = host.guard()) guard->hypervisor().lose_quorum(now_, event.length);
            break;
        case Verb::storage_stall:
        case Verb::storage_errors:
        case Verb::storage_holds_writes:
        case Verb::stuck_read:
            if (Guard* guard = host.guard()) guard->hypervisor().befall_storage(event, now_);
            tell_of_hypervisor(place);
            arm_guard(place);
            break;
        case Verb::uplink:
            if (Guard* guard = host.guard())
                guard->hypervisor().set_uplink(event.word == "on", now_);
            break;
        case Verb::migration_slow:
            if (Guard* guard = host.guard()) guard->hypervisor().slow_migrations(event.length);
            break;
        case Verb::multipath:
            if (Guard* guard = host.guard()) guard->hypervisor().has_multipath = true;
            break;
        case Verb::proxmox: install_proxmox(place); break;
        case Verb::libvirt_hang:
            if (Guard* guard = host.guard()) guard->hypervisor().hang(now_ + event.length);
            break;
        case Verb::fence_fails:
            fences_.be_faulty(place, event.word, FenceYard::Fault::fails, event.to);
            break;
        case Verb::fence_lies: fences_.be_faulty(place, event.word, FenceYard::Fault::lies); break;
        case Verb::fence_slow: fences_.be_slow(place, event.length); break;
        case Verb::fence_refuses:
            fences_.be_faulty(place, event.word, FenceYard::Fault::refuses, event.to);
            break;
        case Verb::fence_swap: fences_.swap(event.nodes); break;
        case Verb::fence_mend: fences_.mend(place); break;
        case Verb::bmc_identity:
            fences_.give_identity(place);
            if (host.runs()) step_agreement(place, agreement::OwnBmc{fences_.identity(place)});
            break;
        case Verb::disk_copy:
            if (host.is_member()) host.scribe().disk().copy();
            break;
        case Verb::storage_cut: cut_storage_by_hand(place); break;
        case Verb::storage_restore: restore_storage(place); break;
        case Verb::lose_disk: host.lose_disk(); break;
        case Verb::damage_disk: host.scribe().disk().damage(); break;
        case Verb::reset:
            host.reset();
            network_.clear_routes(place);
            break;
        case Verb::disk_slow: host.scribe().disk().slow_down(event.length); break;
        case Verb::disk_stall: host.scribe().disk().stall(now_ + event.length); break;
        case Verb::disk_fail:
            host.scribe().disk().fail(now_ + event.length);
            if (host.runs()) attend(place);
            break;
        case Verb::lag: host.lag(event.length); break;
        case Verb::drift:
            host.drift(now_, event.millionths);
            if (!host.runs()) break;
            arm(place);
            arm_agreement(place);
            break;
        case Verb::clock_step: host.step_clock(event.length); break;
        case Verb::invite:
        case Verb::join:
        case Verb::leave:
        case Verb::remove:
        case Verb::rekey:
        case Verb::maintenance:
        case Verb::arm:
        case Verb::disarm:
        case Verb::cluster_stop:
        case Verb::cluster_start:
        case Verb::confirm_off:
        case Verb::revoke:
        case Verb::release:
        case Verb::fence_off:
        case Verb::fence_on:
        case Verb::recovery:
        case Verb::vm_start:
        case Verb::vm_stop:
        case Verb::vm_move:
        case Verb::vm_move_restart:
        case Verb::vm_start_from_agreed:
        case Verb::vm_guard:
        case Verb::guest_hang:
        case Verb::guest_panic:
        case Verb::guest_overload:
        case Verb::guest_slow:
        case Verb::qm_startup:
        case Verb::service_fail:
        case Verb::qemu_hang:
        case Verb::backup:
        case Verb::virsh_suspend:
        case Verb::qm_migrate:
        case Verb::qm_stop:
        case Verb::qm_start:
        case Verb::qm_lock:
        case Verb::qm_unlock:
        case Verb::container:
        case Verb::ceph_stop:
        case Verb::virsh_start:
        case Verb::virsh_create:
        case Verb::vm_guard_new:
        case Verb::snapshot:
        case Verb::pivot:
        case Verb::clone:
        case Verb::clone_confirmed:
        case Verb::replace:
        case Verb::fence_confirm:
        case Verb::fence_plan:
        case Verb::cut:
        case Verb::filter_beats:
        case Verb::filter_bus:
        case Verb::heal:
        case Verb::switch_off:
        case Verb::switch_on:
        case Verb::switch_hang:
        case Verb::unplug:
        case Verb::plug:
        case Verb::port_fault:
        case Verb::switch_fault:
        case Verb::trunk_fault:
        case Verb::active_leg:
        case Verb::loss:
        case Verb::delay:
        case Verb::duplicate:
        case Verb::reorder:
        case Verb::corrupt:
        case Verb::mtu:
        case Verb::expect:
        case Verb::never:
        case Verb::end: break;
    }
}

/// The message takes the ways that the bus would.
void World::announce_panic(std::size_t place) {
    for (std::size_t peer = 0; peer < hosts_.size(); ++peer) {
        if (peer == place || !hosts_[peer].awake(now_) || bus_.paths(place, peer).empty()) continue;
        step_agreement(peer, agreement::PanicAnnounced{hosts_[place].self()});
    }
}

/// A machine that is off or hangs boots; one that is on without a daemon gets one; one that runs
/// goes on.
void World::start(std::size_t place) {
    Host& host = hosts_[place];
    if (host.runs()) return;
    stays_off_[place] = false;
    if (host.power() == Host::Power::on) {
        host.start_daemon(now_);
    } else {
        network_.clear_routes(place);
        host.power_on(now_);
    }
    if (host.refuses_to_start()) {
        for (Watcher* watcher : watchers_) watcher->refused(*this, place, "its ledger is damaged");
    }
    watch(place);
    if (!host.runs()) return keep(place);
    // What is known to be committed is told at once.
    step_agreement(place, ledger::Persisted{});
    if (const BmcIdentity own = fences_.identity(place); own != BmcIdentity{})
        step_agreement(place, agreement::OwnBmc{own});
    host.read_links(now_, actions_);
    carry_out(place);
    arm(place);
    arm_agreement(place);
}

/// While no daemon speaks; a supervisor sleeps as its machine does.
void World::keep(std::size_t place) {
    Host& host = hosts_[place];
    if (now_ >= host.paused_until()) {
        host.keep(now_, actions_);
        carry_out(place);
    }
    const Moment due = host.supervisor_due(now_);
    if (due != end_of_time) put(Due::Kind::supervisor, due, place, host.run());
}

void World::watch(std::size_t place) {
    const Moment due = hosts_[place].resets_at();
    if (due != end_of_time) put(Due::Kind::watchdog, due, place);
}

/// What no timeline says, and everybody may see.
void World::befall(std::size_t place, Verb verb) {
    Event event;
    event.when = now_ - dawn;
    event.verb = verb;
    event.nodes = {place};
    carry_out(event);
}

/// It counts on while the machine hangs or is paused.
void World::look_at_watchdog(std::size_t place) {
    Host& host = hosts_[place];
    if (now_ < host.resets_at()) return;
    if (host.hold_watchdog(now_)) return watch(place);
    for (Watcher* watcher : watchers_) watcher->resetting(*this, place);
    reboot(place);
}

void World::reboot(std::size_t place) {
    befall(place, Verb::power_off);
    hosts_[place].enter_firmware();
    put(Due::Kind::boot, now_ + boot_delay, place, hosts_[place].run());
}

void World::finish_shutdown(std::size_t place) {
    const Host::Shutdown then = hosts_[place].shutdown();
    if (then == Host::Shutdown::reboot) reboot(place);
    if (then == Host::Shutdown::power_off) befall(place, Verb::power_off);
}

void World::update_links() {
    for (std::size_t place = 0; place < hosts_.size(); ++place) {
        bool changed = false;
        for (std::size_t i = 0; i < setup_.cluster.paths.size(); ++i) {
            const PathId path(static_cast<std::uint8_t>(i));
            changed = hosts_[place].set_carrier(path, network_.carrier(place, path)) || changed;
        }
        if (changed) put(Due::Kind::links, now_ + random_.below(link_news_max), place);
        follow_bond(place);
    }
    release_held_beats();
}

}  // namespace inquest::sim
