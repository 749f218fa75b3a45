#include "tests/sim/judges/cause_oracle.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/sim/judges/circumstances.hpp"
#include "tests/sim/world/world.hpp"

namespace inquest::sim {

void CauseOracle::happened(const World& world, const Event& event) {
    if (event.verb != Verb::panic && event.verb != Verb::panic_message) return;
    for (const std::size_t host : event.nodes) panic_announced_[host] = world.now();
}

void CauseOracle::woke(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    Leased& leased = leased_[host];
    const Duration length = machine.node().lease().length();
    const Duration borne = std::min(length, deafness_borne(machine.papers().cluster.timing));
    const bool was_away = world.now() - leased.woke >= borne;
    if (was_away || machine.lease_remaining(world.now()) <= length - borne)
        leased.since = world.now();
    leased.woke = world.now();
}

/// Each entry as its coordinator writes it: the commit may come much later.
void CauseOracle::agreed(const World& world, std::size_t host, const agreement::Action& action) {
    const auto* persist = std::get_if<ledger::Persist>(&action);
    const agreement::Agreement& agreement = world.host(host).scribe().agreement();
    if (persist == nullptr || !agreement.coordinates() || !violations_.empty()) return;
    for (const ledger::Entry& appended : persist->appended) {
        const auto entry = wire::decode_entry(appended.bytes);
        if (!entry) continue;
        if (const auto* said = std::get_if<Condemned>(&entry->body))
            judge(world, agreement.state(), *said);
        if (const auto* said = std::get_if<FenceBegun>(&entry->body))
            judge(world, agreement.state(), *said);
    }
}

void CauseOracle::judge(const World& world, const ClusterState& state, const Condemned& said) {
    const std::size_t place = world.place(said.member).value();
    const Host& machine = world.host(place);
    const std::string& name = host_name(world, place);
    if (said.cause == Cause::panic) {
        // Heartbeats may follow the message for one path limit; a tenth is for clocks that drift.
        const Duration oldest = (said.silence + state.timing.path_limit) * 11 / 10;
        const auto announced = panic_announced_.find(place);
        if (announced == panic_announced_.end() || world.now() - announced->second > oldest)
            violations_.push_back({world.now(), "panic-is-current",
                                   name + " is condemned for a panic, and was heard after it"});
    }
    if (machine.power() == Host::Power::off ||
        machine.boot_tag() != state.member(said.member)->boot_tag)
        return;
    if (said.cause == Cause::power_off && !world.fences().lies(place, "bmc-" + name))
        violations_.push_back({world.now(), "powered-is-awaited",
                               name + " has power, and is condemned before condemn_after"});
    const bool holds =
        machine.awake(world.now()) && machine.lease_remaining(world.now()) > Duration::zero();
    if (said.cause == Cause::no_lease && holds &&
        world.now() - leased_[place].since > std::min<Duration>(state.timing.watchdog, 10s))
        violations_.push_back({world.now(), "leased-is-not-condemned",
                               name + " has its lease renewed, and is condemned for having none"});
}

void CauseOracle::judge(const World& world, const ClusterState& state, const FenceBegun& said) {
    const AgreedMember& member = *state.member(said.member);
    if (said.number == 1 && member.condemnation->requested_by.empty() &&
        !owns_any(state, member.id))
        violations_.push_back({world.now(), "idle-is-not-fenced",
                               member.name + " owns no VM, and is being switched off"});
}

}  // namespace inquest::sim
