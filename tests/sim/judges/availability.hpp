// What the judges Runs, No harm and Truth have measured, in one run or in many.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"

#include <array>
#include <cstdint>
#include <string_view>

namespace inquest::sim {

/// What a second of downtime is booked as. All but the first and the last are causes.
enum class Downtime : std::uint8_t {
    within_bound,
    no_quorum,
    no_level,
    no_node_fits,
    disarmed,
    persons_turn,
    start_order,
    boot,
    guest_fault,
    not_asked,
    host_needed,
    migration,
    held_writes,
    stale_watch,
    move_limit,
    going_down,
    no_cause,
};

constexpr std::string_view word(Downtime downtime) {
    switch (downtime) {
        case Downtime::within_bound: return "recovery within the bound";
        case Downtime::no_quorum: return "no quorum";
        case Downtime::no_level: return "no level can fence";
        case Downtime::no_node_fits: return "no node fits";
        case Downtime::disarmed: return "disarmed";
        case Downtime::persons_turn: return "a person's turn";
        case Downtime::start_order: return "it starts after another VM";
        case Downtime::boot: return "the guest boots";
        case Downtime::guest_fault: return "a fault in the guest";
        case Downtime::not_asked: return "nobody has allowed the remedy";
        case Downtime::host_needed: return "its host cannot be spared";
        case Downtime::migration: return "a migration takes its time";
        case Downtime::held_writes: return "no guest shows that held writes would pass elsewhere";
        case Downtime::stale_watch: return "Ceph still counts a dead client";
        case Downtime::move_limit: return "three moves within an hour";
        case Downtime::going_down: return "the cluster goes down";
        case Downtime::no_cause: return "NO CAUSE";
    }
    return "?";
}

/// The closed list of reasons to end a guest, or to reset or switch off a host.
enum class HarmReason : std::uint8_t {
    lease_ended,
    condemned,
    person_asked,
    shutdown,
    going_down,
    misplaced,
    host_stood_still,
    lost_storage,
    unreachable,
    guest_failed,
    no_reason,
};

constexpr std::string_view word(HarmReason reason) {
    switch (reason) {
        case HarmReason::lease_ended: return "the lease has ended";
        case HarmReason::condemned: return "a condemned owner is fenced";
        case HarmReason::person_asked: return "a person has asked";
        case HarmReason::shutdown: return "the machine shuts down";
        case HarmReason::going_down: return "a shutdown takes its lease or its storage";
        case HarmReason::misplaced: return "it runs where it must not";
        case HarmReason::host_stood_still: return "the host has stood still";
        case HarmReason::lost_storage: return "the host has lost its storage";
        case HarmReason::unreachable: return "nobody has reached the guest for 30 s";
        case HarmReason::guest_failed: return "the guest is unhealthy, or has crashed too often";
        case HarmReason::no_reason: return "NO REASON";
    }
    return "?";
}

struct Availability {
    Duration wanted{};  ///< summed over all VMs
    std::array<Duration, word_count<Downtime>()> downtime{};
    Duration behind_cut{};  ///< a second guest of a VM has executed on a host that is cut off
    std::uint64_t outages = 0;
    std::uint64_t undecided = 0;  ///< outages that were within their bound when the run ended
    std::array<std::uint64_t, word_count<HarmReason>()> harms{};
    std::uint64_t claims = 0;          ///< states of `vm list` that were compared with a hypervisor
    std::uint64_t unknown = 0;         ///< states that claimed nothing
    std::uint64_t alerts = 0;          ///< alerts that were due on a node, one for each outage
    std::uint64_t ordered_starts = 0;  ///< of VMs with --after
    std::uint64_t wished_starts = 0;   ///< of VMs with a wish for placement
    std::uint64_t orderly_stops = 0;   ///< of VMs that go down with the cluster
    std::uint64_t returns = 0;         ///< starts of VMs whose last node is back
    std::uint64_t failbacks = 0;
    std::uint64_t affinity_moves = 0;

    Duration& of(Downtime kind) { return downtime[static_cast<std::size_t>(kind)]; }
    std::uint64_t& of(HarmReason reason) { return harms[static_cast<std::size_t>(reason)]; }

    void add(const Availability& other) {
        wanted += other.wanted;
        for (std::size_t i = 0; i < downtime.size(); ++i) downtime[i] += other.downtime[i];
        behind_cut += other.behind_cut;
        outages += other.outages;
        undecided += other.undecided;
        for (std::size_t i = 0; i < harms.size(); ++i) harms[i] += other.harms[i];
        claims += other.claims;
        unknown += other.unknown;
        alerts += other.alerts;
        ordered_starts += other.ordered_starts;
        wished_starts += other.wished_starts;
        orderly_stops += other.orderly_stops;
        returns += other.returns;
        failbacks += other.failbacks;
        affinity_moves += other.affinity_moves;
    }
};

}  // namespace inquest::sim
