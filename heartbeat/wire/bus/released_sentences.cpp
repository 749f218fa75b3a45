#include "heartbeat/wire/bus/released_sentences.hpp"

namespace inquest::wire {

PowerReply power_reply_of(std::string_view sentence) {
    if (sentence == status_on) return PowerReply::on;
    if (sentence == status_off) return PowerReply::off;
    if (sentence == was_preempted) return PowerReply::preempted;
    return sentence == was_off_before ? PowerReply::already_off : PowerReply::none;
}

std::string released_sentence(PowerReply power, const std::string& sentence) {
    switch (power) {
        case PowerReply::on: return status_on;
        case PowerReply::off: return status_off;
        case PowerReply::already_off: return was_off_before;
        case PowerReply::preempted: return was_preempted;
        case PowerReply::none: break;
    }
    return sentence;
}

}  // namespace inquest::wire
