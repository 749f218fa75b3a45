#include "vmguard/proxmox/config/syntax.hpp"

#include <charconv>
#include <sstream>

namespace inquest::proxmox {

std::string value_of(const Keys& keys, const std::string& key) {
    const auto found = keys.find(key);
    return found == keys.end() ? "" : found->second;
}

bool is_on(const Keys& keys, const std::string& key) {
    const std::string value = value_of(keys, key);
    return value == "1" || value == "on" || value == "yes" || value == "true";
}

unsigned count_of(const Keys& keys, const std::string& key, unsigned otherwise) {
    const std::string value = value_of(keys, key);
    std::from_chars(value.data(), value.data() + value.size(), otherwise);
    return otherwise;
}

namespace {

/// A line's first word without its colon, and the rest.
std::pair<std::string, std::string> key_and_value(std::string line) {
    line.erase(0, line.find_first_not_of(" \t"));
    line.erase(line.find_last_not_of(" \t\r") + 1);
    const std::size_t end = std::min(line.find_first_of(": \t"), line.size());
    return {line.substr(0, end),
            line.substr(std::min(line.find_first_not_of(" \t", end + 1), line.size()))};
}

}  // namespace

Keys parse_vm_file(const std::string& text) {
    Keys keys;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line) && !line.starts_with('[');) {
        const auto [key, value] = key_and_value(line);
        if (value.empty() || key.starts_with('#')) continue;
        if (key == "lxc.mount.entry" && keys.contains(key))
            keys[key] += "\n" + value;
        else
            keys[key] = value;
    }
    return keys;
}

Keys parse_options(const std::string& text, const std::string& first) {
    Keys keys;
    std::istringstream parts(text);
    for (std::string part; std::getline(parts, part, ',');) {
        const std::size_t equals = part.find('=');
        keys[equals == std::string::npos ? first : part.substr(0, equals)] =
            part.substr(equals + 1);
    }
    return keys;
}

std::map<std::string, Keys> parse_sections(const std::string& text) {
    std::map<std::string, Keys> sections;
    std::string name;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const auto [key, value] = key_and_value(line);
        if (key.empty() || key.starts_with('#')) continue;
        if (line.starts_with(key))
            sections[name = value]["type"] = key;
        else
            sections[name][key] = value.empty() ? "1" : value;
    }
    return sections;
}

std::set<std::string> parse_migratable_mappings(const std::string& text) {
    std::string sections;
    std::istringstream lines(text);
    // The head of a section has no type here.
    for (std::string line; std::getline(lines, line);)
        sections += (line.find_first_not_of(" \t#") == 0 ? "pci: " : "") + line + "\n";
    std::set<std::string> names;
    for (const auto& [name, keys] : parse_sections(sections)) {
        if (is_on(keys, "live-migration-capable")) names.insert(name);
    }
    return names;
}

Keys parse_folder_mappings(const std::string& text, const std::string& node) {
    Keys folders;
    std::string name;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const auto [key, value] = key_and_value(line);
        const Keys place = parse_options(value, "");
        if (line.find_first_not_of(" \t#") == 0)
            name = key;
        else if (key == "map" && value_of(place, "node") == node)
            folders[name] = value_of(place, "path");
    }
    return folders;
}

std::map<std::string, Keys> parse_corosync_nodes(const std::string& text) {
    std::map<std::string, Keys> nodes;
    Keys block;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const auto [key, value] = key_and_value(line);
        if (key == "}" && block.contains("nodeid")) nodes[value_of(block, "name")] = block;
        if (key == "}" || value == "{")
            block.clear();
        else
            block[key] = value;
    }
    return nodes;
}

Keys parse_corosync_quorum(const std::string& text) {
    Keys keys;
    int depth = 0;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const auto [key, value] = key_and_value(line);
        if (depth == 0 && (key != "quorum" || value != "{")) continue;
        if (value == "{")
            ++depth;
        else if (key == "}")
            --depth;
        else
            keys[key] = value;
    }
    return keys;
}

}  // namespace inquest::proxmox
