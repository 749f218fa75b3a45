#include "heartbeat/config/proxmox_table.hpp"

#include "heartbeat/config/files.hpp"
#include "heartbeat/config/known_keys.hpp"
#include "heartbeat/config/node_document.hpp"
#include "heartbeat/config/section.hpp"

#include <sstream>

namespace inquest::config {

ProxmoxTable read_proxmox_table(const Value& root, Complaints& complaints) {
    const Value* table = Section("node.toml", "", root, complaints).table("proxmox");
    if (table == nullptr) return {};
    const Section section("node.toml", "proxmox", *table, complaints);
    section.complain_of_unknown(keys_of_node_table("[proxmox]"));
    return {{section.flag("lower_expected_votes").value_or(false),
             section.flag("start_without_quorum").value_or(false)},
            section.flag("guard_by_tag")};
}

ProxmoxTable proxmox_table_of(const std::filesystem::path& folder) {
    Complaints complaints;
    const auto root = parse_node_document(read_texts(folder).node.value_or(""), complaints);
    return root ? read_proxmox_table(*root, complaints) : ProxmoxTable{};
}

std::string with_guard_by_tag(const std::string& node_toml) {
    constexpr const char* setting = "guard_by_tag = true\n";
    std::string text;
    bool has_table = false;
    std::istringstream lines(node_toml);
    for (std::string line; std::getline(lines, line);) {
        text += line + "\n";
        std::erase_if(line, [](char letter) { return letter == ' ' || letter == '\t'; });
        if (!line.starts_with("[proxmox]")) continue;
        text += setting;
        has_table = true;
    }
    return has_table ? text : text + "\n[proxmox]\n" + setting;
}

}  // namespace inquest::config
