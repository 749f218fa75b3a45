#include "rdma/pulse_exchange.hpp"

#include "heartbeat/base/service/clocks.hpp"

#include <algorithm>
#include <cerrno>
#include <utility>

namespace inquest::rdma {
namespace {

/// Connections that a peer may have open to this node: its two, and what is left of older ones.
constexpr std::size_t exhibits_max = 2 * connections;
static_assert(Window::bytes_max >= shown_bytes);

}  // namespace

Result<void> PulseExchange::open(ibv_context* card) {
    bell_.reset(ibv_create_comp_channel(card));
    if (!bell_) return failed(errno);
    never_block(bell_->fd);
    constexpr int room = 4 * static_cast<int>(members_max * connections);
    completed_.reset(ibv_create_cq(card, room, nullptr, bell_.get(), 0));
    if (!completed_) return failed(errno);
    const int error = ibv_req_notify_cq(completed_.get(), 0);
    return error == 0 ? Result<void>{} : failed(error);
}

void PulseExchange::update_from(const CardPeers& wanted) {
    peers_.update_from(wanted);
    std::erase_if(exhibits_,
                  [&](const Exhibited& each) { return peers_.find(each.to) == nullptr; });
}

// ---- Connections --------------------------------------------------------------------------------

void PulseExchange::accept(MemberId reader, End request) {
    const auto is_its = [&](const Exhibited& each) { return each.to == reader; };
    if (std::count_if(exhibits_.begin(), exhibits_.end(), is_its) >=
        static_cast<std::ptrdiff_t>(exhibits_max))
        exhibits_.erase(std::find_if(exhibits_.begin(), exhibits_.end(), is_its));
    auto shown = Exhibit::open(std::move(request), completed_.get(), std::span(line_.shown.bytes));
    if (shown) exhibits_.push_back({reader, std::move(*shown)});
}

void PulseExchange::take(const News& news, Instant now) {
    for (Peer& peer : peers_) {
        for (std::size_t connection = 0; connection < connections; ++connection) {
            const auto& window = peer.windows[connection];
            if (window && window->is(news.end))
                return take_window_event(peer, connection, news, now);
        }
    }
    if (news.what == RDMA_CM_EVENT_DISCONNECTED)
        std::erase_if(exhibits_, [&](const Exhibited& each) { return each.what->is(news.end); });
}

void PulseExchange::take_window_event(Peer& peer, std::size_t connection, const News& news,
                                      Instant now) {
    Window& window = *peer.windows[connection];
    const bool goes_on = (news.what == RDMA_CM_EVENT_ADDR_RESOLVED && window.find_route()) ||
                         (news.what == RDMA_CM_EVENT_ROUTE_RESOLVED && window.connect(hello_)) ||
                         (news.what == RDMA_CM_EVENT_ESTABLISHED && window.connected(news.words()));
    if (news.what == RDMA_CM_EVENT_DISCONNECTED) report_closed(peer.peer.id, now);
    if (!goes_on) return peer.lose(connection);
    if (news.what == RDMA_CM_EVENT_ESTABLISHED) peer.reader.connected(connection);
}

bool PulseExchange::open_window(Peer& peer, std::size_t connection) {
    auto window = Window::open({events_, completed_.get(), source_}, peer.peer.at);
    if (window) peer.windows[connection] = std::move(*window);
    return window.has_value();
}

void PulseExchange::Peer::lose(std::size_t connection) {
    windows[connection].reset();
    reads[connection] = {};
    reader.lost(connection);
}

// ---- Reads --------------------------------------------------------------------------------------

void PulseExchange::begin_reads(Instant now) {
    const Duration interval(line_.pulse_every.load());
    while (const MemberId* const wanted = line_.boxes_wanted.first()) {
        if (Peer* const peer = peers_.find(*wanted)) peer->wants_box = true;
        line_.boxes_wanted.drop();
    }
    for (Peer& peer : peers_) {
        for (;;) {
            const auto next = peer.reader.next(now, {interval, interval});
            if (next.task == PulseReader::Task::nothing) break;
            const bool begun = next.task == PulseReader::Task::connect
                                   ? open_window(peer, next.connection)
                                   : read(peer, next.connection);
            if (!begun) peer.lose(next.connection);
        }
    }
}

bool PulseExchange::read(Peer& peer, std::size_t connection) {
    peer.reads[connection] = {++read_number_, boot_now()};
    const std::size_t bytes = peer.wants_box ? shown_bytes : wire::pulse_bytes;
    return peer.windows[connection]->read(read_number_, bytes).has_value();
}

Result<void> PulseExchange::finish_reads(Instant now, bool is_readable) {
    if (is_readable) {
        ibv_cq* rung = nullptr;
        void* context = nullptr;
        if (ibv_get_cq_event(bell_.get(), &rung, &context) == 0) ibv_ack_cq_events(rung, 1);
        if (ibv_req_notify_cq(completed_.get(), 0) != 0) return failed(EIO);
    }
    int count = 0;
    for (ibv_wc done{}; (count = ibv_poll_cq(completed_.get(), 1, &done)) > 0;) {
        // This node could not send, so it must not disconnect now either (Card::serve).
        if (done.status == IBV_WC_LOC_QP_OP_ERR) return failed(EIO);
        finish(done, now);
    }
    return count == 0 ? Result<void>{} : failed(EIO);
}

void PulseExchange::finish(const ibv_wc& done, Instant now) {
    for (Peer& peer : peers_) {
        const auto found = std::find_if(peer.reads.begin(), peer.reads.end(),
                                        [&](const Read& one) { return one.number == done.wr_id; });
        if (done.wr_id == 0 || found == peer.reads.end()) continue;
        const auto connection = static_cast<std::size_t>(found - peer.reads.begin());
        if (done.status != IBV_WC_SUCCESS) return peer.lose(connection);
        peer.reader.answered(connection);
        const auto seen = peer.windows[connection]->seen();
        report_pulse(peer.peer.id, seen, found->begun, now);
        if (peer.wants_box && done.byte_len == shown_bytes) report_box(peer, seen);
        *found = {};
        return;
    }
}

// ---- To the event loop --------------------------------------------------------------------------

void PulseExchange::report_closed(MemberId peer, Instant now) {
    PeerClosed* const place = line_.closed.place();
    if (place == nullptr) return;
    *place = {peer, now};
    line_.closed.put();
    line_.bell_back.ring();
}

void PulseExchange::report_pulse(MemberId peer, std::span<const std::byte> seen, Instant begun,
                                 Instant now) {
    PulseRead* const to = line_.read.place();
    if (to == nullptr) return;
    to->begun = begun;
    to->ended = now;
    to->peer = peer;
    std::copy_n(seen.begin(), to->bytes.size(), to->bytes.begin());
    line_.read.put();
    line_.bell_back.ring();
    ++line_.pulses;
}

void PulseExchange::report_box(Peer& peer, std::span<const std::byte> seen) {
    BoxRead* const to = line_.boxes.place();
    if (to == nullptr) return;
    to->peer = peer.peer.id;
    std::copy_n(seen.begin() + wire::pulse_bytes, to->bytes.size(), to->bytes.begin());
    line_.boxes.put();
    peer.wants_box = false;
}

}  // namespace inquest::rdma
