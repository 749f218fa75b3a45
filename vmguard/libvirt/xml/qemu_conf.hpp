// Parses libvirt's qemu.conf. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace inquest::vmguard {

/// The lines `name = "value"`, `name = 'value'` and `name = 1`, without quotes and comments.
std::map<std::string, std::string> conf_settings(std::string_view conf);

}  // namespace inquest::vmguard
