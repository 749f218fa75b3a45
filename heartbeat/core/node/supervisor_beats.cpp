#include "heartbeat/core/node/supervisor_beats.hpp"

#include <algorithm>

namespace inquest {

void SupervisorBeats::on_daemon_alive(const std::optional<BeatHandover>& beat_state) {
    beat_state_ = beat_state;
    fall_silent();
}

void SupervisorBeats::daemon_died(Instant now) {
    // One that died before it spoke is under the grace of the one before.
    if (ends_ || !beat_state_) return;
    if (excused_ && now - *excused_ < supervisor_rest) return;
    excused_ = now;
    ends_ = after(now, beat_state_->restart_grace);
    schedule_.emplace(beat_state_->beat_interval, beat_state_->paths, now, beat_state_->boot_tag);
    spoke_ = false;
}

void SupervisorBeats::step(Instant now, Actions& out) {
    if (!ends_) return;
    if (now >= *ends_) return on_daemon_alive(std::nullopt);
    // Nobody shall wait longer for the first one than for any beat.
    for (std::uint8_t i = 0; !spoke_ && i < beat_state_->paths; ++i) send(schedule_->hurry(), out);
    spoke_ = true;
    while (now >= schedule_->due()) send(schedule_->take(now), out);
}

Instant SupervisorBeats::next_deadline() const {
    if (!ends_) return never;
    return spoke_ ? std::min(*ends_, schedule_->due()) : Instant{};
}

void SupervisorBeats::fall_silent() {
    ends_.reset();
    schedule_.reset();
}

void SupervisorBeats::send(Schedule::Slot slot, Actions& out) const {
    const auto& spoken = beat_state_->sends_on;
    if (std::find(spoken.begin(), spoken.end(), slot.path) == spoken.end()) return;
    Beat& beat = std::get<SendBeat>(out.emplace_back(SendBeat{})).beat;
    beat.sender = beat_state_->self;
    beat.path = slot.path;
    beat.incarnation = beat_state_->incarnation;
    beat.session = beat_state_->session;
    beat.sequence = Sequence(supervisor_sequence_min + slot.sequence.value);
    beat.boot_tag = beat_state_->boot_tag;
    beat.config_hash = beat_state_->config_hash;
    beat.restarting = true;
    beat.paths = beat_state_->paths;
    // It hears nobody, and says so.
    for (const MemberId peer : beat_state_->peers) {
        PeerRow row;
        row.peer = peer;
        row.cells.resize(beat_state_->paths);
        beat.row.push_back(row);
    }
}

}  // namespace inquest
