// The state of the port that a path is bound to, and the asynchronous events of its card.
#pragma once

#include "heartbeat/base/time.hpp"
#include "rdma/card_line.hpp"
#include "rdma/verbs.hpp"

#include <optional>
#include <vector>

namespace inquest::rdma {

/// Why the card has to be closed.
struct CardFault {
    CardTrouble trouble = CardTrouble::none;  ///< none: the address has changed; bind again at once
    int error = 0;
};

class PortMonitor {
 public:
    /// Pre: `bound` is bound to an address on a card, and outlives this.
    explicit PortMonitor(rdma_cm_id& bound) : bound_(bound) {}

    /// Fails unless the port is active.
    [[nodiscard]] std::optional<CardFault> open(Instant now);
    /// Readable when the card has an event.
    int fd() const { return own_context_->async_fd; }

    struct Events {
        bool any = false;
        bool is_fatal = false;
        bool has_moved = false;             ///< this port has another LID, GID or partition key
        bool peers_may_have_moved = false;  ///< their address handles may be outdated
    };
    /// Takes all events that wait.
    Events take_events() const;
    /// Queries the port after an event, and once a second in case that an event was lost.
    [[nodiscard]] std::optional<CardFault> check(const Events& events, Instant now);

 private:
    std::optional<CardFault> query(Instant now);
    bool is_its_gid(int index) const;
    bool has_its_gid() const;

    rdma_cm_id& bound_;
    /// librdmacm has one context for each card, so the thread of another path may take an event
    /// from it. The kernel delivers the events of a port to every context.
    Context own_context_;
    Instant queried_{};
    int gids_ = 0;                  ///< places in the GID table of the port
    std::vector<int> gid_indexes_;  ///< of the bound GID at open(); one for each RoCE version
};

}  // namespace inquest::rdma
