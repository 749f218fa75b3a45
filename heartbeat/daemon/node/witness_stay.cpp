#include "heartbeat/daemon/node/witness_stay.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/guests/shutdown_report.hpp"

#include <chrono>
#include <utility>

namespace inquest::daemon {

WitnessStay::WitnessStay(boost::asio::io_context& io, Membership& membership, Journal& journal,
                         std::function<void()> leave)
    : membership_(membership), journal_(journal), leave_(std::move(leave)), timer_(io) {
    const AgreedMember* self = membership_.own_member();
    if (self == nullptr || self->role != Role::witness) {
        leave_();
        return;
    }
    // A restart sends the same signal as a shutdown. The heartbeats go on while systemd answers.
    is_stopping_ = std::async(std::launch::async, [] {
        return service::output_of({"systemctl", "is-system-running"}, std::chrono::seconds(5))
            .text.starts_with("stopping");
    });
    check_soon();
}

bool WitnessStay::stays() {
    const Instant now = read_clocks().now;
    if (is_stopping_.valid()) {
        if (is_stopping_.wait_for(Duration::zero()) != std::future_status::ready) return true;
        if (!is_stopping_.get()) return false;
        began_ = now;
    }
    const AgreedMember* self = membership_.own_member();
    if (self == nullptr) return false;
    const agreement::Agreement& agreed = membership_.runner()->agreement();
    const auto report =
        guests::witness_report(agreed.state(), self->id, agreed.vm_hosts(), now - began_);
    if (!report) return false;
    membership_.announce(*report);
    journal_.notify("EXTEND_TIMEOUT_USEC=20000000");
    return true;
}

void WitnessStay::check_soon() {
    timer_.expires_after(std::chrono::milliseconds(100));
    timer_.async_wait([this](boost::system::error_code error) {
        if (error) return;
        if (stays())
            check_soon();
        else
            leave_();
    });
}

}  // namespace inquest::daemon
