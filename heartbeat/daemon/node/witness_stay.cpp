#include "heartbeat/daemon/node/witness_stay.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/guests/shutdown_report.hpp"

#include <chrono>
#include <string>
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
    answer_ = std::async(std::launch::async, ask_systemd);
    check_soon();
}

WitnessStay::Stop WitnessStay::ask_systemd() {
    constexpr std::chrono::seconds timeout(5);
    const std::string state = service::output_of({"systemctl", "is-system-running"}, timeout).text;
    if (!state.starts_with("stopping")) return Stop::daemon;
    const std::string jobs = service::output_of({"systemctl", "list-jobs", "--full"}, timeout).text;
    const bool reboots = jobs.find("reboot.target") != std::string::npos ||
                         jobs.find("kexec.target") != std::string::npos;
    return reboots ? Stop::reboot : Stop::power_off;
}

bool WitnessStay::stays() {
    const Instant now = read_clocks().now;
    if (answer_.valid()) {
        if (answer_.wait_for(Duration::zero()) != std::future_status::ready) return true;
        stop_ = answer_.get();
        if (stop_ == Stop::daemon) return false;
        began_ = now;
    }
    const AgreedMember* self = membership_.own_member();
    if (self == nullptr) return false;
    const agreement::Agreement& agreed = membership_.runner()->agreement();
    const auto report = guests::witness_report(agreed.state(), self->id, agreed.vm_hosts(),
                                               {now - began_, stop_ == Stop::reboot});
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
