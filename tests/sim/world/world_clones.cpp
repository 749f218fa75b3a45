// Clones: a copy of a member's system disk boots on another machine.
#include "heartbeat/machine/marks.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

namespace inquest::sim {
namespace {

/// A copied disk carries the installation's id along, and neither the firmware's uuid nor a card.
machine::Marks marks_of(MachineId machine) {
    return {.product = fmt::format("4c4c4544-0042-3510-8052-{:012x}", machine.value),
            .cards = {fmt::format("card-{}", machine.value)},
            .installation = "copied"};
}

}  // namespace

/// A clone that starts takes the member's cables, so the others cannot tell it from a reboot by
/// listening.
void World::boot_clone(std::size_t place, Verb verb) {
    Host& host = hosts_[place];
    const MachineId other(host.machine().value + hosts_.size());
    const bool is_confirmed = verb != Verb::clone;
    if (!is_confirmed && !machine::is_same_machine(marks_of(host.machine()), marks_of(other))) {
        for (Watcher* watcher : watchers_)
            watcher->refused(*this, place, "the clone's state folder belongs to another machine");
        return;
    }
    FormerMachine former = host.change_machine(now_, is_confirmed ? other : host.machine());
    if (former.guard) {
        former.place = place;
        host.guard()->hypervisor().notes = disk_notes_;
        if (former.guard->hypervisor().pve() != nullptr) {
            former.guard->hypervisor().see(CorosyncView{.is_quorate = false, .can_write = false});
            install_proxmox(place);
        }
        put(Due::Kind::former, std::max(now_, former.paused_until), place,
            static_cast<std::uint32_t>(formers_.size()));
        formers_.push_back(std::move(former));
    }
    befall(place, Verb::power_off);
    Disk& disk = host.scribe().disk();
    const bool had_entries = disk.content().last() != ledger::Index{};
    disk.restore_copy();
    // A copy from before the first entry is a blank ledger, like that on a new disk.
    if (had_entries && disk.content().last() == ledger::Index{}) disk.lose();
    if (verb == Verb::replace) befall(place, Verb::reset);
    befall(place, Verb::start);
}

void World::turn_former(std::uint32_t number) {
    const FormerMachine& former = formers_[number];
    if (!former.is_up(now_)) return;
    former.guard->turn(now_, [](const std::string&) { return nullptr; });
    for (Watcher* watcher : watchers_) watcher->hypervisor_worked(*this, former.place);
    if (const Moment due = former.guard->due(); due != end_of_time)
        put(Due::Kind::former, due, former.place, number);
}

}  // namespace inquest::sim
