#include "heartbeat/guests/port_evidence.hpp"

#include "heartbeat/core/detector/bond_reading.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace inquest::guests {
namespace {

/// A peer's kernel repeats its ARP request every second.
constexpr Duration arp_counts_for = std::chrono::seconds(4);
static_assert(arp_counts_for < uplink_settle_time, "a peer's last frame must not prove a loss");

/// The heartbeats that pass on one path, among the nodes whose views are current.
struct Hearing {
    std::size_t path;
    const Matrix& matrix;
    std::vector<std::size_t> living{};

    PathStatus status(std::size_t from, std::size_t to) const {
        const auto& cells = matrix.view(to).of[from].cells;
        return from != to && path < cells.size() ? cells[path] : off_status;
    }
    bool is_heard(std::size_t from) const {
        return std::ranges::any_of(living, [&](std::size_t to) { return passes(from, to); });
    }
    bool hears(std::size_t to) const {
        return std::ranges::any_of(living, [&](std::size_t from) { return passes(from, to); });
    }
    bool has_partner(std::size_t node) const {
        return std::ranges::any_of(
            living, [&](std::size_t other) { return passes(node, other) && passes(other, node); });
    }
    bool passes(std::size_t from, std::size_t to) const {
        return one_way_passage(status(from, to)) == Passage::works;
    }
    bool fails(std::size_t from, std::size_t to) const {
        const PathStatus cell = status(from, to);
        return cell != off_status && one_way_passage(cell) == Passage::fails;
    }
};

}  // namespace

OwnSilence own_silence(std::size_t path, const Matrix& matrix, const Roster& roster, Instant now) {
    Hearing on{path, matrix};
    for (std::size_t node = 0; node < roster.size(); ++node) {
        if (matrix.current(node, now)) on.living.push_back(node);
    }
    // A third node must show that the fault is not the peer's.
    const std::size_t self = roster.self();
    for (const std::size_t peer : on.living) {
        if (on.fails(peer, self) && on.has_partner(peer) && !on.hears(self))
            return OwnSilence::deaf;
    }
    for (const std::size_t peer : on.living) {
        if (on.fails(self, peer) && on.has_partner(peer) && !on.is_heard(self))
            return OwnSilence::mute;
    }
    const bool fails = std::ranges::any_of(
        on.living, [&](std::size_t peer) { return on.fails(peer, self) || on.fails(self, peer); });
    return fails && !on.has_partner(self) ? OwnSilence::unclear : OwnSilence::none;
}

Uplink PortEvidence::judge(const Suspect& suspect, const PortTraffic& traffic, Instant now) {
    if (!began_) began_ = now;
    if (traffic.has_frames) frame_at_ = now;
    if (traffic.has_answer) answer_at_ = now;
    if (traffic.hears_peers) peer_at_ = now;
    const auto is_recent = [&](std::optional<Instant> when, Duration window) {
        return when && now - *when < window;
    };
    if (is_recent(answer_at_, arp_counts_for)) return {Uplink::State::good};
    if (suspect.is_bond && is_recent(began_, bond_mending_time)) return {.is_mending = true};
    const bool is_deaf = traffic.is_listening && !is_recent(frame_at_, frame_counts_for);
    const bool is_mute = traffic.has_asked && is_recent(peer_at_, arp_counts_for);
    if (!is_deaf && !is_mute) return {};
    return {.state = Uplink::State::lost,
            .why = fmt::format("{} is silent, and {} {} nothing", suspect.path, suspect.port,
                               is_deaf ? "receives" : "sends"),
            .is_closed = true};
}

}  // namespace inquest::guests
