#include "vmguard/libvirt/xml/qemu_conf.hpp"

#include "heartbeat/base/trimmed.hpp"

#include <sstream>

namespace inquest::vmguard {

std::map<std::string, std::string> conf_settings(std::string_view conf) {
    std::map<std::string, std::string> settings;
    std::istringstream lines{std::string(conf)};
    for (std::string text; std::getline(lines, text);) {
        const std::string_view line = text;
        const std::size_t equals = line.find_first_of("=#");
        if (equals == std::string_view::npos || line[equals] == '#') continue;
        const std::string_view value = trimmed(line.substr(equals + 1));
        const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
        settings[std::string(trimmed(line.substr(0, equals)))] =
            is_quoted ? value.substr(1, value.find(value.front(), 1) - 1)
                      : value.substr(0, value.find_first_of(" \t#"));
    }
    return settings;
}

}  // namespace inquest::vmguard
