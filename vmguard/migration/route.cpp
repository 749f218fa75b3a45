#include "vmguard/migration/route.hpp"

#include "heartbeat/config/migration_reader.hpp"

namespace inquest::vmguard::migration {

MigrationRoute route(const std::filesystem::path& etc, const std::string& move_option) {
    if (move_option != default_migration_uri) return {move_option};
    if (const auto uri = config::migration_uri(etc)) return {*uri};
    return {.is_managed = config::has_managed_tls(etc)};
}

}  // namespace inquest::vmguard::migration
