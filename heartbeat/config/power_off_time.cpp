#include "heartbeat/config/power_off_time.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string_view>

namespace inquest::config {
namespace {

constexpr int queries_in_power_off = 4;
constexpr int queries_in_confirmation = 2;

std::string_view agent_option(const FenceDevice& device, std::string_view name) {
    const auto found = std::ranges::find(device.options, name, &FenceOption::name);
    return found == device.options.end() ? std::string_view() : found->value;
}

Duration agent_pause(const FenceDevice& device, std::string_view name, std::uint16_t fallback) {
    const std::string_view value = agent_option(device, name);
    return std::chrono::seconds(leading_number<std::uint16_t>(value).value_or(fallback));
}

bool has_known_steps(const FenceDevice& device) {
    const AgentKind kind = kind_of_agent(device.agent);
    return kind == AgentKind::controller || kind == AgentKind::outlets;
}

}  // namespace

Duration power_off_time(const FenceDevice& device, Duration query) {
    return (has_known_steps(device) ? queries_in_power_off : queries_in_confirmation) * query +
           agent_pause(device, "delay", 0) +
           agent_pause(device, "power_wait", device.agent == "fence_ipmilan" ? 2 : 0);
}

Duration confirm_off_time(const FenceDevice& device, Duration query) {
    return queries_in_confirmation * query + agent_pause(device, "delay", 0);
}

std::optional<SlowPowerOff> slow_power_off(const FenceDevice& device, const std::string& node,
                                           Duration query) {
    if (!has_known_steps(device)) return std::nullopt;
    const Duration whole = power_off_time(device, query);
    if (whole <= device.timeout * 3 / 4) return std::nullopt;
    return SlowPowerOff{
        device.name + " needs about " + format_duration(whole) + " to power off " + node +
            ", and its timeout is " + format_duration(device.timeout) + " (one query took " +
            format_duration(query) + ")",
        lacks_cipher_suite(device)
            ? "run `inquest setup` here to store its cipher suite, or raise its `timeout`"
            : "raise its `timeout` (docs/reference/fencing.md)",
        whole > device.timeout};
}

bool lacks_cipher_suite(const FenceDevice& device) {
    const std::string_view lanplus = agent_option(device, "lanplus");
    return device.agent == "fence_ipmilan" && agent_option(device, "cipher").empty() &&
           (lanplus == "1" || lanplus == "true" || lanplus == "yes" || lanplus == "on");
}

}  // namespace inquest::config
