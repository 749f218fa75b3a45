// This node's end of the bus (knet), and the list of peers that it reaches.
//
// The list holds the members, removed members that still need their last entries, and unknown
// senders of valid heartbeats. The caller must call reconfigure() at each change of members or
// keys, and tick() regularly. Messages are rare, so unlike heartbeats each one wakes the thread.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/agreement/bus_peers.hpp"
#include "heartbeat/bus/knet.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/host/log_limit.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace inquest::daemon {

class BusEndpoint final : private bus::Sink {
 public:
    using OnMessage = std::function<void(const bus::Message&)>;

    /// Starts knet, which takes about 0.3 s. Throws Failure.
    BusEndpoint(boost::asio::io_context& io, const config::HostConfig& config,
                const wire::Keyring& keyring, Journal& journal, OnMessage on_message);

    /// Delivers messages from now on.
    void begin();
    /// Delivers the messages that are waiting.
    void receive() { bus_->receive(*this); }
    void send(MemberId to, bus::Kind kind, const wire::Bytes& body) { bus_->send(to, kind, body); }
    void reconfigure(const config::HostConfig& config, const wire::Keyring& keyring);
    /// A node that is no known member sends heartbeats on this lane. Its first address stays valid
    /// as long as the peer does, so that replayed heartbeats cannot divert messages.
    void add_unknown_peer(MemberId stranger, const bus::Lane& lane,
                          const agreement::Agreement& agreement);
    /// Drops the peers that are no longer needed, and ends the quick pings of the start.
    void tick(const ledger::Ledger& ledger);

    bool loads_keys() const { return bus_->loads_keys(); }
    std::vector<bus::LinkState> links() const { return bus_->links(); }
    bus::Counters counters() const { return bus_->counters(); }
    /// When tick() last found that the bus had refused a datagram or a message.
    Instant refused_at() const { return refused_at_; }

 private:
    void heard(const bus::Message& message) override { on_message_(message); }
    void said(const bus::LogLine& line) override;
    void links_changed() override {}

    void wait_for_bus();
    void set_members(const config::HostConfig& config);
    void apply_peers();

    Journal& journal_;
    OnMessage on_message_;
    std::unique_ptr<bus::KnetBus> bus_;
    boost::asio::posix::stream_descriptor bus_ready_;
    std::vector<bus::Peer> peers_;  ///< members first
    agreement::BusPeers bus_peers_;
    LogLimit bus_log_;
    std::uint64_t refusals_ = 0;
    Instant refused_at_{};
    std::optional<Instant> quick_pings_until_;
};

}  // namespace inquest::daemon
