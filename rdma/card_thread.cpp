#include "rdma/card_thread.hpp"

#include "heartbeat/service/clocks.hpp"
#include "heartbeat/threads/apart.hpp"
#include "rdma/acquaintance.hpp"
#include "rdma/callers.hpp"
#include "rdma/conversation.hpp"
#include "rdma/datagrams.hpp"
#include "rdma/hello.hpp"
#include "rdma/pulse_reader.hpp"
#include "rdma/verbs.hpp"
#include "rdma/window.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <optional>
#include <vector>

namespace inquest::rdma {
namespace {

using namespace std::chrono_literals;

/// A card that does not do is looked at again after this.
constexpr Duration pause_after_trouble = 1s;
/// Its events tell of a port at once; this is for those that get lost.
constexpr Duration port_looked_at_every = 1s;
constexpr Duration round_at_least_every = 100ms;
constexpr int waiting_requests = 16;
/// Connections that a peer may have open to this node: its two, and what is left of older ones.
constexpr std::size_t exhibits_max = 2 * connections;
static_assert(Window::bytes_max >= shown_bytes);

void never_block(int fd) { ::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK); }

struct Peer;

/// Comes with each event of the connection manager: what it is about.
struct Topic {
    enum class Of : std::uint8_t { listening, question, window } of = Of::listening;
    Peer* peer = nullptr;
    std::size_t connection = 0;
};

struct Exhibited {
    MemberId to;
    std::unique_ptr<Exhibit> what;
};

struct Peer {
    explicit Peer(const CardPeer& which) : is(which) {
        topics[connections] = {Topic::Of::question, this};
        for (std::size_t i = 0; i < connections; ++i) topics[i] = {Topic::Of::window, this, i};
    }
    Peer(const Peer&) = delete;
    Peer& operator=(const Peer&) = delete;

    const CardPeer is;
    std::array<Topic, connections + 1> topics;
    Acquaintance known;
    End question;
    std::optional<Datagrams::To> to;
    PulseReader reader;
    std::array<std::unique_ptr<Window>, connections> windows;
    struct Read {
        std::uint64_t number = 0;  ///< 0: none is waited for
        Instant begun{};
    };
    std::array<Read, connections> reads{};
    bool wants_box = false;
};

class CardThread {
 public:
    explicit CardThread(std::shared_ptr<CardLine> line) : line_(std::move(line)) {
        here_ = paths::Endpoint::parse(line_->options.address, line_->options.port)
                    .value_or(paths::Endpoint());
    }

    void run() {
        while (!line_->ending) {
            now_ = boot_now();
            line_->alive_at = now_.time_since_epoch().count();
            callers_.begin_round(now_);
            if (!datagrams_ && now_ >= not_before_) open();
            if (datagrams_) round();
            wait();
        }
        close();
    }

 private:
    void tell(CardTrouble trouble, int error = 0) {
        line_->error = error;
        line_->trouble = trouble;
    }

    void give_up(CardTrouble trouble, int error = 0) {
        close();
        tell(trouble, error);
        not_before_ = now_ + pause_after_trouble;
    }

    void close() {
        peers_.clear();
        exhibits_.clear();
        datagrams_.reset();
        for_reads_.reset();
        for_datagrams_.reset();
        reads_.reset();
        reads_bell_.reset();
        events_.reset();
    }

    // ---- Opening --------------------------------------------------------------------------------

    void open() {
        events_.reset(rdma_create_event_channel());
        if (!events_) return give_up(CardTrouble::no_driver, errno);
        never_block(events_->fd);
        for_datagrams_ = listener(RDMA_PS_UDP);
        if (!for_datagrams_) return give_up(CardTrouble::refused, errno);
        if (for_datagrams_->verbs == nullptr) return give_up(CardTrouble::no_card);
        never_block(for_datagrams_->verbs->async_fd);
        line_->device.place() = fmt::format("{} port {}", for_datagrams_->verbs->device->name,
                                            for_datagrams_->port_num);
        line_->device.publish();
        if (!look_at_port()) return;
        auto datagrams = Datagrams::open(*for_datagrams_, line_->options.self);
        if (!datagrams) return give_up(CardTrouble::refused, datagrams.error().value());
        datagrams_ = std::move(*datagrams);
        line_->mtu_bytes = static_cast<std::uint32_t>(datagrams_->mtu());
        if (!open_reads() || rdma_listen(for_datagrams_.get(), waiting_requests) != 0 ||
            rdma_listen(for_reads_.get(), waiting_requests) != 0)
            return give_up(CardTrouble::refused, errno);
        for (const CardPeer& peer : wanted_) peers_.push_back(std::make_unique<Peer>(peer));
        emptied_ = now_;
        tell(CardTrouble::none);
    }

    bool open_reads() {
        reads_bell_.reset(ibv_create_comp_channel(for_datagrams_->verbs));
        if (!reads_bell_) return false;
        never_block(reads_bell_->fd);
        constexpr int room = 4 * static_cast<int>(members_max * connections);
        reads_.reset(ibv_create_cq(for_datagrams_->verbs, room, nullptr, reads_bell_.get(), 0));
        if (!reads_ || ibv_req_notify_cq(reads_.get(), 0) != 0) return false;
        for_reads_ = listener(RDMA_PS_TCP);
        return for_reads_ != nullptr;
    }

    /// Bound to this node's address; nothing: errno says why.
    End listener(rdma_port_space space) {
        rdma_cm_id* made = nullptr;
        if (rdma_create_id(events_.get(), &made, &listening_, space) != 0) return {};
        End end(made);
        paths::Endpoint here = here_;
        if (rdma_bind_addr(end.get(), here.data()) == 0) return end;
        const int error = errno;
        end.reset();
        errno = error;
        return {};
    }

    // ---- A round --------------------------------------------------------------------------------

    void round() {
        follow_peers();
        while (datagrams_ && callers_.has_called(Caller::manager)) {
            const auto news = next_news(events_.get());
            if (!news) break;
            take(*news);
        }
        if (datagrams_ && hear_of_card() && receive() && see()) {
            send();
            meet();
            look();
        }
    }

    void follow_peers() {
        const CardPeers* const news = line_->peers.take();
        if (news == nullptr) return;
        wanted_ = *news;
        const auto is_wanted = [&](const auto& peer) {
            return std::find(wanted_.begin(), wanted_.end(), peer->is) != wanted_.end();
        };
        peers_.erase(std::remove_if(peers_.begin(), peers_.end(),
                                    [&](const auto& peer) { return !is_wanted(peer); }),
                     peers_.end());
        for (const CardPeer& wanted : wanted_) {
            if (find(wanted.id) == nullptr) peers_.push_back(std::make_unique<Peer>(wanted));
        }
        exhibits_.erase(std::remove_if(exhibits_.begin(), exhibits_.end(),
                                       [&](const auto& each) { return find(each.to) == nullptr; }),
                        exhibits_.end());
    }

    Peer* find(MemberId id) {
        const auto found = std::find_if(peers_.begin(), peers_.end(),
                                        [&](const auto& peer) { return peer->is.id == id; });
        return found == peers_.end() ? nullptr : found->get();
    }

    // ---- The card -------------------------------------------------------------------------------

    bool look_at_port() {
        port_looked_at_ = now_;
        ibv_port_attr port{};
        if (const int error =
                ibv_query_port(for_datagrams_->verbs, for_datagrams_->port_num, &port);
            error != 0) {
            give_up(CardTrouble::card_lost, error);
            return false;
        }
        gids_ = port.gid_tbl_len;
        // The next bind finds the port that carries the address by then, as after a bond's
        // failover.
        if (port.state != IBV_PORT_ACTIVE) give_up(CardTrouble::port_down);
        return port.state == IBV_PORT_ACTIVE;
    }

    /// Is the GID to which the path is bound still in the port's table?
    bool has_its_gid() const {
        const ibv_gid& bound = for_datagrams_->route.addr.addr.ibaddr.sgid;
        for (int index = 0; index < gids_; ++index) {
            ibv_gid gid{};
            if (ibv_query_gid(for_datagrams_->verbs, for_datagrams_->port_num, index, &gid) == 0 &&
                std::equal(std::begin(gid.raw), std::end(gid.raw), std::begin(bound.raw)))
                return true;
        }
        return false;
    }

    /// The next round opens a new queue pair. Its new number makes the peers resolve this node
    /// again, for their address handles hold its old MAC or LID.
    void bind_again() { close(); }

    bool hear_of_card() {
        bool is_time = now_ - port_looked_at_ >= port_looked_at_every;
        ibv_async_event event{};
        while (callers_.has_called(Caller::card) &&
               ibv_get_async_event(for_datagrams_->verbs, &event) == 0) {
            const ibv_event_type what = event.event_type;
            ibv_ack_async_event(&event);
            if (what == IBV_EVENT_DEVICE_FATAL) {
                give_up(CardTrouble::card_lost);
                return false;
            }
            const bool has_moved = what == IBV_EVENT_LID_CHANGE || what == IBV_EVENT_PKEY_CHANGE ||
                                   (what == IBV_EVENT_GID_CHANGE && !has_its_gid());
            if (has_moved && event.element.port_num == for_datagrams_->port_num) {
                bind_again();
                return false;
            }
            if (what == IBV_EVENT_SM_CHANGE || what == IBV_EVENT_CLIENT_REREGISTER ||
                what == IBV_EVENT_GID_CHANGE) {
                for (const auto& peer : peers_) peer->known.has_asked();
            }
            is_time = true;
        }
        return !is_time || look_at_port();
    }

    // ---- Conversations --------------------------------------------------------------------------

    void take(const News& news) {
        const Topic& topic = *static_cast<const Topic*>(news.context);
        if (news.what == RDMA_CM_EVENT_DEVICE_REMOVAL) return give_up(CardTrouble::card_lost);
        if (news.what == RDMA_CM_EVENT_ADDR_CHANGE) return bind_again();
        if (news.what == RDMA_CM_EVENT_CONNECT_REQUEST) return take_request(news);
        switch (topic.of) {
            case Topic::Of::listening: return take_exhibit_news(news);
            case Topic::Of::question: return take_answer(*topic.peer, news);
            case Topic::Of::window: return take_window_news(*topic.peer, topic.connection, news);
        }
    }

    /// Somebody asks where our datagrams go, or wants to see our pulse.
    void take_request(const News& news) {
        End asked(news.end);
        const auto said = decode_hello(news.words());
        Peer* const peer =
            said && said->cluster == line_->options.cluster ? find(said->from) : nullptr;
        if (peer == nullptr) {
            static_cast<void>(rdma_reject(asked.get(), nullptr, 0));
            return;
        }
        if (news.listener == for_reads_.get()) return exhibit(peer->is.id, std::move(asked));
        if (!peer->to || peer->to->pair != said->pair) peer->known.has_asked();
        rdma_conn_param answer{};
        answer.qp_num = datagrams_->pair();
        static_cast<void>(rdma_accept(asked.get(), &answer));
    }

    void exhibit(MemberId to, End asked) {
        const auto is_its = [&](const Exhibited& each) { return each.to == to; };
        if (std::count_if(exhibits_.begin(), exhibits_.end(), is_its) >=
            static_cast<std::ptrdiff_t>(exhibits_max))
            exhibits_.erase(std::find_if(exhibits_.begin(), exhibits_.end(), is_its));
        auto shown = Exhibit::open(std::move(asked), reads_.get(), std::span(line_->shown.bytes));
        if (shown) exhibits_.push_back({to, std::move(*shown)});
    }

    void take_exhibit_news(const News& news) {
        if (news.what != RDMA_CM_EVENT_DISCONNECTED) return;
        exhibits_.erase(
            std::remove_if(exhibits_.begin(), exhibits_.end(),
                           [&](const Exhibited& each) { return each.what->is(news.end); }),
            exhibits_.end());
    }

    void take_answer(Peer& peer, const News& news) {
        if (!peer.question || peer.question.get() != news.end) return;
        if (news.what == RDMA_CM_EVENT_ADDR_RESOLVED &&
            rdma_resolve_route(news.end, resolve_ms) == 0)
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
        peer.question.reset();
        peer.known.not_answered();
    }

    Hello hello() const {
        return {line_->options.cluster, line_->options.self, datagrams_->pair()};
    }

    bool ask(rdma_cm_id* end) const {
        const auto said = encode(hello());
        rdma_conn_param wanted{};
        wanted.private_data = said.data();
        wanted.private_data_len = static_cast<std::uint8_t>(said.size());
        return rdma_connect(end, &wanted) == 0;
    }

    void meet() {
        for (const auto& peer : peers_) {
            if (peer->known.should_give_up(now_)) {
                peer->question.reset();
                peer->known.not_answered();
            }
            if (!peer->known.should_ask(now_)) continue;
            peer->known.asked(now_);
            rdma_cm_id* end = nullptr;
            paths::Endpoint from = source();
            paths::Endpoint there = peer->is.at;
            const bool begun =
                rdma_create_id(events_.get(), &end, &peer->topics[connections], RDMA_PS_UDP) == 0;
            peer->question.reset(end);
            if (!begun || rdma_resolve_addr(end, from.data(), there.data(), resolve_ms) != 0) {
                peer->question.reset();
                peer->known.not_answered();
            }
        }
    }

    /// Without a port: each conversation has one of its own.
    paths::Endpoint source() const {
        return paths::Endpoint::parse(line_->options.address, 0).value_or(paths::Endpoint());
    }

    // ---- Datagrams ------------------------------------------------------------------------------

    bool receive() {
        // What waited here while this thread did not run is as old as it may be.
        const Duration patience(line_->patience.load());
        const Instant arrived = now_ - emptied_ > patience ? emptied_ : now_;
        Result<void> done;
        if (callers_.has_called(Caller::datagrams)) done = datagrams_->expect_call();
        // Also when nobody called: what came while this thread stood still would count as new in
        // the next round.
        if (done) {
            done = datagrams_->receive([&](MemberId sender, std::span<const std::byte> datagram) {
                hand_on_datagram(sender, datagram, arrived);
            });
        }
        emptied_ = now_;
        if (!done) give_up(CardTrouble::card_lost, done.error().value());
        return done.has_value();
    }

    void hand_on_datagram(MemberId sender, std::span<const std::byte> datagram, Instant arrived) {
        if (Peer* const peer = find(sender)) peer->known.heard(now_);
        CardDatagram* const to = line_->came.place();
        if (to == nullptr || datagram.size() > to->bytes.size()) {
            ++line_->dropped;
            return;
        }
        to->when = arrived;
        to->peer = sender;
        to->length = static_cast<std::uint16_t>(datagram.size());
        std::copy(datagram.begin(), datagram.end(), to->bytes.begin());
        line_->came.put();
        line_->bell_back.ring();
        ++line_->received;
    }

    void send() {
        const Duration patience(line_->patience.load());
        while (const CardDatagram* const next = line_->to_send.first()) {
            const auto bytes = std::span(next->bytes).first(next->length);
            for (const auto& peer : peers_) {
                if (next->peer != no_member_id && next->peer != peer->is.id) continue;
                if (!peer->to)
                    ++line_->lost_unmet;
                else if (now_ - next->when > patience || !datagrams_->send(*peer->to, bytes))
                    ++line_->lost_full;
                else
                    ++line_->sent;
            }
            line_->to_send.drop();
        }
    }

    // ---- Pulses ---------------------------------------------------------------------------------

    void look() {
        const PulseReader::Pace pace{Duration(line_->pulse_every.load()),
                                     Duration(line_->pulse_every.load())};
        while (const MemberId* const wanted = line_->boxes_wanted.first()) {
            if (Peer* const peer = find(*wanted)) peer->wants_box = true;
            line_->boxes_wanted.drop();
        }
        for (const auto& peer : peers_) {
            for (;;) {
                const PulseReader::Wish wish = peer->reader.next(now_, pace);
                if (wish.task == PulseReader::Task::nothing) break;
                const bool begun = wish.task == PulseReader::Task::connect
                                       ? open_window(*peer, wish.connection)
                                       : read(*peer, wish.connection);
                if (!begun) lose(*peer, wish.connection);
            }
        }
    }

    bool open_window(Peer& peer, std::size_t connection) {
        auto window = Window::open({events_.get(), reads_.get(), source()},
                                   &peer.topics[connection], peer.is.at);
        if (window) peer.windows[connection] = std::move(*window);
        return window.has_value();
    }

    bool read(Peer& peer, std::size_t connection) {
        peer.reads[connection] = {++read_number_, boot_now()};
        const std::size_t bytes = peer.wants_box ? shown_bytes : wire::pulse_bytes;
        return peer.windows[connection]->read(read_number_, bytes).has_value();
    }

    static void lose(Peer& peer, std::size_t connection) {
        peer.windows[connection].reset();
        peer.reads[connection] = {};
        peer.reader.lost(connection);
    }

    void take_window_news(Peer& peer, std::size_t connection, const News& news) {
        const auto& window = peer.windows[connection];
        if (!window || !window->is(news.end)) return;
        const bool goes_on =
            (news.what == RDMA_CM_EVENT_ADDR_RESOLVED && window->find_route()) ||
            (news.what == RDMA_CM_EVENT_ROUTE_RESOLVED && window->connect(hello())) ||
            (news.what == RDMA_CM_EVENT_ESTABLISHED && window->connected(news.words()));
        if (news.what == RDMA_CM_EVENT_DISCONNECTED) tell_closed(peer.is.id);
        if (!goes_on) return lose(peer, connection);
        if (news.what == RDMA_CM_EVENT_ESTABLISHED) peer.reader.connected(connection);
    }

    void tell_closed(MemberId peer) {
        PeerClosed* const place = line_->closed.place();
        if (place == nullptr) return;
        *place = {peer, now_};
        line_->closed.put();
        line_->bell_back.ring();
    }

    /// What the card has read.
    bool see() {
        if (callers_.has_called(Caller::reads)) {
            ibv_cq* rung = nullptr;
            void* context = nullptr;
            if (ibv_get_cq_event(reads_bell_.get(), &rung, &context) == 0)
                ibv_ack_cq_events(rung, 1);
            if (ibv_req_notify_cq(reads_.get(), 0) != 0) {
                give_up(CardTrouble::card_lost, EIO);
                return false;
            }
        }
        int count = 0;
        for (ibv_wc done{}; (count = ibv_poll_cq(reads_.get(), 1, &done)) > 0;) see(done);
        if (count < 0) give_up(CardTrouble::card_lost, EIO);
        return count == 0;
    }

    void see(const ibv_wc& done) {
        for (const auto& peer : peers_) {
            const auto found =
                std::find_if(peer->reads.begin(), peer->reads.end(),
                             [&](const Peer::Read& read) { return read.number == done.wr_id; });
            if (done.wr_id == 0 || found == peer->reads.end()) continue;
            const auto connection = static_cast<std::size_t>(found - peer->reads.begin());
            if (done.status != IBV_WC_SUCCESS) return lose(*peer, connection);
            peer->reader.answered(connection);
            const auto seen = peer->windows[connection]->seen();
            hand_on(peer->is.id, seen, found->begun);
            if (peer->wants_box && done.byte_len == shown_bytes) hand_on_box(*peer, seen);
            *found = {};
            return;
        }
    }

    void hand_on(MemberId peer, std::span<const std::byte> seen, Instant begun) {
        PulseRead* const to = line_->read.place();
        if (to == nullptr) return;
        to->begun = begun;
        to->ended = now_;
        to->peer = peer;
        std::copy_n(seen.begin(), to->bytes.size(), to->bytes.begin());
        line_->read.put();
        line_->bell_back.ring();
        ++line_->pulses;
    }

    void hand_on_box(Peer& peer, std::span<const std::byte> seen) {
        BoxRead* const to = line_->boxes.place();
        if (to == nullptr) return;
        to->peer = peer.is.id;
        std::copy_n(seen.begin() + wire::pulse_bytes, to->bytes.size(), to->bytes.begin());
        line_->boxes.put();
        peer.wants_box = false;
    }

    // ---- Waiting --------------------------------------------------------------------------------

    void wait() {
        Callers::Descriptors all{line_->bell.fd(), -1, -1, -1, -1};
        if (datagrams_)
            all = {line_->bell.fd(), events_->fd, datagrams_->fd(), reads_bell_->fd,
                   for_datagrams_->verbs->async_fd};
        callers_.wait(all, std::clamp<Duration>(Duration(line_->pulse_every.load()), 1ms,
                                                round_at_least_every));
        if (callers_.has_called(Caller::owner)) line_->bell.was_rung();
    }

    std::shared_ptr<CardLine> line_;
    paths::Endpoint here_;
    Topic listening_;
    CardPeers wanted_;
    Instant now_{};
    Instant not_before_{};
    Instant port_looked_at_{};
    Instant emptied_{};
    int gids_ = 0;  ///< places in the GID table of the port
    std::uint64_t read_number_ = 0;
    Callers callers_;

    Events events_;
    Completions reads_bell_;
    Completed reads_;
    End for_datagrams_;
    End for_reads_;
    std::unique_ptr<Datagrams> datagrams_;  ///< there: the card is open
    std::vector<Exhibited> exhibits_;
    std::vector<std::unique_ptr<Peer>> peers_;
};

}  // namespace

Result<void> start_card_thread(std::shared_ptr<CardLine> line) {
    return threads::start_apart("inquest-rdma",
                                [kept = std::move(line)] { CardThread(kept).run(); });
}

}  // namespace inquest::rdma
