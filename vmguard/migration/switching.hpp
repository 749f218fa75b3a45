// Turns the managed TLS on and off. Each can be repeated after an interruption, and throws.
#pragma once

#include <filesystem>

namespace inquest::vmguard::migration {

/// A first attempt that fails leaves libvirt as it was.
void turn_on(const std::filesystem::path& etc);
/// Leaves the port and all files alone if the administrator has replaced one of them.
void turn_off(const std::filesystem::path& etc);

}  // namespace inquest::vmguard::migration
