// The path kind `rdma`: heartbeats as datagrams of the card, and pulses read from the peers'
// memory.
#include "heartbeat/daemon/network/device_port.hpp"
#include "rdma/card_path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace inquest::daemon {
namespace {

/// Reads of a pulse within the time after which it counts as frozen.
constexpr int pulse_reads = 4;

class RdmaPort final : public DevicePort<rdma::CardPath> {
 public:
    using DevicePort::DevicePort;

    void drain(const Clocks& clocks, Sink& sink) override {
        if (!device_) return;
        const bool complete = device_->drain([&](Datagram bytes, Instant arrived) {
            sink.datagram(bytes, {}, std::min(arrived, clocks.now));
        });
        if (!complete) sink.event(Overrun{path_});
        device_->drain_pulses([&](const rdma::PulseRead& read) {
            const auto pulse = wire::decode_pulse(read.bytes, keys_);
            if (!pulse || pulse->member != read.peer) return;
            const PulseCount count{pulse->incarnation, pulse->session, pulse->iterations};
            sink.event(PulseSeen{read.peer, path_, count, read.begun, pulse->waits});
        });
        device_->drain_closed([&](MemberId peer, Instant when) {
            sink.event(ConnectionClosed{peer, path_, when});
        });
    }

    void send(Datagram beat, Instant now) override {
        if (device_) device_->send(beat, now);
    }

    void relay(Datagram beat, MemberId to, Instant now) override {
        for (const auto& [member, endpoint] : peers_) {
            if (device_ && member == to) device_->send(beat, now, to);
        }
    }

    void show_pulse(const wire::Pulse& pulse) override {
        if (!device_) return;
        alignas(8) std::array<std::byte, wire::pulse_bytes> bytes{};
        wire::encode(pulse, keys_, bytes);
        device_->show(bytes);
    }

    void record_log_line(std::string_view line) override {
        if (device_) device_->record_log_line(line);
    }

    bool request_final_log(MemberId of) override {
        if (good()) device_->request_final_log(of);
        return good();
    }

    void take_final_log(FinalLog& all) override {
        if (!device_) return;
        device_->drain_final_log([&](MemberId of, std::vector<std::string> lines) {
            all.emplace_back(of, std::move(lines));
        });
    }

    std::string interface() const override { return device_ ? device_->device() : ""; }

    std::vector<Check> checks() const override {
        return {{"path",
                 fmt::format("{} on {}, {} bytes per datagram; pulses of peers were read {} times",
                             device_->options().address, interface(), device_->mtu_bytes(),
                             device_->counters().pulses)}};
    }

    void count_refused(Counts& counts) const override {
        if (device_) counts["kernel-drop"] += device_->counters().dropped;
    }

 private:
    void configure(const config::HostConfig& config, Instant) override {
        const config::Endpoint* own = config.endpoint(config.self, path_);
        const Timing& timing = config.cluster.timing;
        use(rdma::CardOptions{wire::cluster_tag(config.cluster.name), config.self,
                              own == nullptr ? "" : own->address.text, config.ports[path_.value]},
            rdma::CardPace{timing.path_limit,
                           std::max(timing.pulse_limit, timing.path_limit) / pulse_reads});
        peers_ = peers_in(config);
        rdma::CardPeers peers;
        for (const auto& [member, endpoint] : peers_) peers.push_back({member, endpoint});
        if (device_) device_->set_peers(peers);
    }

    Peers peers_;
};

}  // namespace

std::unique_ptr<Port> rdma_port(PathId path, const wire::Keyring& keys) {
    return std::make_unique<RdmaPort>(path, keys);
}

}  // namespace inquest::daemon
