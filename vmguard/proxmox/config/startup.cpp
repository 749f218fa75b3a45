#include "vmguard/proxmox/config/startup.hpp"

#include <algorithm>
#include <charconv>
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
        std::uint32_t number = UINT32_MAX;  // an overflow leaves it so
        std::from_chars(digits.data(), digits.data() + digits.size(), number);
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
