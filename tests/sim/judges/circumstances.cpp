#include "tests/sim/judges/circumstances.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/sim/world/guard.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;
using Traffic = Network::Traffic;

/// A node in the quorum has acted on `disarm` by then.
constexpr Duration disarming_takes = 5s;
/// A node in the quorum has committed a device's answer by then.
constexpr Duration recording_takes = 5s;

bool share_path(const ClusterConfig& cluster, std::size_t a, std::size_t b, PathId path) {
    return cluster.paths[path.value].admin == Switched::on &&
           std::ranges::count(cluster.members[a].paths, path) > 0 &&
           std::ranges::count(cluster.members[b].paths, path) > 0;
}

/// A shared disk carries no grants.
bool carries(const World& world, std::size_t from, std::size_t to, Traffic traffic) {
    const ClusterConfig& cluster = world.cluster();
    return std::ranges::any_of(cluster.members[from].paths, [&](PathId path) {
        const PathKind kind = cluster.paths[path.value].kind;
        const bool suits = traffic == Traffic::bus ? is_ip(kind) : kind != PathKind::disk;
        return suits && share_path(cluster, from, to, path) &&
               world.network().is_usable(from, to, path, traffic);
    });
}

bool may_hear(const World& world, std::size_t from, std::size_t to) {
    return std::ranges::any_of(world.cluster().members[from].paths, [&](PathId path) {
        return share_path(world.cluster(), from, to, path) &&
               world.network().passes(from, to, path);
    });
}

/// A shared disk carries no relayed heartbeats.
bool may_relay(const World& world, std::size_t from, std::size_t to) {
    return std::ranges::any_of(world.cluster().members[from].paths, [&](PathId path) {
        return world.cluster().paths[path.value].kind != PathKind::disk &&
               share_path(world.cluster(), from, to, path) &&
               world.network().passes(from, to, path);
    });
}

/// A change of voters holds once it is appended, so each candidate counts by its own log.
bool can_elect(const World& world, const Nodes& group) {
    const auto log_of = [&](std::size_t host) -> const auto& {
        return world.host(host).scribe().ledger().log();
    };
    return std::ranges::any_of(group, [&](std::size_t candidate) {
        const ledger::Membership& membership = log_of(candidate).membership();
        const auto votes = std::ranges::count_if(group, [&](std::size_t voter) {
            return membership.votes(world.host(voter).self()) &&
                   log_of(voter).last() <= log_of(candidate).last();
        });
        return 2 * static_cast<std::size_t>(votes) > membership.now.voters.size();
    });
}

bool keeps_ledger(const World& world, std::size_t host) {
    const Disk& disk = world.host(host).scribe().disk();
    return world.now() >= disk.stalled_until() && !disk.content().lost;
}

/// A voter withholds its grant from the moment that it has appended a condemnation.
bool would_grant(const Host& voter, const Host& to) {
    return !voter.scribe().disk().content().lost && voter.told().voters == to.told().voters &&
           std::ranges::none_of(voter.told().condemned, [&](const KnownCondemnation& known) {
               return known.member == to.self() && known.incarnation >= to.life().incarnation;
           });
}

/// True if `asker` hears that host, or learns from a sound member that it hears the agreed boot.
bool learns_of(const World& world, const ClusterState& state, std::size_t asker,
               std::size_t other) {
    const Host& host = world.host(other);
    const AgreedMember* known = state.member(host.self());
    if (!host.awake(world.now())) return false;
    if (may_hear(world, other, asker)) return true;
    if (known == nullptr || known->incarnation != host.life().incarnation) return false;
    return std::ranges::any_of(state.members, [&](const AgreedMember& member) {
        const auto third = world.place(member.id);
        return third && *third != asker && *third != other && !member.condemnation &&
               world.host(*third).machine() == member.machine &&
               world.host(*third).awake(world.now()) && may_hear(world, other, *third) &&
               may_relay(world, *third, asker) && may_relay(world, asker, *third);
    });
}

/// The device has truly answered as another machine's BMC, and no repair is on record. Two BMCs may
/// share an address, so a right answer about a silent host does not show where an order would go.
/// Or another host fell silent at its order, and truly still is: the device may have switched it.
bool may_switch_another(const World& world, std::size_t asker, std::size_t target,
                        const FenceDevice& device) {
    const Host& host = world.host(asker);
    if (!host.runs()) return false;
    const ClusterState& state = host.scribe().agreement().state();
    const auto is_silent = [&](MemberId id) {
        const auto other = world.place(id);
        if (!other || *other == asker || state.member(id) == nullptr) return false;
        // A clone is not the machine that fell silent.
        return world.host(*other).machine() != state.member(id)->machine ||
               !learns_of(world, state, asker, *other);
    };
    const AgreedMember* member = state.member(world.host(target).self());
    return member != nullptr && std::ranges::any_of(member->contradictions, [&](const auto& one) {
               const bool was_another_bmc =
                   one.reported != BmcIdentity{} && one.reported != world.fences().identity(target);
               return one.device == device.name &&
                      (was_another_bmc || std::ranges::any_of(one.silenced, is_silent));
           });
}

}  // namespace

bool device_works(const World& world, std::size_t asker, std::size_t target,
                  const FenceDevice& device) {
    const FenceYard& yard = world.fences();
    return asker != target && yard.switched(target, device) == target &&
           !may_switch_another(world, asker, target, device) &&
           yard.takes(target) < device.timeout &&
           (device.run_by.empty() ||
            std::ranges::count(device.run_by, world.host(asker).self()) > 0) &&
           !yard.fails(asker, target, device.name) && !yard.refuses(asker, target, device.name);
}

bool is_wanted_on(const ClusterState& state, const GuardedVm& vm, MemberId member) {
    const VmSettings& asked = vm.settings;
    if (!asked.allowed.empty() && std::ranges::count(asked.allowed, member) == 0) return false;
    return asked.group.empty() || std::ranges::none_of(state.vms.list, [&](const GuardedVm& other) {
               return other.uuid != vm.uuid && other.settings.group == asked.group &&
                      (other.destination == member ||
                       (is_owned(state, other) && other.owner->member == member));
           });
}

std::optional<std::size_t> owner_of(const World& world, const ClusterState& state,
                                    const GuardedVm& vm) {
    return is_owned(state, vm) ? world.place(vm.owner->member) : std::nullopt;
}

// ---- What happens -------------------------------------------------------------------------------

void Circumstances::begin(const World& world) {
    if (!hosts_.empty()) return;
    hosts_.resize(world.size());
    last_ready_.resize(world.size());
    state_ = world.founded();
    survey_links(world);
}

void Circumstances::happened(const World& world, const Event& event) {
    if (world.vms() == 0) return;
    begin(world);
    survey_links(world);
    for (const std::size_t host : event.nodes) {
        follow_boot(world, host);
        if (event.verb != Verb::stop || world.host(host).leaves_at() == end_of_time) continue;
        OfHost& known = hosts_[host];
        known.has_left = true;
        known.goodbye_heard_by.clear();
        for (std::size_t peer = 0; peer < hosts_.size(); ++peer) {
            if (peer != host && world.host(peer).runs() &&
                carries(world, host, peer, Traffic::beats))
                known.goodbye_heard_by[peer] = world.host(peer).run();
        }
        if (!known.goodbye_heard_by.empty()) unheard_since_goodbye_.insert(host);
    }
}

bool Circumstances::is_goodbye_remembered(std::size_t host) const {
    return has_left(host) && std::ranges::any_of(at(host).goodbye_heard_by, [&](const auto& heard) {
               return is_in_quorum(heard.first) && at(heard.first).run == heard.second;
           });
}

void Circumstances::applied(const World& world, std::size_t host) {
    if (world.vms() == 0) return;
    begin(world);
    const ClusterState& theirs = world.host(host).scribe().agreement().state();
    if (theirs.index <= state_.index) return;
    if (theirs.armed != state_.armed) disarmed_at_ = world.now();
    state_ = theirs;
}

void Circumstances::agreed(const World& world, std::size_t, const agreement::Action& action) {
    const auto* applied = std::get_if<agreement::Applied>(&action);
    if (applied == nullptr || applied->index <= entry_seen_ || hosts_.empty()) return;
    entry_seen_ = applied->index;
    if (applied->outcome != EntryRefusal::none) return;
    if (const auto* release = std::get_if<VmReleased>(&applied->entry.body))
        released_.emplace(release->uuid, release->epoch);
    if (const auto* begun = std::get_if<FenceBegun>(&applied->entry.body))
        hosts_[world.place(begun->member).value()].is_unfenced = false;
    const auto* maintenance = std::get_if<MaintenanceSet>(&applied->entry.body);
    if (maintenance != nullptr && Clients::made(applied->entry.request))
        toggled_by_clients_.insert(maintenance->member);
}

void Circumstances::power_reported(const World& world, const FenceWork& work,
                                   agreement::Power power) {
    if (world.vms() == 0) return;
    begin(world);
    follow_boot(world, work.target);
    OfHost& known = hosts_[work.target];
    const std::string& device = work.order.device.name;
    if (power == agreement::Power::on && is_in_quorum(work.target))
        known.reported_on[{device, work.by}] = {work.run, world.now()};
    const bool is_off = !world.host(work.target).is_switched_on();
    const bool knows_on =
        known.known_on.contains(device) || known.reported_on.contains({device, work.by});
    if (power == agreement::Power::off && is_off && knows_on && !work.is_probe)
        known.has_answered_off = true;
    if (power == agreement::Power::off && !is_off) {
        std::erase_if(known.reported_on,
                      [&](const auto& one) { return one.first.first == device; });
        known.known_on.erase(device);
    }
}

void Circumstances::fencing(const World& world, const FenceWork& work) {
    if (world.vms() > 0 && work.order.device.proves == FenceProof::power &&
        world.host(work.target).is_switched_on())
        hosts_[work.target].was_switched_off = true;
}

void Circumstances::unfencing(const World& world, const StorageWork& work) {
    follow_boot(world, work.target);
    hosts_[work.target].is_unfenced = world.fences().takes(work.target) < work.order.device.timeout;
}

void Circumstances::sampled(const World& world) {
    if (world.vms() == 0) return;
    begin(world);
    voters_.clear();
    for (std::size_t host = 0; host < hosts_.size(); ++host) {
        follow_boot(world, host);
        const AgreedMember* member = state_.member(world.host(host).self());
        if (member != nullptr && member->votes == Vote::yes) voters_.push_back(host);
    }
    find_quorum(world);
    if (const auto coordinator = world.coordinator())
        coordinator_started_ = std::max(coordinator_started_, daemon_started(*coordinator));
    for (std::size_t host = 0; host < hosts_.size(); ++host) {
        if (unheard_since_goodbye_.contains(host) && !has_left(host) && is_heard(world, host))
            unheard_since_goodbye_.erase(host);
        follow_heartbeats(world, host);
        follow_lease(world, host);
        follow_power(world, host);
        follow_power_on(world, host);
        const Guard* guard = world.host(host).guard();
        if (is_in_quorum(host) && guard != nullptr && guard->runs() &&
            !guard->hypervisor().hangs(world.now()))
            last_ready_[host] = world.now();
    }
}

void Circumstances::follow_boot(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    OfHost& known = hosts_[host];
    if (machine.boot_tag() != known.boot_tag) {
        known = {};
        known.boot_tag = machine.boot_tag();
        known.lease_lapsed = known.booted = world.now();
        known.index_at_boot = state_.index;
    }
    if (!machine.runs() || machine.run() == known.run) return;
    known.run = machine.run();
    known.daemon_started = world.now();
    known.has_left = false;
}

/// Two daemons that have worked in one quorum for a second have heard each other.
void Circumstances::follow_heartbeats(const World& world, std::size_t host) {
    const auto is_settled = [&](std::size_t one) {
        return at(one).in_quorum && world.now() - *at(one).in_quorum >= 1s;
    };
    if (!is_settled(host)) return;
    for (std::size_t peer = 0; peer < hosts_.size(); ++peer) {
        if (is_settled(peer) && links_[host * hosts_.size() + peer].beats)
            hosts_[host].heard_by[peer] = at(peer).run;
    }
}

Moment Circumstances::first_beat_awaited(std::size_t host, std::size_t peer) const {
    const auto heard = at(peer).heard_by.find(host);
    if (heard != at(peer).heard_by.end() && heard->second == at(host).run) return {};
    // boot_grace counts from the first news of that boot, which may be relayed.
    return std::max(at(host).in_quorum.value_or(Moment{}), at(peer).booted) +
           state_.timing.boot_grace;
}

// ---- The quorum ---------------------------------------------------------------------------------

void Circumstances::survey_links(const World& world) {
    const auto both_ways = [&](std::size_t a, std::size_t b, Traffic traffic) {
        return a == b || (carries(world, a, b, traffic) && carries(world, b, a, traffic));
    };
    links_.clear();
    for (std::size_t a = 0; a < hosts_.size(); ++a) {
        for (std::size_t b = 0; b < hosts_.size(); ++b)
            links_.push_back({both_ways(a, b, Traffic::beats), both_ways(a, b, Traffic::bus)});
    }
}

bool Circumstances::is_working(const World& world, std::size_t host) const {
    const Host& machine = world.host(host);
    const AgreedMember* member = state_.member(machine.self());
    return machine.is_member() && machine.awake(world.now()) && member != nullptr &&
           member->join_state == AgreedMember::JoinState::joined && machine.told().may_send_beats &&
           machine.leaves_at() == end_of_time && machine.lag() <= state_.timing.path_limit / 2;
}

bool Circumstances::cooperate(const World& world, std::size_t a, std::size_t b) const {
    const Link& link = links_[a * hosts_.size() + b];
    return a == b || (link.beats && link.bus && world.in_touch(a, b));
}

void Circumstances::find_quorum(const World& world) {
    Nodes able;
    for (const std::size_t voter : voters_) {
        if (is_working(world, voter) && keeps_ledger(world, voter)) able.push_back(voter);
    }
    std::vector<unsigned> partners(hosts_.size());  // [host]: a bit for each of `able`
    for (std::size_t host = 0; host < hosts_.size(); ++host) {
        if (!is_working(world, host) || !keeps_ledger(world, host)) continue;
        for (std::size_t i = 0; i < able.size(); ++i)
            partners[host] |= cooperate(world, host, able[i]) ? 1U << i : 0;
    }
    // The largest group of which every two cooperate; of two such groups, the coordinator's.
    const auto leader = std::ranges::find(able, world.coordinator().value_or(hosts_.size()));
    const unsigned leads = leader == able.end() ? 0 : 1U << (leader - able.begin());
    const auto rank = [&](unsigned one) {
        return std::pair(std::popcount(one), (one & leads) != 0);
    };
    unsigned group = 0;
    for (unsigned tried = (1U << able.size()) - 1; tried > 0; --tried) {
        bool is_whole = rank(tried) > rank(group);
        for (std::size_t i = 0; i < able.size() && is_whole; ++i)
            is_whole = (tried >> i & 1) == 0 || (partners[able[i]] & tried) == tried;
        if (is_whole) group = tried;
    }
    Nodes together;
    for (std::size_t host = 0; host < hosts_.size(); ++host) {
        if (group != 0 && (partners[host] & group) == group) together.push_back(host);
    }
    has_quorum_ = 2 * static_cast<std::size_t>(std::popcount(group)) > state_.votes() &&
                  can_elect(world, together);
    for (std::size_t host = 0; host < hosts_.size(); ++host) {
        std::optional<Moment>& since = hosts_[host].in_quorum;
        if (!has_quorum_ || (partners[host] & group) != group)
            since.reset();
        else if (!since)
            since = world.now();
        if (!since) continue;
        OfHost& known = hosts_[host];
        // The manual says 10 s; a tenth is for clocks that drift.
        const Duration away = world.now() - std::max(known.last_in_quorum, known.daemon_started);
        if (since == world.now() && away > 9s) known.returned = world.now();
        known.last_in_quorum = world.now();
    }
}

/// The manual promises a power-on after a host's first failure, if a person has asked for that.
void Circumstances::follow_power_on(const World& world, std::size_t host) {
    // Longer than open orders last, and the pause after them.
    constexpr Duration power_on_takes = 3min;
    OfHost& known = hosts_[host];
    const AgreedMember* member = state_.member(world.host(host).self());
    bool is_due = known.was_switched_off && has_quorum_ && state_.level >= 5 &&
                  state_.armed == Armed::yes && state_.recovery && state_.recovery->power_on &&
                  member != nullptr && member->maintenance == Maintenance::off &&
                  member->failures.size() < 2 && !member->power_on && member->condemnation &&
                  member->condemnation->receipt == Receipt::power_off &&
                  member->condemnation->requested_by.empty();
    for (std::size_t asker = 0; is_due && asker < hosts_.size(); ++asker) {
        is_due = !is_in_quorum(asker) || std::ranges::all_of(state_.devices, [&](const auto& one) {
            return device_works(world, asker, host, one);
        });
    }
    if (!is_due) known.power_on_hindered = world.now();
    known.is_left_off = known.is_left_off || world.now() - known.power_on_hindered > power_on_takes;
}

bool Circumstances::lacks_host_left_off(const World& world) const {
    const auto count = [&](const auto& is_it) {
        return static_cast<std::size_t>(std::ranges::count_if(voters_, is_it));
    };
    const std::size_t working = count([&](std::size_t host) { return is_working(world, host); });
    const std::size_t left_off = count([&](std::size_t host) { return at(host).is_left_off; });
    return 2 * working <= state_.votes() && 2 * (working + left_off) > state_.votes();
}

Moment Circumstances::others_returned(std::size_t host) const {
    const Moment last = std::ranges::max_element(hosts_, {}, &OfHost::returned)->returned;
    return last > at(host).last_in_quorum ? last : Moment{};
}

bool Circumstances::is_heard(const World& world, std::size_t host) const {
    if (!world.host(host).is_member() || !world.host(host).awake(world.now())) return false;
    for (std::size_t other = 0; other < hosts_.size(); ++other) {
        if (is_in_quorum(other) && may_hear(world, host, other)) return true;
    }
    return false;
}

bool Circumstances::reports_to(const World& world, std::size_t from, std::size_t to) const {
    return std::ranges::any_of(world.cluster().members[from].paths, [&](PathId path) {
        return is_ip(world.cluster().paths[path.value].kind) &&
               share_path(world.cluster(), from, to, path) &&
               world.network().passes(from, to, path, Traffic::bus);
    });
}

// ---- Leases -------------------------------------------------------------------------------------

Duration deafness_borne(const Timing& timing) {
    return std::min(timing.lease, std::max<Duration>(30s, 3 * timing.condemn_after));
}

/// A voter hears the host directly, or through members that relay heartbeats and their grants.
bool Circumstances::reaches_grantors(const World& world, std::size_t host,
                                     const Nodes& without) const {
    const auto relays = [&](std::size_t one) {
        return one == host || (world.host(one).is_member() && world.host(one).awake(world.now()));
    };
    Nodes connected{host};
    for (std::size_t next = 0; next < connected.size(); ++next) {
        const std::size_t near = connected[next];
        if (!relays(near)) continue;
        for (std::size_t far = 0; far < hosts_.size(); ++far) {
            if (std::ranges::count(connected, far) > 0 || !world.host(far).runs()) continue;
            if (std::ranges::count(without, far) > 0) continue;
            const auto passes = near == host ? may_hear : may_relay;
            if (passes(world, near, far) && passes(world, far, near)) connected.push_back(far);
        }
    }
    const auto reached = std::ranges::count_if(
        voters_, [&](std::size_t voter) { return std::ranges::count(connected, voter) > 0; });
    return 2 * static_cast<std::size_t>(reached) >= state_.votes();
}

/// A lease is certain once enough voters could grant it for a while. A quarter of its length is
/// left to clocks that drift, and to the guard, which hears of it only now and then.
void Circumstances::follow_lease(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    const Timing& timing = state_.timing;
    const Moment now = world.now();
    OfHost& known = hosts_[host];
    const AgreedMember* member = state_.member(machine.self());
    const bool is_condemned = member == nullptr || member->condemnation.has_value();
    const auto grants = [&](std::size_t voter) {
        return is_working(world, voter) && links_[host * hosts_.size() + voter].beats &&
               (voter == host || world.in_touch(host, voter)) &&
               would_grant(world.host(voter), machine);
    };
    const bool is_granted =
        !is_condemned && is_working(world, host) && member->boot_tag == machine.boot_tag() &&
        2 * static_cast<std::size_t>(std::ranges::count_if(voters_, grants)) >= state_.votes();
    if (!is_granted)
        known.granted_since.reset();
    else if (!known.granted_since)
        known.granted_since = now;
    const Duration settling = timing.path_limit + 4 * timing.beat_interval + 1s;
    if (is_granted && now - *known.granted_since >= settling)
        known.lease_certain_until = now - settling + timing.lease * 3 / 4;
    if (is_condemned || (machine.runs() && !would_grant(machine, machine)))
        known.lease_certain_until = {};
    if (now >= known.lease_certain_until) known.lease_lapsed = now;
    const Duration left = machine.runs() ? machine.lease_remaining(now) : Duration();
    if (left > Duration::zero() && now + left > std::exchange(known.lease_ends, now + left) + 50ms)
        known.lease_renewed = now;

    const bool has_heard = known.in_quorum && !is_condemned &&
                           now - std::max(*known.in_quorum, disarmed_at_) >= disarming_takes;
    known.is_disarmed = state_.armed == Armed::no && (known.is_disarmed || has_heard);
}

// ---- What the ledger and the devices say --------------------------------------------------------

void Circumstances::follow_power(const World& world, std::size_t host) {
    OfHost& known = hosts_[host];
    if (world.host(host).is_switched_on()) known.last_powered = world.now();
    if (state_.armed == Armed::no || !known.in_quorum) return;
    for (const auto& [key, answer] : known.reported_on) {
        const auto& [device, asker] = key;
        const std::optional<Moment>& asker_since = hosts_[asker].in_quorum;
        if (asker_since && answer.run == world.host(asker).run() &&
            world.now() - std::max({answer.when, *asker_since, *known.in_quorum}) >=
                recording_takes)
            known.known_on.insert(device);
    }
}

bool Circumstances::is_reported_off(const World& world, const AgreedMember& member) const {
    const auto host = world.place(member.id);
    if (!host || world.host(*host).is_switched_on()) return false;
    const auto says_off = [&](const FenceDevice& device) {
        for (std::size_t asker = 0; asker < hosts_.size(); ++asker) {
            const auto heard = at(*host).reported_on.find({device.name, asker});
            const bool knows_on = at(*host).known_on.contains(device.name) ||
                                  (heard != at(*host).reported_on.end() &&
                                   heard->second.run == world.host(asker).run());
            if (knows_on && is_in_quorum(asker) && device_works(world, asker, *host, device))
                return true;
        }
        return false;
    };
    return std::ranges::any_of(member.fence.levels, [&](const FenceLevel& level) {
        std::size_t saying = 0;
        for (const FenceMethod& part : level) {
            const FenceDevice* device = state_.device(part.device);
            if (device == nullptr || device->proves != FenceProof::power) continue;
            if (!says_off(*device)) return false;
            ++saying;
        }
        return saying > 0;
    });
}

bool Circumstances::is_in_maintenance(const AgreedMember& member) const {
    return member.maintenance == Maintenance::on && !toggled_by_clients_.contains(member.id);
}

}  // namespace inquest::sim
