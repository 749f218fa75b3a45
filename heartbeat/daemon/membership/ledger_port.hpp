// What the parts of AgreementRunner may do with the ledger and the bus.
//
// step() and ask() are re-entrant: the ledger may carry out actions, and call any part, before they
// return. A part must therefore update its own state first.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/bus/carrier.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace inquest::daemon {

/// How long the ledger tries to commit one of this node's own requests before the node asks again.
inline constexpr Duration own_request_time{std::chrono::seconds(30)};

/// A random number that is never zero.
std::uint64_t random_id();

class LedgerPort {
 public:
    LedgerPort() = default;
    virtual ~LedgerPort() = default;
    LedgerPort(const LedgerPort&) = delete;
    LedgerPort& operator=(const LedgerPort&) = delete;

    virtual const agreement::Agreement& agreement() const = 0;
    virtual const Identity& identity() const = 0;
    virtual const std::string& name() const = 0;
    virtual void step(const agreement::Event& event) = 0;
    /// Asks the cluster to commit `body` within `time`.
    virtual void submit(RequestId request, ClusterEntry::Body body, Duration time) = 0;
    /// Sends without a guarantee of delivery.
    virtual void send(MemberId to, bus::Kind kind, const wire::Bytes& body) = 0;
    virtual void report(const Transition& event) = 0;

    const ClusterState& state() const { return agreement().state(); }
    /// Submits a new request, and returns its id.
    RequestId ask(ClusterEntry::Body body, Duration time);
    /// Stores the id in `open` first, because the answer may come before the call returns.
    void ask_tracked(std::optional<RequestId>& open, ClusterEntry::Body body, Duration time);
    /// Sends to every other member.
    void broadcast(bus::Kind kind, const wire::Bytes& body);
    std::string name_of(MemberId member) const;
    /// An event of this node about itself, at the current time.
    Transition transition(Transition::Kind kind) const;
};

}  // namespace inquest::daemon
