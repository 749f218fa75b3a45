// Any message on the line between a daemon and its supervisor: an order, news, a last will, or none
// of them; of one sort alone, and of exactly one form. A supervisor that has taken a last will says
// only what has a form on the wire.
#include "heartbeat/base/assert.hpp"
#include "heartbeat/core/node/supervisor_beats.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/wire/beats/beat_codec.hpp"
#include "heartbeat/wire/beats/beat_handover.hpp"
#include "heartbeat/wire/local/watchdog_line.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <variant>

namespace {

using namespace inquest;
using namespace std::chrono_literals;

void one_form(const wire::Bytes& again, std::span<const std::byte> bytes) {
    INQUEST_ASSERT(std::ranges::equal(again, bytes));
}

/// A longer interval than any configuration allows overflows the schedule.
void speak_for(const BeatHandover& beat_state) {
    if (beat_state.beat_interval > beat_interval_max) return;
    SupervisorBeats supervisor;
    supervisor.on_daemon_alive(beat_state);
    supervisor.daemon_died(at(1s));
    Actions actions;
    for (const Instant now : {at(1s), at(1s + beat_state.beat_interval / 2)}) {
        supervisor.step(now, actions);
        for (const Action& action : actions)
            INQUEST_ASSERT(wire::sound(std::get<SendBeat>(action).beat));
        actions.clear();
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::span<const std::byte> bytes = std::as_bytes(std::span(data, size));
    const auto order = wire::decode_watchdog_order(bytes);
    const auto news = wire::decode_watchdog_reply(bytes);
    const auto handover_message = wire::decode_beat_handover(bytes);
    const bool last_word = size == 1 && bytes[0] == wire::exit_notice;
    INQUEST_ASSERT(
        order.has_value() + news.has_value() + handover_message.has_value() + last_word <= 1);
    if (order) one_form(wire::encode(*order), bytes);
    if (news) one_form(wire::encode(*news), bytes);
    if (handover_message) one_form(wire::encode(*handover_message), bytes);
    if (handover_message && *handover_message) speak_for((*handover_message)->beat_state);
    return 0;
}
