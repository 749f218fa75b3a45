// The line of `inquest doctor` on the panic messages that this node receives.
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/control/doctor_checks.hpp"

#include <fmt/format.h>

#include <string>
#include <vector>

namespace inquest::daemon {

void check_panic_reception(const ReplyContext& context, api::Checks& checks) {
    constexpr const char* name = "panics of peers";
    const PanicReception& reception = context.panics;
    if (!reception.port) return;
    if (reception.error)
        return checks.push_back(
            api::Check{name, api::Check::warning, reception.error->message,
                       "free the port, or set another netconsole.port on all nodes"});
    std::vector<std::string> ready;
    std::vector<std::string> silent;
    for (const MemberConfig& member : context.config.cluster.members) {
        if (member.id == context.config.self || member.role == Role::witness || !member.joined)
            continue;
        (reception.announces_panic(member.id, context.clocks.now) ? ready : silent)
            .push_back(member.name);
    }
    std::string what = fmt::format("this node listens on UDP port {}", *reception.port);
    if (!ready.empty()) what += "; it would hear a panic of " + join(ready, ", ");
    // No warning: a peer may be off, or have no interface that can send.
    if (!silent.empty())
        what += "; nothing arrives from " + join(silent, ", ") +
                " (see `inquest doctor` there, and the firewall here)";
    checks.push_back(api::Check{name, api::Check::ok, what});
}

}  // namespace inquest::daemon
