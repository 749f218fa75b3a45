#include "heartbeat/config/netconsole_reader.hpp"

#include "heartbeat/config/files.hpp"
#include "heartbeat/config/known_keys.hpp"
#include "heartbeat/config/node_document.hpp"
#include "heartbeat/config/section.hpp"

namespace inquest::config {

std::optional<std::uint16_t> read_netconsole(const Value& root, Complaints& complaints) {
    const Value* table = Section("node.toml", "", root, complaints).table("netconsole");
    if (table == nullptr) return std::nullopt;
    const Section section("node.toml", "netconsole", *table, complaints);
    section.complain_of_unknown(keys_of_node_table("[netconsole]"));
    return static_cast<std::uint16_t>(
        section.number("port", 1, 65535).value_or(netconsole_port_default));
}

std::optional<std::uint16_t> netconsole_port(const std::filesystem::path& folder) {
    Complaints complaints;
    const auto root = parse_node_document(read_texts(folder).node.value_or(""), complaints);
    return root ? read_netconsole(*root, complaints) : std::nullopt;
}

}  // namespace inquest::config
