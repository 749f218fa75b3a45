// This node's end of one path. Each path kind implements Port, and make_port() chooses among
// them. No call waits, except start().
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/event.hpp"
#include "heartbeat/paths/endpoint.hpp"
#include "heartbeat/wire/beats/poison_pill.hpp"
#include "heartbeat/wire/beats/pulse.hpp"
#include "heartbeat/wire/bytes/keys.hpp"
#include "netmon/rtnetlink.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::daemon {

class Port {
 public:
    using Datagram = std::span<const std::byte>;
    using Counts = std::map<std::string, std::uint64_t>;
    using FinalLog = std::vector<std::pair<MemberId, std::vector<std::string>>>;

    /// Takes what drain() finds.
    class Sink {
     public:
        /// `from` is empty on a path without addresses.
        virtual void datagram(Datagram bytes, const paths::Endpoint& from, Instant arrived) = 0;
        virtual void event(const Event& event) = 0;
        virtual void poison_pill(const wire::PoisonPill& pill) = 0;

     protected:
        ~Sink() = default;
    };

    /// How good() and reason() have changed.
    enum class Change : std::uint8_t {
        none,
        quiet,   ///< only the core needs to know
        logged,  ///< people too
    };

    /// One line of `inquest doctor`; the path's name follows `subject`. No remedy: it has passed.
    struct Check {
        std::string subject;
        std::string what;
        std::string remedy{};
    };

    /// `keys` outlive the port, and may change between two calls.
    Port(PathId path, const wire::Keyring& keys) : path_(path), keys_(keys) {}
    Port(const Port&) = delete;
    Port& operator=(const Port&) = delete;
    virtual ~Port() = default;

    /// Takes a configuration on. A socket or device that stays where it is stays open.
    void update_from(const config::HostConfig& config, Instant now);
    /// This node is on the path, and the path is switched on.
    bool is_here() const { return here_; }

    /// Opens the port as the daemon starts. Throws Failure where trying again cannot help.
    virtual void start(Instant now) = 0;
    /// Opens a closed port, at most once a second. Called before each drain().
    virtual Change reopen(Instant now) = 0;
    /// Reports Overrun where it has missed datagrams.
    virtual void drain(const Clocks& clocks, Sink& sink) = 0;
    /// Sends this node's heartbeat to all peers.
    virtual void send(Datagram beat, Instant now) = 0;
    virtual void relay(Datagram beat, MemberId to, Instant now) = 0;

    /// Can the path testify? If not, reason() says why.
    virtual bool good() const = 0;
    virtual const std::string& reason() const = 0;
    /// The network interface or the device.
    virtual std::string interface() const = 0;
    /// The interface to which a socket on this path must be bound; empty: none.
    virtual std::string bound_interface() const { return {}; }
    /// Only for a port that is good.
    virtual std::vector<Check> checks() const = 0;
    /// Adds the datagrams that it has refused or lost, by reason.
    virtual void count_refused(Counts& counts) const = 0;

    // A kind has netmon watch its link, or watches its device itself after each drain().
    virtual std::optional<netmon::Wanted> link() const { return std::nullopt; }
    virtual void link_changed(const netmon::Change&, Instant) {}
    virtual Change watch(Instant) { return Change::none; }

    // Only some kinds answer a non-member, carry poison pills, or let peers read this node's
    // memory.
    virtual void answer(Datagram, const paths::Endpoint&) {}
    virtual void write_pills(std::span<const wire::PoisonPill>) {}
    virtual void show_pulse(const wire::Pulse&) {}
    virtual void record_log_line(std::string_view) {}
    /// False: this port cannot read them.
    virtual bool request_final_log(MemberId) { return false; }
    virtual void take_final_log(FinalLog&) {}

 protected:
    using Peers = std::vector<std::pair<MemberId, paths::Endpoint>>;

    static constexpr Duration reopen_every = std::chrono::seconds(1);
    static constexpr const char* not_looked_at = "not checked yet";

    virtual void configure(const config::HostConfig& config, Instant now) = 0;
    /// The other members on the path. An address that is not of IP gives an empty endpoint.
    Peers peers_in(const config::HostConfig& config) const;

    const PathId path_;
    const wire::Keyring& keys_;

 private:
    bool here_ = false;
};

/// Closed, and without a configuration before update_from().
std::unique_ptr<Port> make_port(PathKind kind, PathId path, const wire::Keyring& keys);

// The kinds, each in the file of its name.
std::unique_ptr<Port> socket_port(PathId path, const wire::Keyring& keys);
std::unique_ptr<Port> disk_port(PathId path, const wire::Keyring& keys);
std::unique_ptr<Port> rdma_port(PathId path, const wire::Keyring& keys);

}  // namespace inquest::daemon
