#include "heartbeat/cli/setup/steps/bmc_login.hpp"

#include "heartbeat/cli/client/fence_line.hpp"
#include "heartbeat/cli/commands/fence_test.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/config/power_off_time.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <utility>

namespace inquest::cli::setup {
namespace {

Or<wire::AgentReport> rehearse_bmc(const Session& session, const FenceDevice& device,
                                   const AgreedMember& node) {
    tell("Asking " + device.name + " for the power state of " + node.name + "...");
    auto fenced = FenceLine::connect(session.command.run);
    if (!fenced) return tl::unexpected(fenced.error());
    return fenced->rehearse(wire::call_of(device, node.id, node.name));
}

/// A plan lengthens the default timeout of a slow BMC to twice the time of its power-off.
wire::AgentReport test_bmc(const Session& session, FenceDevice& device, const AgreedMember& node) {
    wire::AgentReport answer = must(rehearse_bmc(session, device, node));
    if (!session.follows_plan() || device.timeout != fence_timeout_default ||
        answer.answer != wire::AgentOutcome::ready || answer.steps.empty())
        return answer;
    const auto needed = std::chrono::ceil<std::chrono::minutes>(
        2 * config::power_off_time(device, answer.steps.back().took));
    device.timeout = std::clamp<Duration>(needed, fence_timeout_default, fence_timeout_max);
    if (device.timeout != fence_timeout_default)
        tell("Warning: " + device.name + " answers slowly, so its timeout becomes " +
             format_duration(device.timeout) + ".");
    return answer;
}

bool reports_off(const wire::AgentReport& answer) {
    return std::any_of(answer.steps.begin(), answer.steps.end(), [](const wire::FenceStep& step) {
        return step.power == wire::PowerReply::off;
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

/// Older BMCs know only cipher suite 3, newer ones only 17. Without one ipmitool negotiates, which
/// takes some BMCs ten seconds. It prefers 17, so a stored device must not be weakened to 3.
Reported find_cipher_suite(const Session& session, FenceDevice& device, const AgreedMember& node,
                           DeviceOrigin origin) {
    std::array<std::string, 2> suites{"3", "17"};
    if (origin == DeviceOrigin::stored) std::swap(suites[0], suites[1]);
    wire::AgentReport answer;
    for (const std::string& suite : suites) {
        FenceDevice tried = with_option(device, {"cipher", suite});
        if (suite != suites[0])
            tell("Cipher suite " + suites[0] + " does not work. Trying cipher suite " + suite +
                 ".");
        answer = test_bmc(session, tried, node);
        if (answer.answer != wire::AgentOutcome::ready && !reports_off(answer)) continue;
        device = tried;
        break;
    }
    return show_power_state(device, node, answer);
}

Reported test_redfish_login(const Session& session, FenceDevice& device, const AgreedMember& node,
                            DeviceOrigin origin) {
    const bool skips_check = session.says_yes("bmc.ssl_insecure");
    // A BMC on a shared port may never show its certificate to its own host.
    if (origin == DeviceOrigin::typed && skips_check)
        device = with_option(device, {"ssl_insecure", "1"});
    const bool is_decided = std::ranges::any_of(device.options, [](const FenceOption& option) {
        return option.name == "ssl_insecure" || option.name == "ssl_secure";
    });
    const wire::AgentReport answer = test_bmc(session, device, node);
    if (answer.why.find("certificate") == std::string::npos)
        return show_power_state(device, node, answer);
    tell(
        "This host does not trust the BMC's certificate; most BMCs sign their own. Without the "
        "check, another machine on that network could pose as the BMC and learn its password.");
    if (is_decided || !skips_check) {
        if (origin == DeviceOrigin::typed)
            stop("the BMC's certificate is not trusted",
                 "install its CA on each node, or set bmc.ssl_insecure");
        tell("FAILED: the certificate is not trusted. Install its CA on each node.");
        return Reported::untrusted;
    }
    device = with_option(device, {"ssl_insecure", "1"});
    return show_power_state(device, node, test_bmc(session, device, node));
}

}  // namespace

std::string option_of(const FenceDevice& device, const std::string& name,
                      const std::string& otherwise) {
    const auto found = std::ranges::find(device.options, name, &FenceOption::name);
    return found == device.options.end() ? otherwise : found->value;
}

std::string usual_user(const ClusterState& state) {
    for (const FenceDevice& device : state.devices) {
        std::string user = option_of(device, "username");
        if (is_bmc(device) && !user.empty()) return user;
    }
    return "";
}

Reported test_login(const Session& session, FenceDevice& device, const AgreedMember& node,
                    DeviceOrigin origin) {
    if (device.agent == redfish_agent) return test_redfish_login(session, device, node, origin);
    if (config::lacks_cipher_suite(device)) return find_cipher_suite(session, device, node, origin);
    return show_power_state(device, node, test_bmc(session, device, node));
}

Reported test_unchanged(const Session& session, const FenceDevice& device,
                        const AgreedMember& node) {
    const auto answer = rehearse_bmc(session, device, node);
    return show_power_state(
        device, node, answer.value_or(wire::AgentReport{.why = "inquest-fenced does not answer"}));
}

}  // namespace inquest::cli::setup
