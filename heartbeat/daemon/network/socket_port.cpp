// The path kinds `udp` and `l2`: one socket, whose link netmon watches.
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/daemon/network/port.hpp"
#include "heartbeat/paths/socket_path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

namespace inquest::daemon {
namespace {

constexpr int farewell_intervals = 3;

bool has_member(const config::HostConfig& config, MemberId id) {
    return std::any_of(config.cluster.members.begin(), config.cluster.members.end(),
                       [id](const MemberConfig& member) { return member.id == id; });
}

bool is_fault_of_the_day(const std::error_code& error) {
    return error.value() == ENODEV || error.value() == EADDRNOTAVAIL || error.value() == ENETDOWN;
}

paths::SocketOptions udp_options(const config::HostConfig& config, PathId path) {
    const config::Endpoint* own = config.endpoint(config.self, path);
    return {config.interfaces[path.value].name, own == nullptr ? "" : own->address.text,
            config.ports[path.value]};
}

paths::SocketOptions frame_options(const config::HostConfig& config, PathId path) {
    const config::Endpoint* own = config.endpoint(config.self, path);
    if (own == nullptr) return {"", "", config.ports[path.value], path.value};
    return {config::interface_of(own->address), "", config.ports[path.value], path.value,
            config::vlan_of(own->address)};
}

class SocketPort final : public Port {
 public:
    using Port::Port;

    void start(Instant now) override {
        tried_ = now;
        auto opened = socket_.open(now);
        socket_.await_opening();
        if (socket_.is_opening()) opened = socket_.opened(now);
        note(opened);
        if (!opened && !is_fault_of_the_day(opened.error())) throw service::Failure(socket_reason_);
    }

    Change reopen(Instant now) override {
        if (socket_.is_open()) return Change::none;
        if (socket_.is_opening())
            note(socket_.opened(now));
        else if (now - tried_ >= reopen_every)
            open(now);
        return socket_.is_open() ? Change::quiet : Change::none;
    }

    void drain(const Clocks& clocks, Sink& sink) override {
        const paths::Drained drained =
            socket_.drain(clocks, [&](Datagram bytes, const paths::Endpoint& from,
                                      Instant arrived) { sink.datagram(bytes, from, arrived); });
        if (!drained.complete || drained.kernel_drops > 0) sink.event(Overrun{path_});
    }

    void send(Datagram beat, Instant now) override {
        socket_.send(beat, everybody_);
        if (now < removed_until_) socket_.send(beat, removed_);
    }

    void relay(Datagram beat, MemberId to, Instant) override {
        for (const auto& [member, endpoint] : peers_) {
            if (member == to) socket_.send(beat, endpoint);
        }
    }

    void answer(Datagram bytes, const paths::Endpoint& to) override { socket_.send(bytes, to); }

    bool good() const override { return link_good_ && socket_.is_open(); }
    const std::string& reason() const override {
        return link_good_ ? socket_reason_ : link_reason_;
    }
    std::string interface() const override { return socket_.interface(); }
    std::string bound_interface() const override { return link_.is_routed ? "" : link_.name; }

    std::vector<Check> checks() const override {
        const std::string& address = socket_.options().address;
        std::vector<Check> found{
            {"path",
             socket_.is_routed()
                 ? address + ", routed"
                 : fmt::format("{} on {}", address.empty() ? "frames" : address, interface())}};
        if (socket_.receive_buffer_bytes() < paths::receive_buffer_wanted_bytes)
            found.push_back({"receive buffer of",
                             fmt::format("{} bytes", socket_.receive_buffer_bytes()),
                             "run inquestd with CAP_NET_ADMIN, or raise net.core.rmem_max"});
        return found;
    }

    void count_refused(Counts& counts) const override {
        counts["oversized"] += socket_.counters().oversized;
        counts["kernel-drop"] += socket_.counters().kernel_drops;
    }

    std::optional<netmon::Wanted> link() const override {
        return netmon::Wanted{path_, socket_.options().interface, socket_.options().address};
    }

    void link_changed(const netmon::Change& change, Instant now) override {
        link_good_ = change.good;
        link_reason_ = change.reason;
        link_ = {change.interface, change.is_routed};
        if (change.reopen || (change.good && !socket_.is_open())) open(now);
    }

 private:
    void configure(const config::HostConfig& config, Instant now) override {
        const bool frames = config.cluster.paths[path_.value].kind == PathKind::l2;
        const auto options = frames ? frame_options(config, path_) : udp_options(config, path_);
        if (!is_here() || socket_.options() != options) {
            // netmon does not report a link again if only the port or the VLAN has changed.
            if (!is_here() || options.interface != socket_.options().interface ||
                options.address != socket_.options().address) {
                link_ = {options.interface};
                link_good_ = false;
                link_reason_ = not_looked_at;
            }
            socket_.move(options);
            socket_reason_ = not_looked_at;
        }
        removed_.clear();
        removed_until_ = now + farewell_intervals * config.cluster.timing.beat_interval;
        for (const auto& [member, endpoint] : peers_) {
            if (!frames && !has_member(config, member)) removed_.push_back(endpoint);
        }
        peers_ = peers_in(config);
        everybody_.clear();
        for (const auto& [member, endpoint] : peers_) everybody_.push_back(endpoint);
        // One frame reaches the whole link.
        if (frames && !everybody_.empty()) everybody_.resize(1);
    }

    void open(Instant now) {
        tried_ = now;
        note(socket_.open_on(link_, now));
    }

    void note(const Result<void>& opened) {
        socket_reason_ = opened ? "" : paths::complaint(socket_.options(), opened.error());
    }

    paths::SocketPath socket_{paths::SocketOptions{}};
    Peers peers_;
    std::vector<paths::Endpoint> everybody_;
    std::vector<paths::Endpoint> removed_;  ///< get heartbeats until `removed_until_`
    Instant removed_until_{};
    paths::LocalInterface link_;  ///< as netmon last reported it
    bool link_good_ = false;
    std::string link_reason_ = not_looked_at;
    std::string socket_reason_;
    Instant tried_{};
};

}  // namespace

std::unique_ptr<Port> socket_port(PathId path, const wire::Keyring& keys) {
    return std::make_unique<SocketPort>(path, keys);
}

}  // namespace inquest::daemon
