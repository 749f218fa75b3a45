// Resolves the datagram address of each peer, and carries heartbeats between the card and the
// queues of the event loop.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/paths/endpoint.hpp"
#include "rdma/acquaintance.hpp"
#include "rdma/card_line.hpp"
#include "rdma/conversation.hpp"
#include "rdma/datagrams.hpp"
#include "rdma/hello.hpp"
#include "rdma/peer_list.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <span>

namespace inquest::rdma {

class BeatExchange {
 public:
    /// `source`: this node's address without a port. `line` and `events` outlive this.
    BeatExchange(CardLine& line, rdma_event_channel* events, const paths::Endpoint& source,
                 std::unique_ptr<Datagrams> datagrams, Instant now);

    /// Readable when a datagram has come.
    int fd() const { return datagrams_->fd(); }
    Hello hello() const;
    void update_from(const CardPeers& wanted) { peers_.update_from(wanted); }
    bool knows(MemberId peer) { return peers_.find(peer) != nullptr; }

    /// Tells a peer where this node's datagrams go. Pre: knows(said.from).
    void answer(End request, const Hello& said);
    /// False: the event is not about a question of this node.
    bool take(const News& news);
    void doubt_all_addresses();
    /// Begins the questions that are due, and ends those that are overdue.
    void resolve(Instant now);

    /// After an error the queue pair is of no use any more.
    [[nodiscard]] Result<void> receive(Instant now, bool is_readable);
    void send(Instant now);

 private:
    struct Peer {
        CardPeer peer;
        Acquaintance known{};
        End question{};
        std::optional<Datagrams::To> to{};

        void give_up();
    };

    void take_answer(Peer& peer, const News& news);
    bool ask(rdma_cm_id* end) const;
    void deliver(MemberId sender, std::span<const std::byte> datagram, Instant arrived);

    CardLine& line_;
    rdma_event_channel* events_;
    paths::Endpoint source_;
    Instant emptied_;
    std::unique_ptr<Datagrams> datagrams_;
    PeerList<Peer> peers_;  ///< their address handles go before the protection domain
};

}  // namespace inquest::rdma
