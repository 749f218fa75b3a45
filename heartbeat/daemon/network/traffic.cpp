#include "heartbeat/daemon/network/traffic.hpp"

#include "heartbeat/base/words.hpp"
#include "heartbeat/wire/beats/size_probe.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bus/key_exchange.hpp"

#include <algorithm>
#include <variant>

namespace inquest::daemon {

using namespace std::chrono_literals;

/// Hands what one port has received to the core.
class Traffic::Intake final : public Port::Sink {
 public:
    Intake(Traffic& traffic, std::size_t path, Instant now, Node& node, Actions& out)
        : traffic_(traffic),
          path_(static_cast<std::uint8_t>(path)),
          now_(now),
          node_(node),
          out_(out) {}

    void datagram(Port::Datagram bytes, const paths::Endpoint& from, Instant arrived) override {
        traffic_.take(bytes, {path_, from, arrived, now_}, node_, out_);
    }
    void event(const Event& event) override {
        if (std::holds_alternative<Overrun>(event)) traffic_.loss_.excuse(path_);
        node_.step(now_, event, out_);
    }
    void poison_pill(const wire::PoisonPill& pill) override { traffic_.poison_pill_ = pill; }

 private:
    Traffic& traffic_;
    PathId path_;
    Instant now_;
    Node& node_;
    Actions& out_;
};

Traffic::Traffic(const config::HostConfig& config, const Identity& identity, wire::Keyring keyring)
    : self_(config.self),
      keyring_(std::move(keyring)),
      full_size_(identity.self, identity.incarnation, identity.session) {
    reconfigure(config, Instant{});
}

void Traffic::reconfigure(const config::HostConfig& config, Instant now) {
    for (std::size_t i = 0; i < config.cluster.paths.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        if (i == ports_.size())
            ports_.push_back(make_port(config.cluster.paths[i].kind, path, keyring_));
        ports_[i]->update_from(config, now);
    }
    write_pills();
}

void Traffic::set_keys(wire::Keyring keyring) {
    keyring_ = std::move(keyring);
    waiting_keys_.reset();
    write_pills();
}

void Traffic::set_notice_key(const AgreedKey& key) {
    if (std::exchange(notice_key_, key) == key) return;
    if (notice_keys_.size() == wire::keys_max) notice_keys_.erase(notice_keys_.begin());
    notice_keys_.push_back(wire::keyring_of({key}, keyring_.cluster()));
}

/// An entry that is only appended may never be committed, so it gets no pill.
void Traffic::set_condemned(const LedgerView& view) {
    condemned_.clear();
    for (const KnownCondemnation& known : view.condemned) {
        const bool stands = known.stage != KnownCondemnation::Stage::appended;
        if (stands && known.member != self_)
            condemned_.push_back({self_, known.member, known.incarnation, known.index});
    }
    write_pills();
}

void Traffic::write_pills() {
    for (const auto& port : ports_) port->write_pills(condemned_);
}

void Traffic::open(Instant now) {
    heard_at_ = now;
    for (const auto& port : ports_) {
        if (port->is_here()) port->start(now);
    }
}

void Traffic::drain(const Clocks& clocks, Node& node, Actions& out) {
    for (std::size_t path = 0; path < ports_.size(); ++path) {
        Intake intake(*this, path, clocks.now, node, out);
        ports_[path]->drain(clocks, intake);
    }
}

void Traffic::show_pulse(const wire::Pulse& pulse) {
    for (const auto& port : ports_) port->show_pulse(pulse);
}

void Traffic::record_log_line(std::string_view line) {
    for (const auto& port : ports_) port->record_log_line(line);
}

/// One port is enough: all of them read the same memory.
void Traffic::request_final_log(MemberId of) {
    for (const auto& port : ports_) {
        if (port->request_final_log(of)) return;
    }
}

Port::FinalLog Traffic::take_final_log() {
    Port::FinalLog all;
    for (const auto& port : ports_) port->take_final_log(all);
    return all;
}

void Traffic::take(std::span<const std::byte> datagram, const Origin& origin, Node& node,
                   Actions& out) {
    if (take_size_probe(datagram, origin.path, origin.arrived)) return;
    if (answer_key_request(datagram, port(origin.path.value), origin.path, origin.from, origin.now))
        return;
    const auto decoded = wire::decode(datagram, keyring_, beat_);
    if (decoded) {
        if (!node.roster().index_of(beat_.sender) && beat_.via == no_member_id)
            on_non_member(origin, decoded->id);
        const bool retired =
            decoded->key == wire::Signature::Key::retired && decoded->id != waiting_key_;
        const std::uint64_t accepted = node.beats_heard();
        const auto refused_before = node.refused();
        node.step(origin.now, BeatHeard{beat_, origin.path, origin.arrived, retired}, out);
        if (node.beats_heard() != accepted) {
            loss_.count(beat_);
            heard_at_ = origin.now;
        }
        for (const BeatRefusal refusal : values_of<BeatRefusal>()) {
            const auto place = static_cast<std::size_t>(refusal);
            if (node.refused()[place] != refused_before[place])
                last_refusals_[word(refusal)] = {origin.now, beat_.sender};
        }
        return;
    }
    if (decoded.error() == wire::Refusal::magic) {
        const auto notice = wire::decode_removal_notice(datagram, keyring_);
        if (notice && notice->removed == self_) {
            removal_notice_ = *notice;
            return;
        }
    }
    if (decoded.error() == wire::Refusal::key || decoded.error() == wire::Refusal::mac)
        on_unknown_key(datagram, origin);
    ++refused_[static_cast<std::size_t>(decoded.error())];
    last_refusals_[word(decoded.error())] = {.at = origin.now};
}

bool Traffic::take_size_probe(Port::Datagram datagram, PathId path, Instant arrived) {
    const auto probe = wire::decode_size_probe(datagram, keyring_);
    if (probe && probe->path == path) full_size_.heard(*probe, arrived);
    return wire::looks_like_size_probe(datagram);
}

bool Traffic::answer_key_request(Port::Datagram datagram, Port& port, PathId path,
                                 const paths::Endpoint& from, Instant now) {
    if (!on_key_request_ || !wire::decode_key_request(datagram)) return false;
    if (const wire::Bytes reply = on_key_request_(datagram, path, now); !reply.empty())
        port.answer(reply, from);
    return true;
}

void Traffic::on_non_member(const Origin& origin, wire::KeyId key) {
    send_removal_notice(origin, keyring_, key);
    // A beat on a miscabled path reveals no address of the path that it names.
    if (on_unknown_sender_ && beat_.path == origin.path)
        on_unknown_sender_(beat_.sender, origin.path, origin.from);
}

void Traffic::on_unknown_key(Port::Datagram datagram, const Origin& origin) {
    for (const wire::Keyring& keys : notice_keys_) {
        const auto decoded = wire::decode(datagram, keys, beat_);
        if (decoded && beat_.via == no_member_id) send_removal_notice(origin, keys, decoded->id);
    }
}

/// Rate-limited, so that replayed beats cannot be used for amplification.
void Traffic::send_removal_notice(const Origin& origin, const wire::Keyring& keys,
                                  wire::KeyId key) {
    if (!removed_at_ || origin.now - notice_sent_at_ < 1s) return;
    const auto index = removed_at_(beat_.sender);
    if (!index) return;
    notice_sent_at_ = origin.now;
    const auto bytes = wire::encode(wire::RemovalNotice{self_, beat_.sender, *index}, keys, key);
    if (bytes) ports_[origin.path.value]->answer(*bytes, origin.from);
}

/// This node may have been lost as that key took over, and removed since. The members then know no
/// other key of it, and need one to send it the notice.
void Traffic::send_with_waiting_key(const Beat& beat, Instant now) {
    const std::size_t place = keyring_.place_of(waiting_key_);
    if (place == keyring_.size() || now - heard_at_ < 5s) return;
    if (!waiting_keys_ || waiting_keys_->signing() != waiting_key_) {
        wire::Keyring alone(keyring_.cluster());
        if (alone.add(waiting_key_, keyring_.key(place)) != wire::Keyring::Added::yes) return;
        waiting_keys_ = std::move(alone);
    }
    const std::size_t length = wire::encode(beat, *waiting_keys_, bytes_);
    ports_[beat.path.value]->send(std::span(bytes_).first(length), now);
}

void Traffic::send(const Action& action, Instant now) {
    const auto encoded = [this](const Beat& beat) {
        return std::span(bytes_).first(wire::encode(beat, keyring_, bytes_));
    };
    if (const auto* own = std::get_if<SendBeat>(&action)) {
        send_with_waiting_key(own->beat, now);  // first, since a disk keeps only the last beat
        ports_[own->beat.path.value]->send(encoded(own->beat), now);
    } else if (const auto* relay = std::get_if<RelayBeat>(&action)) {
        ports_[relay->path.value]->relay(encoded(relay->beat), relay->to, now);
    }
}

void Traffic::link_changed(const netmon::Change& change, Instant now, Node& node, Actions& out) {
    ports_[change.path.value]->link_changed(change, now);
    report(change.path.value, now, node, out);
}

void Traffic::reopen(Instant now, Node& node, Actions& out) {
    for (std::size_t path = 0; path < ports_.size(); ++path) {
        Port& port = *ports_[path];
        if (port.is_here() && port.reopen(now) != Port::Change::none) report(path, now, node, out);
    }
}

std::vector<Traffic::DeviceChange> Traffic::watch_devices(Instant now, Node& node, Actions& out) {
    std::vector<DeviceChange> changes;
    for (std::size_t path = 0; path < ports_.size(); ++path) {
        Port& port = *ports_[path];
        const Port::Change change = port.is_here() ? port.watch(now) : Port::Change::none;
        if (change != Port::Change::none) report(path, now, node, out);
        if (change == Port::Change::logged) changes.push_back({path, port.good(), port.reason()});
    }
    return changes;
}

void Traffic::report(std::size_t path, Instant now, Node& node, Actions& out) const {
    const PathId id(static_cast<std::uint8_t>(path));
    if (ports_[path]->good())
        node.step(now, LocalSideGood{id}, out);
    else
        node.step(now, LocalSideBroken{id, ports_[path]->reason()}, out);
}

std::vector<netmon::Wanted> Traffic::wanted() const {
    std::vector<netmon::Wanted> wanted;
    for (const auto& port : ports_) {
        if (const auto link = port->link(); link && port->is_here()) wanted.push_back(*link);
    }
    return wanted;
}

Port::Counts Traffic::refused() const {
    Port::Counts counts;
    for (const wire::Refusal refusal : values_of<wire::Refusal>())
        counts[std::string(word(refusal))] = refused_[static_cast<std::size_t>(refusal)];
    for (const auto& port : ports_) port->count_refused(counts);
    std::erase_if(counts, [](const auto& count) { return count.second == 0; });
    return counts;
}

}  // namespace inquest::daemon
