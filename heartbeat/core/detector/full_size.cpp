#include "heartbeat/core/detector/full_size.hpp"

#include <algorithm>

namespace inquest {
namespace {

/// While full-size frames are lost, a repair or a change of the bond's leg must show soon.
constexpr Duration size_retry_interval = std::chrono::seconds(1);
constexpr Duration size_results_last = std::chrono::seconds(15);
/// The probes of one tick must leave room for heartbeats in the path's send buffer.
constexpr std::size_t size_burst_bytes = 32 * std::size_t{1024};
constexpr std::uint32_t ip_packet_bytes_max = 65535;

}  // namespace

std::uint16_t FullSizeWatch::Track::bytes() const { return std::min(mtu, results.peer_mtu); }

bool FullSizeWatch::Track::is_in_doubt() const {
    return results.misses > 0 && results.inbound != FullSize::lost;
}

Instant FullSizeWatch::Track::due_at() const {
    if (!sent_at) return Instant{};
    if (has_news) return *sent_at;
    const bool is_sound = results.misses == 0 && results.outbound.state != FullSize::lost;
    const bool is_urged = results.outbound.is_in_doubt && *sent_at - heard_at < size_retry_interval;
    if (is_urged) return *sent_at;
    return *sent_at + (is_sound ? calm_interval : size_retry_interval);
}

void FullSizeWatch::Track::count(const SizeProbe& probe) {
    const FullSize before = results.inbound;
    const bool was_in_doubt = is_in_doubt();
    if (probe.is_long) {
        results.misses = 0;
        results.inbound = FullSize::passes;
    } else if (newest_long < probe.stamp && before != FullSize::lost) {
        if (++results.misses == misses_max) results.inbound = FullSize::lost;
    }
    has_news = has_news || results.inbound != before || was_in_doubt || is_in_doubt();
}

void FullSizeWatch::set_targets(const std::vector<Target>& targets) {
    auto before = std::exchange(paths_, {});
    for (const Target& target : targets) {
        Tracks& tracks = paths_[target.path];
        tracks.insert(before[target.path].extract(target.peer));
        Track& track = tracks[target.peer];
        track.is_multicast = target.is_multicast;
        const auto mtu = static_cast<std::uint16_t>(std::min(target.mtu, ip_packet_bytes_max));
        if (std::exchange(track.mtu, mtu) == mtu) continue;
        track.results = {};
        track.has_news = true;
    }
}

std::vector<FullSizeWatch::Send> FullSizeWatch::take_due(Instant now, const InboundLoss& loss) {
    std::vector<Send> out;
    for (auto& [path, tracks] : paths_) {
        for (auto& [peer, track] : tracks) {
            if (now - track.heard_at > size_results_last) track.results = {};
        }
        send_on(path, tracks, now, out);
    }
    for (Send& send : out) {
        for (SizeProbe::Row& row : send.probe.rows)
            row.loss_percent = static_cast<std::uint8_t>(loss(send.probe.path, row.peer) * 100);
    }
    return out;
}

void FullSizeWatch::send_on(PathId path, Tracks& tracks, Instant now, std::vector<Send>& out) {
    std::vector<std::pair<Instant, MemberId>> due;
    for (const auto& [peer, track] : tracks) {
        if (track.due_at() <= now) due.emplace_back(track.due_at(), peer);
    }
    std::ranges::sort(due);
    std::size_t burst = 0;
    for (const auto& [since, peer] : due) {
        const Track& track = tracks.at(peer);
        if (track.sent_at == now || burst >= size_burst_bytes) continue;
        ++stamp_.pair;
        SizeProbe probe{self_, path, stamp_, track.mtu, track.bytes()};
        for (auto& [id, reached] : tracks) {
            if (id != peer && !(track.is_multicast && reached.bytes() == probe.bytes)) continue;
            probe.rows.push_back({id, reached.results.inbound, reached.is_in_doubt()});
            reached.sent_at = now;
            reached.has_news = false;
        }
        burst += probe.bytes;
        if (probe.bytes > 0) {
            out.push_back({peer, probe});
            out.back().probe.is_long = true;
        }
        out.push_back({peer, std::move(probe)});
    }
}

void FullSizeWatch::heard(const SizeProbe& probe, Instant now) {
    const auto row = std::ranges::find(probe.rows, self_, &SizeProbe::Row::peer);
    if (row == probe.rows.end() || find(probe.path, probe.sender) == nullptr) return;
    Track& track = paths_[probe.path][probe.sender];
    SizeProbe::Stamp& newest = probe.is_long ? track.newest_long : track.newest_short;
    if (probe.stamp <= newest) return;
    newest = probe.stamp;
    track.heard_at = now;
    if (track.results.peer_mtu != probe.mtu) {
        track.results = {.peer_mtu = probe.mtu};
        track.has_news = true;
    }
    track.results.outbound = *row;
    if (probe.bytes > 0 && probe.bytes == track.bytes()) track.count(probe);
}

const FullSizeWatch::Track* FullSizeWatch::find(PathId path, MemberId peer) const {
    const auto tracks = paths_.find(path);
    if (tracks == paths_.end()) return nullptr;
    const auto track = tracks->second.find(peer);
    return track == tracks->second.end() ? nullptr : &track->second;
}

FullSize FullSizeWatch::state(PathId path, MemberId peer) const {
    const Track* track = find(path, peer);
    if (track == nullptr) return FullSize::unknown;
    const FullSize in = track->results.inbound;
    const FullSize out = track->results.outbound.state;
    if (in == FullSize::lost || out == FullSize::lost) return FullSize::lost;
    return in == out ? in : FullSize::unknown;
}

std::uint16_t FullSizeWatch::bytes(PathId path, MemberId peer) const {
    const Track* track = find(path, peer);
    return track == nullptr ? std::uint16_t{0} : track->bytes();
}

double FullSizeWatch::outbound_loss(PathId path, MemberId peer) const {
    const Track* track = find(path, peer);
    return track == nullptr ? 0.0 : track->results.outbound.loss_percent / 100.0;
}

}  // namespace inquest
