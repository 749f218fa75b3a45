#include "heartbeat/daemon/node/systemd_status.hpp"

#include <fmt/format.h>
#include <systemd/sd-daemon.h>

#include <chrono>
#include <cstdint>
#include <utility>

namespace inquest::daemon {

SystemdStatus::SystemdStatus(Journal& journal, const CoreDriver& core, const Membership& membership)
    : journal_(journal), core_(core), membership_(membership) {
    std::uint64_t watchdog_us = 0;
    if (::sd_watchdog_enabled(0, &watchdog_us) > 0)
        keep_alive_interval_ = std::chrono::microseconds(watchdog_us) / 3;
}

void SystemdStatus::update(Armed armed, Instant now) {
    send_keep_alive(now);
    show_state(armed);
}

void SystemdStatus::show_removed() {
    journal_.notify("WATCHDOG_USEC=0\nSTATUS=removed from its cluster: run `inquest reset-node`");
}

void SystemdStatus::send_keep_alive(Instant now) {
    if (keep_alive_interval_ == Duration::zero() || now - keep_alive_sent_ < keep_alive_interval_)
        return;
    keep_alive_sent_ = now;
    journal_.notify("WATCHDOG=1");
}

void SystemdStatus::show_state(Armed armed) {
    std::size_t alive = 0;
    for (std::size_t position = 0; position < core_.node().roster().size(); ++position) {
        const Verdict verdict = core_.node().verdict(position);
        alive += verdict == Verdict::alive || verdict == Verdict::degraded ? 1 : 0;
    }
    const AgreementRunner* runner = membership_.runner();
    const AgreedMember* self = membership_.own_member();
    const std::string_view remark = self == nullptr ? ""
                                    : runner->agreement().coordinator() == no_member_id
                                        ? ", no coordinator"
                                    : self->maintenance == Maintenance::on ? ", in maintenance mode"
                                                                           : "";
    const ShownState state{armed, alive, core_.node().roster().size(), remark};
    if (std::exchange(shown_state_, state) == state) return;
    journal_.notify(fmt::format("STATUS={}, {} of {} nodes alive{}",
                                armed == Armed::yes ? "armed" : "observing", alive,
                                core_.node().roster().size(), remark));
}

}  // namespace inquest::daemon
