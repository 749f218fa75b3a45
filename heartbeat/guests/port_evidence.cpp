#include "heartbeat/guests/port_evidence.hpp"

#include "heartbeat/core/detector/fault_side.hpp"

#include <fmt/format.h>

namespace inquest::guests {
namespace {

/// A peer's kernel repeats its ARP request every second.
constexpr Duration arp_counts_for = std::chrono::seconds(4);
static_assert(arp_counts_for < uplink_settle_time, "a peer's last frame must not prove a loss");

}  // namespace

OwnSilence own_silence(std::size_t path, const Matrix& matrix, const Roster& roster, Instant now) {
    const FaultSide side = fault_side(path, matrix, roster, now);
    if (side.node != roster.self()) return OwnSilence::none;
    if (side.kind == FaultSide::Kind::heard_by_nobody) return OwnSilence::mute;
    return side.kind == FaultSide::Kind::one_node || side.kind == FaultSide::Kind::hears_nobody
               ? OwnSilence::deaf
               : OwnSilence::none;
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
