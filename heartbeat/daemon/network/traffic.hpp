// Beats in and out: the paths' ports, the codec and the keys, between the kernel and the core.
//
// It decides nothing. What comes in is checked, counted by reason where it is refused, and handed
// to the core as an event; what the core asks to send goes out as it is.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/network/port.hpp"
#include "heartbeat/wire/beats/beat_codec.hpp"
#include "heartbeat/wire/beats/poison_pill.hpp"
#include "heartbeat/wire/beats/pulse.hpp"
#include "heartbeat/wire/beats/removal_notice.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::daemon {

class Traffic {
 public:
    Traffic(const config::HostConfig& config, wire::Keyring keyring);
    Traffic(const Traffic&) = delete;
    Traffic& operator=(const Traffic&) = delete;

    /// Other members, paths and addresses. The sockets of paths that stay where they are stay open;
    /// others are closed, and opened when netmon finds them good. Members that are removed learn it
    /// from the beats of three more intervals, in which they are named no more.
    void reconfigure(const config::HostConfig& config, Instant now);
    /// Other keys, from the next datagram on.
    void set_keys(wire::Keyring keyring);
    const wire::Keyring& keys() const { return keyring_; }

    /// The entry that removed a member; nothing: it is none that was removed.
    using RemovedAt = std::function<std::optional<std::uint64_t>(MemberId)>;
    /// Who was removed and beats all the same is told so, on the path on which it came.
    void set_removed_lookup(RemovedAt removed_at) { removed_at_ = std::move(removed_at); }
    /// Somebody beats who is no member by the configuration: who, on which path, from where.
    using Met = std::function<void(MemberId, PathId, const paths::Endpoint&)>;
    void on_unknown_sender(Met met) { met_ = std::move(met); }
    /// What another member has said of this one since the last call: that it was removed.
    std::optional<wire::RemovalNotice> take_dismissal() { return std::exchange(dismissal_, {}); }

    /// Who is condemned is told so on the disks, for as long as that stands.
    void set_condemned(const LedgerTold& told);
    /// What a disk has said to this node since the last call: that it is condemned.
    std::optional<wire::PoisonPill> take_warning() { return std::exchange(warning_, {}); }

    /// Opens every path. A socket that is somebody else's, or forbidden, ends the start (Failure);
    /// an interface or address that is not there today leaves the path blind.
    void open(Instant now);

    /// Takes all that waits in the sockets to the core.
    void drain(const Clocks& clocks, Node& node, Actions& out);
    /// Carries out SendBeat and RelayBeat; other actions are not its affair.
    void send(const Action& action, Instant now);

    /// netmon's news: tells the core what changed in the local half, and opens a socket anew.
    void link_changed(const netmon::Change& change, Instant now, Node& node, Actions& out);
    /// Tries the sockets that could not be opened again, once a second each.
    void reopen(Instant now, Node& node, Actions& out);
    /// What has changed in the local halves of disks and cards: tells the core, and returns it for
    /// people.
    struct DeviceNews {
        std::size_t path = 0;
        bool good = false;
        std::string reason;
    };
    std::vector<DeviceNews> watch_devices(Instant now, Node& node, Actions& out);
    /// What others read of this node's memory from now on, and what it has told last.
    void show_pulse(const wire::Pulse& pulse);
    void write_down(std::string_view line);
    /// What a hung peer has told last is read from its memory, and comes out of here.
    void want_last_words(MemberId of);
    Port::LastWords take_last_words();

    const Port& port(std::size_t path) const { return *ports_[path]; }
    std::size_t size() const { return ports_.size(); }
    std::vector<netmon::Wanted> wanted() const;

    /// Datagrams refused before the core saw them, by reason.
    Port::Counts refused() const;

 private:
    struct Came {
        PathId path;
        const paths::Endpoint& from;
        Instant arrived;
        Instant now;
    };
    class Intake;

    void report(std::size_t path, Instant now, Node& node, Actions& out) const;
    void leave_pills();
    void take(std::span<const std::byte> datagram, const Came& came, Node& node, Actions& out);
    void meet_stranger(const Came& came, wire::KeyId key);
    void answer_stranger(const Came& came, wire::KeyId key);

    MemberId self_;
    RemovedAt removed_at_;
    Met met_;
    Instant stranger_answered_{};
    std::optional<wire::RemovalNotice> dismissal_;
    std::optional<wire::PoisonPill> warning_;
    std::vector<wire::PoisonPill> condemned_;  ///< what is said of others on the disks
    wire::Keyring keyring_;
    std::vector<std::unique_ptr<Port>> ports_;
    Beat beat_;  ///< decoded into again and again
    std::array<std::byte, wire::beat_bytes_max> bytes_{};
    std::array<std::uint64_t, wire::refusals> refused_{};
};

}  // namespace inquest::daemon
