#include "heartbeat/config/migration_reader.hpp"

#include "heartbeat/config/files.hpp"
#include "heartbeat/config/known_keys.hpp"
#include "heartbeat/config/node_document.hpp"
#include "heartbeat/config/section.hpp"

#include <fnmatch.h>
#include <system_error>

namespace inquest::config {

std::optional<std::string> read_migration(const Value& root, Complaints& complaints) {
    const Value* table = Section("node.toml", "", root, complaints).table("migration");
    if (table == nullptr) return std::nullopt;
    const Section section("node.toml", "migration", *table, complaints);
    section.complain_of_unknown(keys_of_node_table("[migration]"));
    std::optional<std::string> uri = section.text("uri");
    if (!uri || ::fnmatch("qemu*://*{}*/system*", uri->c_str(), 0) == 0) return uri;
    section.complain(*table->find("uri"), "uri", "is no libvirt URI with {} for the other node",
                     "write one such as \"qemu+ssh://root@{}/system\"");
    return std::nullopt;
}

std::optional<std::string> migration_uri(const std::filesystem::path& folder) {
    Complaints complaints;
    const auto root = parse_node_document(read_texts(folder).node.value_or(""), complaints);
    return root ? read_migration(*root, complaints) : std::nullopt;
}

bool has_managed_tls(const std::filesystem::path& folder) {
    std::error_code error;
    return std::filesystem::exists(folder / managed_tls_file, error);
}

}  // namespace inquest::config
