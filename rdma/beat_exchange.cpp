#include "rdma/beat_exchange.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace inquest::rdma {

BeatExchange::BeatExchange(CardLine& line, rdma_event_channel* events,
                           const paths::Endpoint& source, std::unique_ptr<Datagrams> datagrams,
                           Instant now)
    : line_(line),
      events_(events),
      source_(source),
      emptied_(now),
      datagrams_(std::move(datagrams)) {}

Hello BeatExchange::hello() const {
    return {line_.options.cluster, line_.options.self, datagrams_->pair()};
}

// ---- Addresses ----------------------------------------------------------------------------------

void BeatExchange::Peer::give_up() {
    question.reset();
    known.not_answered();
}

/// Asking back at every request would keep two nodes asking each other for ever.
void BeatExchange::answer(End request, const Hello& said) {
    Peer& peer = *peers_.find(said.from);
    if (!peer.to || peer.to->pair != said.pair) peer.known.doubt();
    rdma_conn_param reply{};
    reply.qp_num = datagrams_->pair();
    static_cast<void>(rdma_accept(request.get(), &reply));
}

bool BeatExchange::take(const News& news) {
    for (Peer& peer : peers_) {
        if (peer.question.get() != news.end) continue;
        take_answer(peer, news);
        return true;
    }
    return false;
}

void BeatExchange::take_answer(Peer& peer, const News& news) {
    if (news.what == RDMA_CM_EVENT_ADDR_RESOLVED && rdma_resolve_route(news.end, resolve_ms) == 0)
        return;
    if (news.what == RDMA_CM_EVENT_ROUTE_RESOLVED && ask(news.end)) return;
    if (news.what == RDMA_CM_EVENT_ESTABLISHED) {
        if (auto to = datagrams_->place(news.answer)) {
            peer.to = std::move(*to);
            peer.known.answered();
            peer.question.reset();
            return;
        }
    }
    peer.give_up();
}

bool BeatExchange::ask(rdma_cm_id* end) const {
    const auto said = encode(hello());
    rdma_conn_param wanted{};
    wanted.private_data = said.data();
    wanted.private_data_len = static_cast<std::uint8_t>(said.size());
    return rdma_connect(end, &wanted) == 0;
}

void BeatExchange::doubt_all_addresses() {
    for (Peer& peer : peers_) peer.known.doubt();
}

void BeatExchange::resolve(Instant now) {
    for (Peer& peer : peers_) {
        if (peer.known.should_give_up(now)) peer.give_up();
        if (!peer.known.should_ask(now)) continue;
        peer.known.asked(now);
        rdma_cm_id* end = nullptr;
        paths::Endpoint from = source_;
        paths::Endpoint there = peer.peer.at;
        const bool begun = rdma_create_id(events_, &end, nullptr, RDMA_PS_UDP) == 0;
        peer.question.reset(end);
        if (!begun || rdma_resolve_addr(end, from.data(), there.data(), resolve_ms) != 0)
            peer.give_up();
    }
}

// ---- Datagrams ----------------------------------------------------------------------------------

Result<void> BeatExchange::receive(Instant now, bool is_readable) {
    // A datagram that waited while this thread did not run counts as old as it may be.
    const Duration patience(line_.patience.load());
    const Instant arrived = now - emptied_ > patience ? emptied_ : now;
    emptied_ = now;
    if (is_readable) {
        if (const auto armed = datagrams_->expect_call(); !armed) return armed;
    }
    // Also without a wake: what came while this thread stood still would count as new in the next
    // round.
    return datagrams_->receive([&](MemberId sender, std::span<const std::byte> datagram) {
        if (Peer* const peer = peers_.find(sender)) peer->known.heard(now);
        deliver(sender, datagram, arrived);
    });
}

void BeatExchange::deliver(MemberId sender, std::span<const std::byte> datagram, Instant arrived) {
    CardDatagram* const to = line_.came.place();
    if (to == nullptr || datagram.size() > to->bytes.size()) {
        ++line_.dropped;
        return;
    }
    to->when = arrived;
    to->peer = sender;
    to->length = static_cast<std::uint16_t>(datagram.size());
    std::copy(datagram.begin(), datagram.end(), to->bytes.begin());
    line_.came.put();
    line_.bell_back.ring();
    ++line_.received;
}

void BeatExchange::send(Instant now) {
    const Duration patience(line_.patience.load());
    while (const CardDatagram* const next = line_.to_send.first()) {
        const auto bytes = std::span(next->bytes).first(next->length);
        for (const Peer& peer : peers_) {
            if (next->peer != no_member_id && next->peer != peer.peer.id) continue;
            if (!peer.to)
                ++line_.lost_unmet;
            else if (now - next->when > patience || !datagrams_->send(*peer.to, bytes))
                ++line_.lost_full;
            else
                ++line_.sent;
        }
        line_.to_send.drop();
    }
}

}  // namespace inquest::rdma
