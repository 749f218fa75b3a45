// Fence devices at work: what a daemon asks of them, what they do, and what it hears. This is
// heartbeat/daemon/clients/fencing.cpp and inquest-fenced with the world's devices.
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

}  // namespace

/// What a device has been told it does, whether anybody still waits for its answer or not.
void World::carry_out(std::size_t by, const agreement::FenceRequest& order) {
    const auto& machines = setup_.cluster.members;
    const auto target = std::find_if(machines.begin(), machines.end(),
                                     [&](const auto& each) { return each.name == order.node; });
    if (target == machines.end()) return;
    const auto place = static_cast<std::size_t>(target - machines.begin());
    const Duration takes = fences_.takes(place);
    const std::uint32_t work = fences_.begin({by, hosts_[by].run(), place, order, takes});
    if (hosts_[by].storage() != nullptr) hosts_[by].storage()->take(order);
    if (fences_.refuses(by, place, order.device.name)) {
        fences_.work(work).refused = true;
        return put(Due::Kind::fence_answer, now_ + 1ms, by, work);
    }
    const bool fails = fences_.fails(by, place, order.device.name);
    if (!fails) put(Due::Kind::fence, now_ + takes, place, work);
    const Duration answers = fails ? order.device.timeout : std::min(takes, order.device.timeout);
    put(Due::Kind::fence_answer, now_ + answers + 1ms, by, work);
}

void World::carry_out(std::size_t by, const agreement::DropFence& drop) {
    fences_.drop(by, hosts_[by].run(), drop.id);
}

/// A machine that is off stays off. Whoever asked and was told to let it be has killed the agent in
/// time only where the device is slow.
void World::switch_off_by_fence(std::uint32_t number) {
    const FenceWork& work = fences_.work(number);
    if (work.dropped || fences_.lies(work.target, work.order.device.name)) return;
    for (Watcher* watcher : watchers_) watcher->fencing(*this, work);
    if (work.order.device.proves == FenceProof::storage) {
        fences_.work(number).was_off = is_cut(work.target, work.order.device);
        if (ceph_ && std::ranges::count(work.order.device.covers, std::string(ceph_storage)) > 0)
            ceph_->mark_down(work.target, now_);
        return cut_storage(work.target, work.order.device);
    }
    const std::size_t switched = fences_.switched(work.target, work.order.device);
    for (FormerMachine& former : formers_) {
        if (former.place == switched) former.ends_at = std::min(former.ends_at, now_);
    }
    stays_off_[switched] = true;
    if (ceph_) ceph_->mark_dead(switched, now_);
    fences_.work(number).was_on = hosts_[switched].is_switched_on();
    if (hosts_[switched].is_switched_on()) befall(switched, Verb::power_off);
}

void World::record_fence_result(std::uint32_t number) {
    const FenceWork work = fences_.work(number);
    Host& host = hosts_[work.by];
    if (!host.runs() || host.run() != work.run || work.dropped) return;
    if (now_ < host.paused_until())
        return put(Due::Kind::fence_answer, host.paused_until(), work.by, number);
    const std::string& device = work.order.device.name;
    const bool late = work.takes > work.order.device.timeout;
    const bool done = !fences_.fails(work.by, work.target, device) && !late && !work.refused;
    const char* why = work.refused ? "the device refuses" : "the device does not answer";
    const char* remark = work.was_on ? found_on_remark : "";
    const BmcIdentity identity = fences_.identity(fences_.switched(work.target, work.order.device));
    const agreement::FenceResult result{
        work.order.id, done ? FenceStatus::done : FenceStatus::failed, done ? remark : why,
        done && work.was_off, done && work.order.identifies ? identity : BmcIdentity{}};
    if (host.storage() != nullptr) host.storage()->take(result);
    step_agreement(work.by, result);
    tell_fence(work.by);
}

void World::carry_out(std::size_t by, const agreement::PowerQuery& query) {
    ask_for_power(by, query);
}

std::optional<std::uint32_t> World::ask_for_power(std::size_t by,
                                                  const agreement::PowerQuery& query) {
    const auto target = place(query.target);
    if (!target) return std::nullopt;
    const bool is_refused = fences_.refuses(by, *target, query.device.name);
    const bool fails = fences_.fails(by, *target, query.device.name);
    const Duration takes = is_refused ? 1ms : fails ? query.device.timeout : fences_.takes(*target);
    const agreement::FenceRequest asked{
        .id = {}, .device = query.device, .target = query.target, .node = query.node};
    const std::uint32_t work = fences_.begin({by, hosts_[by].run(), *target, asked, takes});
    fences_.work(work).refused = is_refused;
    put(Due::Kind::power_answer, now_ + std::min(takes, query.device.timeout), by, work);
    return work;
}

/// A device that lies says "off" to every question.
void World::answer_power(std::uint32_t number) {
    using agreement::Power;
    const FenceWork work = fences_.work(number);
    const Host& host = hosts_[work.by];
    if (!host.runs() || host.run() != work.run) return fences_.forget(number);
    if (now_ < host.paused_until())
        return put(Due::Kind::power_answer, host.paused_until(), work.by, number);
    fences_.forget(number);
    const FenceDevice& device = work.order.device;
    const std::size_t switched = fences_.switched(work.target, device);
    const bool is_off =
        !hosts_[switched].is_switched_on() || fences_.lies(work.target, device.name);
    const Power power = work.refused || work.takes >= device.timeout ? Power::unknown
                        : is_off                                     ? Power::off
                                                                     : Power::on;
    for (Watcher* watcher : watchers_) watcher->power_reported(*this, work, power);
    if (work.is_probe) answer_probe(work, power);
    const bool tells_identity =
        work.is_probe && power != Power::unknown && device.name.starts_with("bmc");
    step_agreement(work.by, agreement::PowerResult{
                                device.name, work.order.target, power,
                                tells_identity ? fences_.identity(switched) : BmcIdentity{}});
    arm_agreement(work.by);
}

/// As long as the state does not show it.
void World::tell_fence(std::size_t place) {
    Host& host = hosts_[place];
    if (!host.runs() || host.scribe().telling_fence) return;
    const agreement::Agreement& agreement = host.scribe().agreement();
    auto owed = agreement.unrecorded_result();
    if (agreement.coordinator() == no_member_id || (!owed && !agreement.needs_barrier())) return;
    ClusterEntry entry{.request = RequestId(people_.next() >> 1 | 1)};
    entry.body = owed ? ClusterEntry::Body(std::move(*owed)) : NoChange{};
    host.scribe().telling_fence = entry.request;
    ask(place, std::move(entry), owed ? own_request_time : confirmation_lifetime);
}

}  // namespace inquest::sim
