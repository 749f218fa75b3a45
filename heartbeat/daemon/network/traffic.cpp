#include "heartbeat/daemon/network/traffic.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/core/detector/disk_patience.hpp"
#include "heartbeat/service/failure.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// Reads of a pulse within the time after which it counts as frozen.
constexpr int pulse_reads = 4;

/// What comes without an address.
const paths::Endpoint nowhere{};

PathKind kind_of(const config::HostConfig& config, PathId path) {
    return config.cluster.paths[path.value].kind;
}

paths::DiskOptions disk_options_of(const config::HostConfig& config, PathId path) {
    const config::Endpoint* own = config.endpoint(config.self, path);
    return {config.device(path), config.cluster.name, config.self,
            own == nullptr ? std::uint16_t{1} : config::slot_of(own->address)};
}

paths::DiskPace disk_pace_of(const config::HostConfig& config, PathId path) {
    const Timing& timing = config.cluster.timing;
    paths::DiskPace pace{std::max(timing.beat_interval, disk_interval_min),
                         disk_limits(timing).limit, 0};
    for (const config::Endpoint& end : config.endpoints) {
        if (end.path == path) pace.slots = std::max(pace.slots, config::slot_of(end.address));
    }
    return pace;
}

paths::SocketOptions options_of(const config::HostConfig& config, PathId path) {
    const PathKind kind = kind_of(config, path);
    if (kind == PathKind::disk || kind == PathKind::rdma) return {};
    const config::Endpoint* own = config.endpoint(config.self, path);
    if (kind == PathKind::l2) {
        if (own == nullptr) return {"", "", config.ports[path.value], path.value};
        return {config::interface_of(own->address), "", config.ports[path.value], path.value,
                config::vlan_of(own->address)};
    }
    return {config.interfaces[path.value].name, own == nullptr ? "" : own->address.text,
            config.ports[path.value]};
}

/// On a link of frames everybody hears everything.
paths::Endpoint endpoint_of(const config::Endpoint& endpoint, std::uint16_t port) {
    if (!config::is_ip(endpoint.address)) return {};
    const auto parsed = paths::Endpoint::parse(endpoint.address.text, port);
    INQUEST_ASSERT(parsed.has_value());  // the configuration was checked
    return *parsed;
}

constexpr int farewell_intervals = 3;

struct Half {
    bool good = false;
    int trouble = 0;
    std::string reason;
};

/// Without a device, or a thread, there is nothing that could change, and the reason stands.
Half look_at(Port& port, Instant now) {
    if (port.disk && port.disk->is_open()) {
        const paths::DiskState state = port.disk->state(now);
        return {state.good(), static_cast<int>(state.trouble), state.reason};
    }
    if (port.card && port.card->is_open()) {
        const rdma::CardState state = port.card->state(now);
        return {state.good(), static_cast<int>(state.trouble), state.reason};
    }
    return {false, 0, port.link_reason};
}

bool is_here(const config::HostConfig& config, PathId path) {
    return config.cluster.paths[path.value].admin == Switched::on &&
           config.endpoint(config.self, path) != nullptr;
}

Port make_port(const config::HostConfig& config, PathId path) {
    Port port{.socket = paths::SocketPath(options_of(config, path))};
    port.kind = kind_of(config, path);
    return port;
}

/// The disk as the configuration has it now. One that stays where it is goes on.
void follow_disk(Port& port, const config::HostConfig& config, PathId path) {
    const paths::DiskOptions options = disk_options_of(config, path);
    const bool stays = port.here && port.disk && port.disk->options() == options;
    if (stays) return port.disk->follow(disk_pace_of(config, path));
    port.disk.reset();
    port.link_good = false;
    port.told = false;
    port.tried = {};
    port.link_reason = options.device.empty()
                           ? "no device: name it under [device] in node.toml, and restart inquestd"
                           : "not looked at yet";
    if (port.here && !options.device.empty())
        port.disk.emplace(options, disk_pace_of(config, path));
}

/// The card as the configuration has it now. One that stays where it is goes on.
void follow_card(Port& port, const config::HostConfig& config, PathId path) {
    const config::Endpoint* own = config.endpoint(config.self, path);
    const rdma::CardOptions options{wire::cluster_tag(config.cluster.name), config.self,
                                    own == nullptr ? "" : own->address.text,
                                    config.ports[path.value]};
    const Timing& timing = config.cluster.timing;
    const rdma::CardPace pace{timing.path_limit,
                              std::max(timing.pulse_limit, timing.path_limit) / pulse_reads};
    const bool stays = port.here && port.card && port.card->options() == options;
    if (stays) port.card->follow(pace);
    if (!stays) {
        port.card.reset();
        port.link_good = false;
        port.told = false;
        port.tried = {};
        port.link_reason = "not looked at yet";
        if (port.here) port.card.emplace(options, pace);
    }
    rdma::CardPeers peers;
    for (const auto& [member, endpoint] : port.peers) peers.push_back({member, endpoint});
    if (port.card) port.card->set_peers(peers);
}

void set_peers(Port& port, const config::HostConfig& config, PathId path) {
    port.here = is_here(config, path);
    port.peers.clear();
    port.everybody.clear();
    port.slots.clear();
    for (const config::Endpoint& endpoint : config.endpoints) {
        if (endpoint.path != path || endpoint.member == config.self) continue;
        if (port.is_disk()) {
            port.slots.emplace_back(endpoint.member, config::slot_of(endpoint.address));
            continue;
        }
        port.peers.emplace_back(endpoint.member, endpoint_of(endpoint, config.ports[path.value]));
        port.everybody.push_back(port.peers.back().second);
    }
    if (port.kind == PathKind::l2 && !port.everybody.empty()) port.everybody.resize(1);
    if (port.is_disk()) follow_disk(port, config, path);
    if (port.is_card()) follow_card(port, config, path);
}

bool has_member(const config::HostConfig& config, MemberId id) {
    return std::any_of(config.cluster.members.begin(), config.cluster.members.end(),
                       [id](const MemberConfig& member) { return member.id == id; });
}

void bid_farewell(Port& port, const config::HostConfig& config, Instant until) {
    port.removed.clear();
    port.removed_until = until;
    for (const auto& [member, endpoint] : port.peers) {
        const bool hears_all = endpoint == paths::Endpoint{};
        if (!hears_all && !has_member(config, member)) port.removed.push_back(endpoint);
    }
}

bool is_fault_of_the_day(const std::error_code& error) {
    return error.value() == ENODEV || error.value() == EADDRNOTAVAIL || error.value() == ENETDOWN;
}

}  // namespace

std::string Port::interface() const {
    if (card) return card->device();
    return disk ? disk->options().device : socket.interface();
}

Traffic::Traffic(const config::HostConfig& config, wire::Keyring keyring)
    : self_(config.self), keyring_(std::move(keyring)) {
    for (std::size_t i = 0; i < config.cluster.paths.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        ports_.push_back(make_port(config, path));
        set_peers(ports_.back(), config, path);
    }
}

void Traffic::reconfigure(const config::HostConfig& config, Instant now) {
    const Instant until = now + farewell_intervals * config.cluster.timing.beat_interval;
    for (std::size_t i = 0; i < config.cluster.paths.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        if (i == ports_.size()) ports_.push_back(make_port(config, path));
        Port& port = ports_[i];
        const bool stays =
            !port.has_socket() ||
            (is_here(config, path) && port.socket.options() == options_of(config, path));
        if (!stays) {
            port.socket.move(options_of(config, path));
            port.link_good = false;
            port.link_reason = "not looked at yet";
            port.socket_reason.clear();
        }
        bid_farewell(port, config, until);
        set_peers(port, config, path);
        if (!port.has_socket() && port.here) open_device(port, now);
    }
    say_on_disks();
}

void Traffic::set_keys(wire::Keyring keyring) {
    keyring_ = std::move(keyring);
    say_on_disks();
}

// ---- What is said to single members on the disks ------------------------------------------------

/// What is only appended may never be agreed on.
void Traffic::tell_condemned(const LedgerTold& told) {
    condemned_.clear();
    for (const KnownCondemnation& known : told.condemned) {
        const bool stands = known.stage != KnownCondemnation::Stage::appended;
        if (stands && known.member != self_)
            condemned_.push_back({self_, known.member, known.incarnation, known.index});
    }
    say_on_disks();
}

void Traffic::say_on_disks() {
    for (Port& port : ports_) {
        if (!port.disk) continue;
        paths::DiskSayings sayings;
        for (const wire::PoisonPill& word : condemned_) {
            const auto slot =
                std::find_if(port.slots.begin(), port.slots.end(),
                             [&](const auto& known) { return known.first == word.condemned; });
            alignas(8) std::array<std::byte, wire::disk_block_bytes> block;
            if (slot == port.slots.end() || !wire::encode(word, keyring_, block)) continue;
            paths::DiskSaying saying{.slot = slot->second};
            std::copy_n(block.begin(), saying.word.size(), saying.word.begin());
            sayings.push_back(saying);
        }
        port.disk->tell(sayings);
    }
}

/// Is it something that a disk says to this node?
bool Traffic::take_word(std::span<const std::byte> datagram) {
    if (datagram.size() != wire::poison_pill_bytes) return false;
    alignas(8) std::array<std::byte, wire::disk_block_bytes> block{};
    std::copy(datagram.begin(), datagram.end(), block.begin());
    const auto word = wire::decode_poison_pill(block, keyring_);
    if (!word || word->condemned != self_) return false;
    warning_ = *word;
    return true;
}

void Traffic::open(Instant now) {
    for (std::size_t path = 0; path < ports_.size(); ++path) {
        if (!ports_[path].here) continue;
        if (!ports_[path].has_socket()) {
            open_device(ports_[path], now);
            continue;
        }
        ports_[path].tried = now;
        auto opened = ports_[path].socket.open(now);
        ports_[path].socket.await_opening();
        if (ports_[path].socket.is_opening()) opened = ports_[path].socket.opened(now);
        if (opened) continue;
        ports_[path].socket_reason =
            paths::complaint(ports_[path].socket.options(), opened.error());
        if (!is_fault_of_the_day(opened.error()))
            throw service::Failure(ports_[path].socket_reason);
    }
}

/// The disk or card itself is opened by its own thread, today or another day.
void Traffic::open_device(Port& port, Instant now) {
    port.tried = now;
    Result<void> opened;
    if (port.disk && !port.disk->is_open()) opened = port.disk->open();
    if (port.card && !port.card->is_open()) opened = port.card->open();
    if (!opened)
        port.link_reason =
            fmt::format("no thread for {}: {}", port.interface(), opened.error().message());
}

void Traffic::open(std::size_t path, Instant now) {
    Port& port = ports_[path];
    port.tried = now;
    take_opened(port, port.socket.open(now));
}

void Traffic::take_opened(Port& port, const Result<void>& opened) {
    port.socket_reason = opened ? "" : paths::complaint(port.socket.options(), opened.error());
}

void Traffic::drain(const Clocks& clocks, Node& node, Actions& out) {
    for (std::size_t i = 0; i < ports_.size(); ++i) {
        Port& port = ports_[i];
        if (port.disk) drain_disk(i, clocks.now, node, out);
        if (port.card) drain_card(i, clocks.now, node, out);
        if (!port.socket.is_open()) continue;
        const PathId path(static_cast<std::uint8_t>(i));
        const paths::Drained drained = port.socket.drain(
            clocks,
            [&](std::span<const std::byte> datagram, const paths::Endpoint& from, Instant arrived) {
                take(datagram, {path, from, arrived, clocks.now}, node, out);
            });
        if (!drained.complete || drained.kernel_drops > 0)
            node.step(clocks.now, Overrun{path}, out);
    }
}

void Traffic::drain_disk(std::size_t path, Instant now, Node& node, Actions& out) {
    const PathId id(static_cast<std::uint8_t>(path));
    const bool complete =
        ports_[path].disk->drain([&](std::span<const std::byte> datagram, Instant arrived) {
            take(datagram, {id, nowhere, std::min(arrived, now), now}, node, out);
        });
    if (!complete) node.step(now, Overrun{id}, out);
}

void Traffic::drain_card(std::size_t path, Instant now, Node& node, Actions& out) {
    rdma::CardPath& card = *ports_[path].card;
    const PathId id(static_cast<std::uint8_t>(path));
    const bool complete = card.drain([&](std::span<const std::byte> datagram, Instant arrived) {
        take(datagram, {id, nowhere, std::min(arrived, now), now}, node, out);
    });
    if (!complete) node.step(now, Overrun{id}, out);
    card.drain_pulses([&](const rdma::PulseRead& read) {
        const auto pulse = wire::decode_pulse(read.bytes, keyring_);
        if (!pulse || pulse->member != read.peer) return;
        const PulseCount count{pulse->incarnation, pulse->session, pulse->turns};
        node.step(now, PulseSeen{read.peer, id, count, read.begun, pulse->waits}, out);
    });
    card.drain_closed([&](MemberId peer, Instant when) {
        node.step(now, ConnectionClosed{peer, id, when}, out);
    });
}

void Traffic::show_pulse(const wire::Pulse& pulse) {
    alignas(8) std::array<std::byte, wire::pulse_bytes> bytes{};
    bool is_written = false;
    for (Port& port : ports_) {
        if (!port.card) continue;
        if (!is_written) wire::encode(pulse, keyring_, bytes);
        is_written = true;
        port.card->show(bytes);
    }
}

void Traffic::write_down(std::string_view line) {
    for (Port& port : ports_) {
        if (port.card) port.card->write_down(line);
    }
}

/// One card will do: all of them read the same memory.
void Traffic::want_last_words(MemberId of) {
    const auto port = std::find_if(ports_.begin(), ports_.end(),
                                   [](const Port& each) { return each.card && each.good(); });
    if (port != ports_.end()) port->card->want_last_words(of);
}

std::vector<std::pair<MemberId, std::vector<std::string>>> Traffic::take_last_words() {
    std::vector<std::pair<MemberId, std::vector<std::string>>> all;
    for (Port& port : ports_) {
        if (!port.card) continue;
        port.card->drain_last_words([&](MemberId of, std::vector<std::string> lines) {
            all.emplace_back(of, std::move(lines));
        });
    }
    return all;
}

void Traffic::take(std::span<const std::byte> datagram, const Came& came, Node& node,
                   Actions& out) {
    if (ports_[came.path.value].is_disk() && take_word(datagram)) return;
    const auto decoded = wire::decode(datagram, keyring_, beat_);
    if (decoded) {
        if (!node.roster().place(beat_.sender) && beat_.via == nobody)
            meet_stranger(came, decoded->id);
        const bool retired = decoded->key == wire::Signature::Key::retired;
        node.step(came.now, BeatHeard{beat_, came.path, came.arrived, retired}, out);
        return;
    }
    if (decoded.error() == wire::Refusal::magic) {
        const auto dismissal = wire::decode_dismissal(datagram, keyring_);
        if (dismissal && dismissal->removed == self_) {
            dismissal_ = *dismissal;
            return;
        }
    }
    ++refused_[static_cast<std::size_t>(decoded.error())];
}

void Traffic::meet_stranger(const Came& came, wire::KeyId key) {
    answer_stranger(came, key);
    // What came by a wrong cable shows no address of the path that it names.
    if (met_ && beat_.path == came.path) met_(beat_.sender, came.path, came.from);
}

/// Seldom, so that nobody who plays old beats again gets more out of it than went in.
void Traffic::answer_stranger(const Came& came, wire::KeyId key) {
    if (!removed_at_ || came.now - stranger_answered_ < 1s) return;
    const auto index = removed_at_(beat_.sender);
    if (!index) return;
    stranger_answered_ = came.now;
    const auto bytes = wire::encode(wire::Dismissal{self_, beat_.sender, *index}, keyring_, key);
    if (bytes && ports_[came.path.value].has_socket())
        ports_[came.path.value].socket.send(*bytes, came.from);
}

void Traffic::send(const Action& action, Instant now) {
    if (const auto* send = std::get_if<SendBeat>(&action)) {
        Port& port = ports_[send->beat.path.value];
        const std::size_t size = wire::encode(send->beat, keyring_, bytes_);
        if (port.disk) port.disk->say(std::span(bytes_).first(size));
        if (port.card) port.card->send(std::span(bytes_).first(size), now);
        if (!port.has_socket()) return;
        port.socket.send(std::span(bytes_).first(size), port.everybody);
        if (now < port.removed_until) port.socket.send(std::span(bytes_).first(size), port.removed);
    } else if (const auto* relay = std::get_if<RelayBeat>(&action)) {
        Port& port = ports_[relay->path.value];
        if (port.disk) {  // whoever it is meant for reads it there, behind this node's own
            port.disk->add(std::span(bytes_).first(wire::encode(relay->beat, keyring_, bytes_)));
            return;
        }
        const auto to = std::find_if(port.peers.begin(), port.peers.end(),
                                     [&](const auto& peer) { return peer.first == relay->to; });
        if (to == port.peers.end()) return;
        const std::size_t size = wire::encode(relay->beat, keyring_, bytes_);
        if (port.card) return port.card->send(std::span(bytes_).first(size), now, relay->to);
        port.socket.send(std::span(bytes_).first(size), to->second);
    }
}

void Traffic::link_changed(const netmon::Change& change, Instant now, Node& node, Actions& out) {
    Port& port = ports_[change.path.value];
    port.link_good = change.good;
    port.link_reason = change.reason;
    if (change.reopen || (change.good && !port.socket.is_open())) open(change.path.value, now);
    tell(change.path.value, now, node, out);
}

void Traffic::mend(Instant now, Node& node, Actions& out) {
    for (std::size_t path = 0; path < ports_.size(); ++path) {
        Port& port = ports_[path];
        if (!port.here || port.socket.is_open()) continue;
        const bool is_opening = port.socket.is_opening();
        if (!is_opening && now - port.tried < 1s) continue;
        if (!port.has_socket()) {
            open_device(port, now);
            continue;
        }
        if (is_opening)
            take_opened(port, port.socket.opened(now));
        else
            open(path, now);
        if (port.socket.is_open()) tell(path, now, node, out);
    }
}

std::vector<Traffic::DeviceNews> Traffic::watch_devices(Instant now, Node& node, Actions& out) {
    std::vector<DeviceNews> news;
    for (std::size_t path = 0; path < ports_.size(); ++path) {
        Port& port = ports_[path];
        if (port.has_socket() || !port.here) continue;
        const Half half = look_at(port, now);
        const bool is_told = port.told && half.good == port.link_good;
        if (is_told && half.reason == port.link_reason) continue;
        // How long something takes grows from wake to wake: told is that it takes too long.
        const bool is_news = !is_told || half.trouble != port.trouble;
        port.told = true;
        port.link_good = half.good;
        port.link_reason = half.reason;
        port.trouble = half.trouble;
        tell(path, now, node, out);
        if (is_news) news.push_back({path, half.good, half.reason});
    }
    return news;
}

void Traffic::tell(std::size_t path, Instant now, Node& node, Actions& out) const {
    const Port& port = ports_[path];
    const PathId id(static_cast<std::uint8_t>(path));
    if (!port.link_good)
        node.step(now, LocalHalfBroken{id, port.link_reason}, out);
    else if (port.has_socket() && !port.socket.is_open())
        node.step(now, LocalHalfBroken{id, port.socket_reason}, out);
    else
        node.step(now, LocalHalfGood{id}, out);
}

std::vector<netmon::Wanted> Traffic::wanted() const {
    std::vector<netmon::Wanted> wanted;
    for (std::size_t path = 0; path < ports_.size(); ++path) {
        if (!ports_[path].here || !ports_[path].has_socket()) continue;
        const paths::SocketOptions& options = ports_[path].socket.options();
        wanted.push_back(
            {PathId(static_cast<std::uint8_t>(path)), options.interface, options.address});
    }
    return wanted;
}

std::map<std::string, std::uint64_t> Traffic::refused() const {
    std::map<std::string, std::uint64_t> refused;
    for (std::size_t i = 0; i < refused_.size(); ++i) {
        if (refused_[i] != 0)
            refused[std::string(word(static_cast<wire::Refusal>(i)))] = refused_[i];
    }
    std::uint64_t oversized = 0;
    std::uint64_t dropped = 0;
    std::uint64_t torn = 0;
    std::uint64_t odd = 0;
    for (const Port& port : ports_) {
        oversized += port.socket.counters().oversized;
        dropped += port.socket.counters().kernel_drops;
        if (port.card) dropped += port.card->counters().dropped;
        if (!port.disk) continue;
        const paths::DiskCounters counters = port.disk->counters();
        torn += counters.torn;
        odd += counters.refused;
    }
    if (oversized != 0) refused["oversized"] = oversized;
    if (dropped != 0) refused["kernel-drop"] = dropped;
    if (torn != 0) refused["disk-torn"] = torn;
    if (odd != 0) refused["disk-slot"] = odd;
    return refused;
}

}  // namespace inquest::daemon
