#include "rdma/card_path.hpp"

#include "heartbeat/base/assert.hpp"
#include "rdma/card_thread.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <poll.h>
#include <system_error>
#include <utility>

namespace inquest::rdma {
namespace {

using namespace std::chrono_literals;

/// Its thread goes round ten times a second, unless something holds it up.
constexpr Duration stuck_after = 2s;

}  // namespace

CardPath::CardPath(CardOptions options, CardPace pace)
    : options_(std::move(options)), pace_(pace) {}
CardPath::CardPath(CardPath&&) noexcept = default;
CardPath& CardPath::operator=(CardPath&& other) noexcept {
    std::swap(options_, other.options_);
    std::swap(pace_, other.pace_);
    std::swap(peers_, other.peers_);
    std::swap(line_, other.line_);
    std::swap(device_, other.device_);
    std::swap(full_, other.full_);
    std::swap(dropped_seen_, other.dropped_seen_);
    return *this;
}
CardPath::~CardPath() { close(); }

Result<void> CardPath::open() {
    close();
    auto bell = threads::Bell::make();
    auto back = threads::Bell::make();
    if (!bell || !back) return tl::unexpected((bell ? back : bell).error());
    auto line = std::make_shared<CardLine>(options_, std::move(*bell), std::move(*back));
    line_ = line;
    full_ = 0;
    dropped_seen_ = 0;
    update_from(pace_);
    set_peers(CardPeers(peers_));
    const auto started = start_card_thread(std::move(line));
    if (!started) line_.reset();
    return started;
}

void CardPath::close() {
    if (line_ == nullptr) return;
    line_->ending = true;
    line_->bell.ring();
    line_.reset();
}

void CardPath::update_from(CardPace pace) {
    pace_ = pace;
    if (line_ == nullptr) return;
    line_->patience = pace.patience.count();
    line_->pulse_every = pace.pulse_every.count();
}

void CardPath::set_peers(const CardPeers& peers) {
    peers_ = peers;
    if (line_ == nullptr) return;
    line_->peers.place() = peers_;
    line_->peers.publish();
}

void CardPath::send(std::span<const std::byte> datagram, Instant now, MemberId to) {
    INQUEST_ASSERT(datagram.size() <= joined_bytes_max);
    if (line_ == nullptr) return;
    CardDatagram* const place = line_->to_send.place();
    if (place == nullptr) {
        ++full_;
        return;
    }
    place->when = now;
    place->peer = to;
    place->length = static_cast<std::uint16_t>(datagram.size());
    std::copy(datagram.begin(), datagram.end(), place->bytes.begin());
    line_->to_send.put();
    line_->bell.ring();
}

void CardPath::wait(Duration most) const {
    if (line_ == nullptr) return;
    pollfd waited{line_->bell_back.fd(), POLLIN, 0};
    const auto length = std::chrono::duration_cast<std::chrono::milliseconds>(most);
    if (::poll(&waited, 1, static_cast<int>(length.count())) > 0) line_->bell_back.was_rung();
}

void CardPath::show(PulseBytes pulse) {
    if (line_ != nullptr) std::copy(pulse.begin(), pulse.end(), line_->shown.bytes.begin());
}

void CardPath::record_log_line(std::string_view line) {
    if (line_ != nullptr) rdma::record_log_line(line, line_->shown.box());
}

void CardPath::request_final_log(MemberId of) {
    if (line_ == nullptr) return;
    MemberId* const place = line_->boxes_wanted.place();
    if (place == nullptr) return;
    *place = of;
    line_->boxes_wanted.put();
}

const std::string& CardPath::device() const {
    if (line_ != nullptr) {
        if (const std::string* const name = line_->device.take()) device_ = *name;
    }
    return device_;
}

CardState CardPath::state(Instant now) {
    if (line_ == nullptr) return {.reason = options_.address + ": not opened"};
    const CardTrouble trouble = line_->trouble;
    const Duration silent = now - at(Duration(line_->alive_at.load()));
    const bool is_stuck = line_->alive_at != 0 && silent > stuck_after;
    if (is_stuck)
        return {trouble, true,
                fmt::format("{}: its card or driver has not answered for {}s: look at the kernel's "
                            "log",
                            options_.address,
                            std::chrono::duration_cast<std::chrono::seconds>(silent).count())};
    return {trouble, false, trouble_text(trouble, line_->error, options_.address, device())};
}

std::string trouble_text(CardTrouble trouble, int error, const std::string& address,
                         const std::string& device) {
    const std::string why = std::error_code(error, std::system_category()).message();
    switch (trouble) {
        case CardTrouble::none: return "";
        case CardTrouble::starting: return address + ": being opened";
        case CardTrouble::no_library: return "this inquestd was built without RDMA";
        case CardTrouble::no_device:
            return "no RDMA device is usable; install ibverbs-providers, and load the card's RDMA "
                   "module (mlx4_ib for ConnectX-3, mlx5_ib for later ones)";
        case CardTrouble::no_driver:
            return fmt::format(
                "no connection manager for RDMA in this kernel ({}): `modprobe rdma_ucm`", why);
        case CardTrouble::no_card:
            return fmt::format("{}: on no link of an RDMA card: `rdma link` shows which there are",
                               address);
        case CardTrouble::port_down: return device + ": the port is down";
        case CardTrouble::no_subnet_manager:
            return device + ": the link is up, but no subnet manager has activated the port; " +
                   "run opensm on two nodes";
        case CardTrouble::card_lost:
            return fmt::format("{}: failed, or was taken away: look at the kernel's log", device);
        case CardTrouble::refused:
            return fmt::format("{}: {}: look at `rdma link` and the kernel's log", address, why);
    }
    return "?";
}

CardCounters CardPath::counters() const {
    CardCounters counters{.lost_full = full_};
    if (line_ == nullptr) return counters;
    counters.sent = line_->sent;
    counters.received = line_->received;
    counters.pulses = line_->pulses;
    counters.lost_unmet = line_->lost_unmet;
    counters.lost_full += line_->lost_full;
    counters.dropped = line_->dropped;
    return counters;
}

}  // namespace inquest::rdma
