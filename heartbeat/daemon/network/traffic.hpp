// Sends and receives beats: it connects the paths' ports, the codec and the keys to the core.
//
// The caller drains it before each Wake, and passes it the core's actions. It decides nothing: an
// authentic datagram becomes an event, and a rejected one is counted by its reason.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/detector/full_size.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/network/beat_loss.hpp"
#include "heartbeat/daemon/network/port.hpp"
#include "heartbeat/wire/beats/beat_codec.hpp"
#include "heartbeat/wire/beats/poison_pill.hpp"
#include "heartbeat/wire/beats/pulse.hpp"
#include "heartbeat/wire/beats/removal_notice.hpp"
#include "heartbeat/wire/bytes/keys.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::daemon {

class Traffic {
 public:
    Traffic(const config::HostConfig& config, const Identity& identity, wire::Keyring keyring);
    Traffic(const Traffic&) = delete;
    Traffic& operator=(const Traffic&) = delete;

    /// Adopts new members, paths and addresses. Unchanged paths keep their sockets; the others are
    /// closed, and opened when netmon reports them good. Removed members get beats for three more
    /// intervals, and learn of their removal because these no longer list them.
    void reconfigure(const config::HostConfig& config, Instant now);
    /// Uses these keys from the next datagram on.
    void set_keys(wire::Keyring keyring);
    const wire::Keyring& keys() const { return keyring_; }
    /// The accepted key that signs next; 0: none. Peers may have begun to use it, and no removed
    /// member has it, so its grants count.
    void set_waiting_key(wire::KeyId key) { waiting_key_ = key; }

    /// Returns the index of the entry that removed a member; nullopt if it was not removed.
    using RemovedAt = std::function<std::optional<std::uint64_t>(MemberId)>;
    /// A removed member that still sends beats gets a notice on the same path.
    void set_removed_lookup(RemovedAt removed_at) { removed_at_ = std::move(removed_at); }
    /// A beat with this key gets such a notice, and counts for nothing else. So does a beat with
    /// one of the last keys that were set before.
    void set_notice_key(const AgreedKey& key);
    /// Called with the id, path and address of a sender that is not a configured member.
    using OnUnknownSender = std::function<void(MemberId, PathId, const paths::Endpoint&)>;
    void on_unknown_sender(OnUnknownSender callback) { on_unknown_sender_ = std::move(callback); }
    /// Returns the reply to an invited machine's request for the keys; empty: none.
    using OnKeyRequest = std::function<wire::Bytes(Port::Datagram, PathId, Instant)>;
    void on_key_request(OnKeyRequest callback) { on_key_request_ = std::move(callback); }
    /// Returns false if the datagram is no such request. `port` has received it.
    bool answer_key_request(Port::Datagram datagram, Port& port, PathId path,
                            const paths::Endpoint& from, Instant now);
    /// The notice of this node's own removal, if one has arrived since the last call.
    std::optional<wire::RemovalNotice> take_removal_notice() {
        return std::exchange(removal_notice_, {});
    }

    /// Keeps a poison pill on the disks for each condemned member.
    void set_condemned(const LedgerView& view);
    /// The poison pill for this node, if one has been read since the last call.
    std::optional<wire::PoisonPill> take_poison_pill() { return std::exchange(poison_pill_, {}); }

    /// Opens every path. A port in use or a denied permission aborts the start (Failure). A missing
    /// interface or address leaves the path blind.
    void open(Instant now);

    /// Passes all pending datagrams to the core.
    void drain(const Clocks& clocks, Node& node, Actions& out);
    /// Carries out SendBeat and RelayBeat, and ignores other actions.
    void send(const Action& action, Instant now);

    /// Reports a change of a path's local side to the core, and reopens its socket if needed.
    void link_changed(const netmon::Change& change, Instant now, Node& node, Actions& out);
    /// Tries the sockets that could not be opened again, once a second each.
    void reopen(Instant now, Node& node, Actions& out);
    /// A change of a disk's or card's local side. watch_devices() reports it to the core, and
    /// returns it for the log.
    struct DeviceChange {
        std::size_t path = 0;
        bool good = false;
        std::string reason;
    };
    std::vector<DeviceChange> watch_devices(Instant now, Node& node, Actions& out);
    /// Publishes this node's pulse (a counter of its event loop) and its last log lines, for peers
    /// to read by RDMA.
    void show_pulse(const wire::Pulse& pulse);
    void record_log_line(std::string_view line);
    /// Requests a hung peer's last log lines from its memory; the next function returns them.
    void request_final_log(MemberId of);
    Port::FinalLog take_final_log();

    const Port& port(std::size_t path) const { return *ports_[path]; }
    Port& port(std::size_t path) { return *ports_[path]; }
    std::size_t size() const { return ports_.size(); }
    std::vector<netmon::Wanted> wanted() const;

    /// Datagrams refused before the core saw them, by reason.
    Port::Counts refused() const;
    struct LastRefusal {
        Instant at{};
        MemberId sender{};  ///< known only of an authentic beat
    };
    /// By reason, including those of the core.
    const std::map<std::string_view, LastRefusal>& last_refusals() const { return last_refusals_; }
    const BeatLoss& loss() const { return loss_; }
    const FullSizeWatch& full_size() const { return full_size_; }
    FullSizeWatch& full_size() { return full_size_; }
    /// Returns false if it is no full-size probe. A probe with a wrong key is not counted, because
    /// the heartbeats of its sender are.
    bool take_size_probe(Port::Datagram datagram, PathId path, Instant arrived);

 private:
    struct Origin {
        PathId path;
        const paths::Endpoint& from;
        Instant arrived;
        Instant now;
    };
    class Intake;

    void report(std::size_t path, Instant now, Node& node, Actions& out) const;
    void write_pills();
    void take(std::span<const std::byte> datagram, const Origin& origin, Node& node, Actions& out);
    void send_with_waiting_key(const Beat& beat, Instant now);
    void on_non_member(const Origin& origin, wire::KeyId key);
    void on_unknown_key(Port::Datagram datagram, const Origin& origin);
    void send_removal_notice(const Origin& origin, const wire::Keyring& keys, wire::KeyId key);

    MemberId self_;
    RemovedAt removed_at_;
    OnUnknownSender on_unknown_sender_;
    OnKeyRequest on_key_request_;
    Instant notice_sent_at_{};
    Instant heard_at_{};  ///< of the last beat that the core has accepted
    std::optional<wire::RemovalNotice> removal_notice_;
    std::optional<wire::PoisonPill> poison_pill_;
    std::vector<wire::PoisonPill> condemned_;  ///< the pills that this node writes
    wire::Keyring keyring_;
    std::optional<AgreedKey> notice_key_;
    std::vector<wire::Keyring> notice_keys_;
    wire::KeyId waiting_key_;
    std::optional<wire::Keyring> waiting_keys_;  ///< signs with that key
    std::vector<std::unique_ptr<Port>> ports_;
    Beat beat_;  ///< the reused decoding buffer
    std::array<std::byte, wire::beat_bytes_max> bytes_{};
    std::array<std::uint64_t, wire::refusals> refused_{};
    std::map<std::string_view, LastRefusal> last_refusals_;
    BeatLoss loss_;
    FullSizeWatch full_size_;
};

}  // namespace inquest::daemon
