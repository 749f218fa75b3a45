#include "heartbeat/cli/vm_file/keys.hpp"

#include "heartbeat/base/words.hpp"
#include "heartbeat/cli/arguments/vm_command_line.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/cluster/health_check.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string_view>
#include <vector>

namespace inquest::cli::vm_file {
namespace {

using Normalized = Key::Normalized;
using std::chrono::milliseconds;
using std::chrono::seconds;

Normalized one_of(const std::string& value, const std::vector<std::string_view>& words) {
    if (std::ranges::count(words, value) > 0) return value;
    return tl::unexpected(config::suggestion(value, words));
}

template <typename Enum>
Normalized a_choice(const std::string& value) {
    return one_of(value, words_of<Enum>());
}

Normalized a_state(const std::string& value) { return one_of(value, {"started", "stopped"}); }

Normalized a_toggle(const std::string& value) { return one_of(value, {"on", "off"}); }

template <std::size_t BytesMax>
Normalized a_text(const std::string& value) {
    if (!value.empty() && value.size() <= BytesMax) return value;
    return tl::unexpected(fmt::format("write 1 to {} bytes", BytesMax));
}

/// `vm guard` takes each of these for "none".
bool means_none(const std::string& value) { return value.empty() || value == "default"; }

Normalized a_soft_group(const std::string& value) {
    return means_none(value) ? "none" : a_text<name_bytes_max>(value);
}

template <typename Unit, std::int64_t Least>
Normalized a_duration(const std::string& value) {
    const auto length = config::parse_duration(value);
    if (length && *length >= Unit(Least) && *length <= service_time_max)
        return config::duration_text(std::chrono::ceil<Unit>(*length));
    return tl::unexpected(fmt::format(R"(write a duration from {} to {}, such as "90s" or "5m")",
                                      config::duration_text(Unit(Least)),
                                      config::duration_text(service_time_max)));
}

Normalized a_restart_limit(const std::string& value) {
    const auto limit = restart_limit(value);
    if (!limit || limit->most >= vm_failures_max)
        return tl::unexpected(
            fmt::format(R"(write a count below {} and a duration of up to a year, such as "3/1h")",
                        vm_failures_max));
    return fmt::format("{}/{}", limit->most,
                       config::duration_text(std::chrono::ceil<milliseconds>(limit->window)));
}

Normalized an_ip_address(const std::string& value) {
    const auto address = config::parse_address(value);
    if (address && config::is_ip(*address)) return address->text;
    return tl::unexpected<std::string>("give the guest's IP address, such as 192.0.2.80");
}

Normalized a_health_check(const std::string& value) {
    if (means_none(value)) return "none";
    const auto check = parse_health_check(value);
    if (!check) return tl::unexpected(check.error());
    if (check->kind == HealthCheck::Kind::tcp && !check->target.empty()) {
        if (Normalized address = an_ip_address(check->target); !address) return address;
    }
    return a_text<vm_option_value_bytes_max>(value);
}

constexpr Key key_table[] = {
    {"state", Key::Type::text, "unchanged", a_state},
    {"priority", Key::Type::number, "0", a_text<name_bytes_max>},
    {"group", Key::Type::text, "", a_text<name_bytes_max>},
    {"nodes", Key::Type::set, "all", a_text<name_bytes_max>, members_max},
    {"on_isolation", Key::Type::text, "auto", a_choice<OnIsolation>},
    {"max_restarts", Key::Type::text, "3/1h", a_restart_limit},
    {"probe", Key::Type::list, "none", an_ip_address, probe_addresses_max},
    {"shutdown_timeout", Key::Type::text, "default", a_duration<milliseconds, 1>},
    {"on_shutdown", Key::Type::text, "restart", a_choice<OnShutdown>},
    {"migration_timeout", Key::Type::text, "default", a_duration<seconds, 1>},
    {"on_storage_loss", Key::Type::text, "default", a_choice<OnStorageLoss>},
    {"on_network_loss", Key::Type::text, "default", a_choice<OnNetworkLoss>},
    {"health", Key::Type::text, "none", a_health_check},
    {"health_timeout", Key::Type::text, "1m", a_duration<seconds, health_timeout_min / seconds(1)>},
    {"after", Key::Type::set, "none", a_text<vm_name_bytes_max>, start_dependencies_max},
    {"after_delay", Key::Type::text, "default", a_duration<seconds, 0>},
    {"after_timeout", Key::Type::text, "5m", a_duration<seconds, 1>},
    {"prefer", Key::Type::list, "none", a_text<name_bytes_max>, preferred_nodes_max},
    {"failback", Key::Type::toggle, "off", a_toggle},
    {"spread", Key::Type::text, "none", a_soft_group},
    {"together", Key::Type::text, "none", a_soft_group},
};

}  // namespace

std::span<const Key> all_keys() { return key_table; }

}  // namespace inquest::cli::vm_file
