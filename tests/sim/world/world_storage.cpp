// Storage devices at work outside the ledger's attempts. This is
// heartbeat/daemon/clients/storage_devices.cpp with the world's devices.
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>

namespace inquest::sim {

// ---- The devices --------------------------------------------------------------------------------

bool World::is_cut(std::size_t place, const FenceDevice& device) const {
    const Guard* guard = hosts_[place].guard();
    if (guard == nullptr || device.covers.empty()) return false;
    const std::vector<std::string>& cut = guard->hypervisor().cut();
    return std::count(cut.begin(), cut.end(), device.covers.front()) > 0;
}

/// The machine keeps its power, and every storage that the device does not cover.
void World::cut_storage(std::size_t place, const FenceDevice& device) {
    if (Guard* guard = hosts_[place].guard()) guard->hypervisor().cut_off(device.covers);
    for (const FormerMachine& former : formers_) {
        if (former.place == place) former.guard->hypervisor().cut_off(device.covers);
    }
    tell_of_hypervisor(place);
}

void World::cut_storage_by_hand(std::size_t place) {
    for (const FenceLevel& level : setup_.cluster.members[place].fence.levels) {
        for (const FenceMethod& part : level) {
            const FenceDevice* device = founded_.device(part.device);
            if (device != nullptr && device->proves == FenceProof::storage)
                cut_storage(place, *device);
        }
    }
}

/// A device knows a node by its address or its key, and a former machine has the same ones.
void World::restore_storage(std::size_t place) {
    if (Guard* guard = hosts_[place].guard()) guard->hypervisor().unfence(now_);
    for (const FormerMachine& former : formers_) {
        if (former.place == place) former.guard->hypervisor().unfence(now_);
    }
}

/// What a device has been told it does, unless a daemon that still runs has cancelled it.
void World::do_storage_work(std::uint32_t number) {
    using Action = fencing::DeviceCommand::Action;
    using Outcome = fencing::CommandResult::Outcome;
    StorageWork& work = storage_works_[number];
    if (work.cancelled) return;
    const FenceDevice& device = work.order.device;
    const bool lies = fences_.lies(work.target, device.name);
    if (work.order.action == Action::power_on) {
        work.outcome = Outcome::switched;
        if (!hosts_[work.target].is_switched_on()) befall(work.target, Verb::start);
    } else if (work.order.action == Action::on) {
        for (Watcher* watcher : watchers_) watcher->unfencing(*this, work);
        restore_storage(work.target);
        work.outcome = Outcome::switched;
    } else if (device.proves == FenceProof::power) {
        const bool is_off = !hosts_[fences_.switched(work.target, device)].is_switched_on();
        work.outcome = is_off || lies ? Outcome::is_off : Outcome::is_on;
    } else if (is_cut(work.target, device) || (lies && work.by != work.target)) {
        work.outcome = Outcome::is_off;
    } else if (work.order.action == Action::off) {
        work.outcome = Outcome::switched;
        cut_storage(work.target, device);
    } else {
        work.outcome = Outcome::is_on;
    }
}

// ---- The daemons --------------------------------------------------------------------------------

void World::step_storage(std::size_t place) {
    Host& host = hosts_[place];
    if (host.storage() == nullptr) return;
    const std::uint32_t run = host.run();
    const fencing::Steps steps = host.step_storage(now_);
    for (const fencing::CommandId order : steps.cancel) {
        for (StorageWork& work : storage_works_) {
            if (work.by == place && work.run == run && work.order.id == order)
                work.cancelled = true;
        }
    }
    for (const fencing::DeviceCommand& order : steps.run) carry_out(place, order);
    for (const fencing::CutAlert& alert : steps.alerts) {
        const Transition told{.kind = Transition::Kind::fencing,
                              .when = host.clock().since_boot(now_),
                              .observer = host_name(*this, place),
                              .peer = alert.node,
                              .from = alert.from,
                              .to = alert.to,
                              .reason = alert.reason};
        for (Watcher* watcher : watchers_) watcher->told(*this, place, told);
    }
    for (const fencing::LedgerRequest& request : steps.requests) {
        if (host.run() == run)
            ask(place, {.request = request.id, .body = request.body}, request.within);
    }
}

void World::carry_out(std::size_t by, const fencing::DeviceCommand& order) {
    const auto target = place(order.target);
    if (!target) return;
    const auto number = static_cast<std::uint32_t>(storage_works_.size());
    storage_works_.push_back({by, hosts_[by].run(), *target, order});
    for (Watcher* watcher : watchers_) watcher->ordered(*this, storage_works_.back());
    const Duration takes = fences_.takes(*target);
    Duration answers = std::min(takes, order.device.timeout);
    if (fences_.refuses(by, *target, order.device.name))
        answers = Duration::zero();
    else if (fences_.fails(by, *target, order.device.name))
        answers = order.device.timeout;
    else
        put(Due::Kind::storage, now_ + takes, *target, number);
    put(Due::Kind::storage_answer, now_ + answers + std::chrono::milliseconds(1), by, number);
}

void World::answer_storage(std::uint32_t number) {
    const StorageWork& work = storage_works_[number];
    const std::size_t by = work.by;
    Host& host = hosts_[by];
    if (!host.is_member() || host.run() != work.run || work.cancelled) return;
    if (now_ < host.paused_until())
        return put(Due::Kind::storage_answer, host.paused_until(), by, number);
    const bool has_failed = work.outcome == fencing::CommandResult::Outcome::failed;
    host.storage()->take({work.order.id, work.outcome, has_failed ? "the device fails" : ""},
                         host.clock().since_boot(now_));
    step_storage(by);
}

}  // namespace inquest::sim
