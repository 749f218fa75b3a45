#include "heartbeat/daemon/events/history_replica.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/files/whole_file.hpp"
#include "heartbeat/incidents/history_exchange.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

namespace inquest::daemon {
namespace {

constexpr std::size_t history_outbox_max = 256;
constexpr std::size_t history_messages_at_once = 16;
/// The marks of a failover share one write, which leaves the disk to the ledger meanwhile.
constexpr std::chrono::seconds history_save_delay{10};

}  // namespace

HistoryReplica::HistoryReplica(const std::filesystem::path& state, const std::filesystem::path& run)
    : stored_file_(state / incidents::vm_history_file),
      public_file_(run / incidents::vm_history_file) {
    history_.merge(files::read_whole(stored_file_, incidents::vm_history_bytes_max).value_or(""));
    saved_revision_ = history_.revision();
    publish();
}

std::vector<HistoryMessage> HistoryReplica::take(const HistoryRound& round) {
    for (const HistoryMessage& message : round.received) {
        for (std::string& answer : take_history_message(history_, message.text))
            outbox_.push_back({message.peer, std::move(answer)});
    }
    if (round.survey) history_.record(*round.survey);
    const std::uint64_t revision = history_.revision();
    for (const incidents::HistoryNote& note : round.notes) history_.record_own(note, round.time);
    // A node without a quorum may be reset at any moment.
    if (revision != history_.revision()) save_at_ = Moment::min();
    const bool has_turn = round.offer_to != no_member_id;
    if (has_turn && outbox_.empty()) outbox_.push_back({round.offer_to, history_offer(history_)});
    if ((has_turn || round.survey || !round.notes.empty()) &&
        public_revision_ != history_.revision())
        publish();
    const Moment now = std::chrono::steady_clock::now();
    if (saved_revision_ != history_.revision())
        save_at_ = std::min(save_at_, now + history_save_delay);
    if (now >= save_at_) save();

    // The newest answers are the closest to the missing marks. A later offer finds the rest again.
    while (outbox_.size() > history_outbox_max) outbox_.pop_front();
    std::vector<HistoryMessage> due;
    for (; !outbox_.empty() && due.size() < history_messages_at_once; outbox_.pop_back())
        due.push_back(std::move(outbox_.back()));
    return due;
}

void HistoryReplica::save() {
    save_at_ = Moment::max();
    if (saved_revision_ != history_.revision() &&
        files::write_whole(stored_file_, history_.text(), files::Readers::everybody))
        saved_revision_ = history_.revision();
}

/// Without the copy `inquest report` uses this node's events, which is better than a stale copy.
void HistoryReplica::publish() {
    std::error_code ignored;
    if (!history_.records().empty() &&
        files::write_whole(public_file_, history_.text(), files::Readers::everybody))
        public_revision_ = history_.revision();
    else if (public_file_ != stored_file_)
        std::filesystem::remove(public_file_, ignored);
}

}  // namespace inquest::daemon
