#include "vmguard/proxmox/config/startup.hpp"

#include "heartbeat/base/numbers.hpp"

#include <algorithm>
#include <sstream>

namespace inquest::proxmox {

std::optional<VmStartup> parse_startup(const std::string& text) {
    VmStartup startup;
    std::istringstream parts(text);
    for (std::string part; std::getline(parts, part, ',');) {
        if (part.find_first_not_of(" \t") == part.npos) continue;
        const std::size_t equals = part.find('=');
        const std::string key = equals == part.npos ? "order" : part.substr(0, equals);
        const std::string digits = equals == part.npos ? part : part.substr(equals + 1);
        if (digits.empty() || digits.find_first_not_of("0123456789") != digits.npos)
            return std::nullopt;
        const auto number = parse_number<std::uint32_t>(digits).value_or(UINT32_MAX);
        if (key == "order")
            startup.order = std::min(number, no_start_order - 1);
        else if (key == "up")
            startup.up_seconds = std::min(number, startup_seconds_max);
        else if (key == "down")
            startup.down_seconds = std::min(number, startup_seconds_max);
        else
            return std::nullopt;
    }
    return startup;
}

}  // namespace inquest::proxmox
