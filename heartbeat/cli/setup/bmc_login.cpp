#include "heartbeat/cli/setup/bmc_login.hpp"

#include "heartbeat/cli/client/fence_line.hpp"
#include "heartbeat/cli/commands/fence_test.hpp"
#include "heartbeat/config/power_off_time.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace inquest::cli::setup {
namespace {

wire::AgentReport test_bmc(const Session& session, const FenceDevice& device,
                           const AgreedMember& node) {
    tell("Asking " + device.name + " for the power state of " + node.name + "...");
    return must(must(FenceLine::connect(session.command.run))
                    .rehearse(wire::call_of(device, node.id, node.name)));
}

bool reports_off(const wire::AgentReport& answer) {
    return std::any_of(answer.steps.begin(), answer.steps.end(), [](const wire::FenceStep& step) {
        return wire::power_reply_of(step.why) == wire::PowerReply::off;
    });
}

/// The node runs, so a BMC that reports "off" belongs to another machine.
Reported show_power_state(const FenceDevice& device, const AgreedMember& node,
                          const wire::AgentReport& answer) {
    const bool is_off = reports_off(answer);
    if (answer.answer != wire::AgentOutcome::ready)
        tell("FAILED: " + answer.why);
    else
        tell(is_off ? "FAILED: it reports off. Is it the BMC of another machine?"
                    : "OK: it reports on. Nothing was switched.");
    warn_if_slow(device, node.name, answer);
    if (is_off) return Reported::off;
    return answer.answer == wire::AgentOutcome::ready ? Reported::on : Reported::nothing;
}

FenceDevice with_option(FenceDevice device, FenceOption option) {
    device.options.push_back(std::move(option));
    std::ranges::sort(device.options, {}, &FenceOption::name);
    return device;
}

}  // namespace

/// Older BMCs know only cipher suite 3, newer ones only 17. Without one ipmitool negotiates, which
/// takes some BMCs ten seconds.
Reported test_login(const Session& session, FenceDevice& device, const AgreedMember& node) {
    if (!config::lacks_cipher_suite(device))
        return show_power_state(device, node, test_bmc(session, device, node));
    wire::AgentReport answer;
    for (const std::string suite : {"3", "17"}) {
        const FenceDevice tried = with_option(device, {"cipher", suite});
        if (suite != "3") tell("Cipher suite 3 does not work. Trying cipher suite " + suite + ".");
        answer = test_bmc(session, tried, node);
        if (answer.answer != wire::AgentOutcome::ready && !reports_off(answer)) continue;
        device = tried;
        break;
    }
    return show_power_state(device, node, answer);
}

Reported test_redfish_login(const Session& session, FenceDevice& device, const AgreedMember& node) {
    const wire::AgentReport answer = test_bmc(session, device, node);
    if (answer.why.find("certificate") == std::string::npos)
        return show_power_state(device, node, answer);
    tell(
        "This host does not trust the BMC's certificate; most BMCs sign their own. Without the "
        "check, another machine on that network could pose as the BMC and learn its password.");
    if (!session.confirms({"bmc.ssl_insecure", "Skip the check of the certificate?", "no"})) {
        if (session.is_scripted())
            stop("the BMC's certificate is not trusted",
                 "install its CA on each node, or set bmc.ssl_insecure");
        return Reported::nothing;
    }
    device = with_option(device, {"ssl_insecure", "1"});
    return test_login(session, device, node);
}

}  // namespace inquest::cli::setup
