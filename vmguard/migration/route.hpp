// Chooses how this node reaches the libvirt of another.
#pragma once

#include "vmguard/libvirt/migration_route.hpp"

#include <filesystem>
#include <string>

namespace inquest::vmguard::migration {

/// In the socket folder: the `--move` of the guard.
inline constexpr const char* move_option_file = "guard.move";

/// `move_option` counts first unless it is the default, then node.toml, then the managed TLS.
MigrationRoute route(const std::filesystem::path& etc, const std::string& move_option);

}  // namespace inquest::vmguard::migration
