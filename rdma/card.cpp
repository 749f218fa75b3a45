#include "rdma/card.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <utility>

namespace inquest::rdma {
namespace {

constexpr Duration pause_after_fault = std::chrono::seconds(1);
constexpr Duration wait_min = std::chrono::milliseconds(1);
constexpr Duration wait_max = std::chrono::milliseconds(100);
constexpr int waiting_requests = 16;

paths::Endpoint own_endpoint(const CardOptions& options, std::uint16_t port) {
    return paths::Endpoint::parse(options.address, port).value_or(paths::Endpoint());
}

}  // namespace

void Card::step(Instant now) {
    line_.alive_at = now.time_since_epoch().count();
    callers_.begin_round(now);
    if (now < not_before_) return;
    if (std::exchange(is_closing_, false)) opened_.reset();
    std::optional<CardFault> fault = opened_ ? std::nullopt : open(now);
    if (!fault) fault = serve(now);
    if (fault) close(*fault, now);
}

void Card::wait() {
    Callers::Descriptors all{line_.bell.fd(), -1, -1, -1, -1};
    if (opened_ && !is_closing_)
        all = {line_.bell.fd(), opened_->events->fd, opened_->beats->fd(), opened_->pulses->fd(),
               opened_->port->fd()};
    callers_.wait(all, std::clamp(Duration(line_.pulse_every.load()), wait_min, wait_max));
    if (callers_.has_called(Caller::owner)) line_.bell.was_rung();
}

// ---- Opening and closing ------------------------------------------------------------------------

std::optional<CardFault> Card::open(Instant now) {
    opened_ = std::make_unique<Opened>();
    Opened& card = *opened_;
    card.events.reset(rdma_create_event_channel());
    // librdmacm lists the devices before it opens the connection manager (ucma_init).
    if (!card.events)
        return CardFault{errno == ENODEV ? CardTrouble::no_device : CardTrouble::no_driver, errno};
    never_block(card.events->fd);
    card.for_datagrams = bind(RDMA_PS_UDP);
    if (!card.for_datagrams) return CardFault{CardTrouble::refused, errno};
    if (card.for_datagrams->verbs == nullptr) return CardFault{CardTrouble::no_card};
    line_.device.place() = fmt::format("{} port {}", card.for_datagrams->verbs->device->name,
                                       card.for_datagrams->port_num);
    line_.device.publish();
    card.port = std::make_unique<PortMonitor>(*card.for_datagrams);
    if (const auto fault = card.port->open(now)) return fault;
    if (const auto fault = open_exchanges(now)) return fault;
    card.for_reads = bind(RDMA_PS_TCP);
    if (!card.for_reads || rdma_listen(card.for_datagrams.get(), waiting_requests) != 0 ||
        rdma_listen(card.for_reads.get(), waiting_requests) != 0)
        return CardFault{CardTrouble::refused, errno};
    follow_peers();
    report({});
    return std::nullopt;
}

std::optional<CardFault> Card::open_exchanges(Instant now) {
    Opened& card = *opened_;
    auto datagrams = Datagrams::open(*card.for_datagrams, line_.options.self);
    if (!datagrams) return CardFault{CardTrouble::refused, datagrams.error().value()};
    line_.mtu_bytes = static_cast<std::uint32_t>((*datagrams)->mtu());
    // Each conversation gets a port of its own.
    const paths::Endpoint source = own_endpoint(line_.options, 0);
    card.beats = std::make_unique<BeatExchange>(line_, card.events.get(), source,
                                                std::move(*datagrams), now);
    card.pulses =
        std::make_unique<PulseExchange>(line_, card.events.get(), source, card.beats->hello());
    if (const auto ready = card.pulses->open(card.for_datagrams->verbs); !ready)
        return CardFault{CardTrouble::refused, ready.error().value()};
    return std::nullopt;
}

/// Bound to this node's address; nothing: errno says why.
End Card::bind(rdma_port_space space) const {
    rdma_cm_id* made = nullptr;
    if (rdma_create_id(opened_->events.get(), &made, nullptr, space) != 0) return {};
    End end(made);
    paths::Endpoint here = own_endpoint(line_.options, line_.options.port);
    if (rdma_bind_addr(end.get(), here.data()) == 0) return end;
    const int error = errno;
    end.reset();
    errno = error;
    return {};
}

/// After a change of address the next step opens a new queue pair. Its new number makes the peers
/// resolve this node again, for their address handles hold its old MAC or LID.
void Card::close(const CardFault& fault, Instant now) {
    if (!is_closing_) opened_.reset();
    if (fault.trouble == CardTrouble::none) return;
    report(fault);
    not_before_ = now + pause_after_fault;
}

void Card::report(const CardFault& fault) {
    line_.error = fault.error;
    line_.trouble = fault.trouble;
}

// ---- While it is open ---------------------------------------------------------------------------

std::optional<CardFault> Card::serve(Instant now) {
    Opened& card = *opened_;
    if (const CardPeers* const peers = line_.peers.take()) {
        wanted_ = *peers;
        follow_peers();
    }
    while (callers_.has_called(Caller::manager)) {
        const auto news = next_news(card.events.get());
        if (!news) break;
        if (news->what == RDMA_CM_EVENT_DEVICE_REMOVAL) return CardFault{CardTrouble::card_lost};
        if (news->what == RDMA_CM_EVENT_ADDR_CHANGE) return CardFault{};
        if (news->what == RDMA_CM_EVENT_CONNECT_REQUEST)
            take_request(*news);
        else if (!card.beats->take(*news))
            card.pulses->take(*news, now);
    }
    const PortMonitor::Events events =
        callers_.has_called(Caller::card) ? card.port->take_events() : PortMonitor::Events{};
    if (const auto fault = card.port->check(events, now)) return fault;
    if (events.peers_may_have_moved) card.beats->doubt_all_addresses();

    Result<void> done = card.beats->receive(now, callers_.has_called(Caller::datagrams));
    if (done) done = card.pulses->finish_reads(now, callers_.has_called(Caller::reads));
    if (!done) {
        // Sends fail once the address is deleted, but its GID goes a moment later. A disconnect in
        // between fails too, and on soft-RoCE that stops the device's connection manager for good.
        is_closing_ = true;
        return CardFault{CardTrouble::card_lost, done.error().value()};
    }
    card.beats->send(now);
    card.beats->resolve(now);
    card.pulses->begin_reads(now);
    return std::nullopt;
}

void Card::follow_peers() {
    opened_->beats->update_from(wanted_);
    opened_->pulses->update_from(wanted_);
}

/// A peer asks where this node's datagrams go, or wants to read its pulse.
void Card::take_request(const News& news) {
    End request(news.end);
    const auto said = decode_hello(news.words());
    if (!said || said->cluster != line_.options.cluster || !opened_->beats->knows(said->from))
        static_cast<void>(rdma_reject(request.get(), nullptr, 0));
    else if (news.listener == opened_->for_reads.get())
        opened_->pulses->accept(said->from, std::move(request));
    else
        opened_->beats->answer(std::move(request), *said);
}

}  // namespace inquest::rdma
