#include "heartbeat/core/cluster/service_options.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

/// Followed by the other VM's uuid in hexadecimal, so that a rename keeps the order.
constexpr std::string_view after_prefix = "after.";

std::optional<Duration> option_seconds(const VmSettings& settings, std::string_view name) {
    const auto count = parse_number<std::uint32_t>(option_value(settings, name));
    if (!count) return std::nullopt;
    return std::min<Duration>(std::chrono::seconds(*count), service_time_max);
}

void set_seconds(VmSettings& settings, std::string_view name, std::optional<Duration> value,
                 std::optional<Duration> usual = std::nullopt) {
    set_option(settings, name,
               !value || value == usual
                   ? ""
                   : fmt::to_string(std::chrono::ceil<std::chrono::seconds>(*value).count()));
}

std::optional<VmUuid> dependency_in(std::string_view name) {
    VmUuid uuid{};
    if (!name.starts_with(after_prefix) || name.size() != after_prefix.size() + 2 * uuid.size())
        return std::nullopt;
    for (std::size_t i = 0; i < uuid.size(); ++i) {
        const auto byte =
            parse_number<std::uint8_t>(name.substr(after_prefix.size() + 2 * i, 2), 16);
        if (!byte) return std::nullopt;
        uuid[i] = std::byte{*byte};
    }
    return uuid;
}

std::vector<MemberId> members_in(std::string_view list) {
    std::vector<MemberId> members;
    while (!list.empty()) {
        const std::size_t comma = std::min(list.find(','), list.size());
        if (const auto id = parse_number<std::uint16_t>(list.substr(0, comma)))
            members.emplace_back(*id);
        list.remove_prefix(std::min(comma + 1, list.size()));
    }
    return members;
}

}  // namespace

ServiceOptions service_options(const VmSettings& settings) {
    ServiceOptions options;
    if (settings.options.empty()) return options;
    options.on_storage_loss = from_word<OnStorageLoss>(option_value(settings, "on_storage_loss"));
    options.on_network_loss = from_word<OnNetworkLoss>(option_value(settings, "on_network_loss"));
    options.health = option_value(settings, "health");
    options.health_timeout =
        option_seconds(settings, "health_timeout_s").value_or(options.health_timeout);
    for (const VmOption& option : settings.options) {
        if (const auto uuid = dependency_in(option.name)) options.after.push_back(*uuid);
    }
    options.after_delay = option_seconds(settings, "after_delay_s");
    options.after_timeout =
        option_seconds(settings, "after_timeout_s").value_or(options.after_timeout);
    options.prefer = members_in(option_value(settings, "prefer"));
    options.failback = option_value(settings, "failback") == "on";
    options.spread = option_value(settings, "spread");
    options.together = option_value(settings, "together");
    return options;
}

void set_service_options(VmSettings& settings, const ServiceOptions& options) {
    const ServiceOptions usual;
    set_option(settings, "on_storage_loss",
               options.on_storage_loss ? word(*options.on_storage_loss) : "");
    set_option(settings, "on_network_loss",
               options.on_network_loss ? word(*options.on_network_loss) : "");
    set_option(settings, "health", options.health);
    set_seconds(settings, "health_timeout_s", options.health_timeout, usual.health_timeout);
    std::erase_if(settings.options,
                  [](const VmOption& option) { return option.name.starts_with(after_prefix); });
    for (const VmUuid& uuid : options.after) {
        std::string name(after_prefix);
        for (const std::byte byte : uuid) name += fmt::format("{:02x}", std::to_integer<int>(byte));
        set_option(settings, name, "on");
    }
    set_seconds(settings, "after_delay_s", options.after_delay);
    set_seconds(settings, "after_timeout_s", options.after_timeout, usual.after_timeout);
    set_preferred_nodes(settings, options.prefer);
    set_option(settings, "failback", options.failback ? "on" : "");
    set_option(settings, "spread", options.spread);
    set_option(settings, "together", options.together);
}

void set_preferred_nodes(VmSettings& settings, const std::vector<MemberId>& nodes) {
    std::string prefer;
    for (const MemberId member : nodes)
        prefer += fmt::format("{}{}", prefer.empty() ? "" : ",", member.value);
    set_option(settings, "prefer", prefer);
}

OnStorageLoss on_storage_loss(const ClusterState& state, const GuardedVm& vm) {
    return service_options(vm.settings)
        .on_storage_loss.value_or(recovery_policy(state).on_storage_loss);
}

OnNetworkLoss on_network_loss(const ClusterState& state, const GuardedVm& vm) {
    return service_options(vm.settings)
        .on_network_loss.value_or(recovery_policy(state).on_network_loss);
}

RecoveryPolicy recovery_policy(const ClusterState& state) {
    return state.recovery.value_or(RecoveryPolicy{});
}

}  // namespace inquest
