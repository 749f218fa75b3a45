#include "heartbeat/core/cluster/vm_options.hpp"

#include "heartbeat/base/numbers.hpp"

#include <algorithm>

namespace inquest {
namespace {

constexpr std::string_view on_shutdown_option = "on_shutdown";
constexpr std::string_view migration_timeout_option = "migration_timeout_s";

}  // namespace

std::string_view option_value(const VmSettings& settings, std::string_view name) {
    for (const VmOption& option : settings.options) {
        if (option.name == name) return option.value;
    }
    return {};
}

void set_option(VmSettings& settings, std::string_view name, std::string_view value) {
    std::vector<VmOption>& options = settings.options;
    std::erase_if(options, [&](const VmOption& option) { return option.name == name; });
    if (value.empty()) return;
    const auto position = std::find_if(options.begin(), options.end(),
                                       [&](const VmOption& option) { return option.name > name; });
    options.insert(position, {std::string(name), std::string(value)});
}

OnShutdown on_shutdown(const VmSettings& settings) {
    return from_word<OnShutdown>(option_value(settings, on_shutdown_option))
        .value_or(OnShutdown::restart);
}

Duration migration_timeout(const VmSettings& settings) {
    using std::chrono::seconds;
    constexpr std::uint32_t mib_per_gib = 1024;
    const std::string_view value = option_value(settings, migration_timeout_option);
    const std::uint32_t count = leading_number<std::uint32_t>(value).value_or(0);
    const seconds timeout = count > 0
                                ? seconds(count)
                                : seconds(300) + seconds(30) * (settings.memory_mib / mib_per_gib);
    return std::min<Duration>(timeout, migration_timeout_max);
}

}  // namespace inquest
