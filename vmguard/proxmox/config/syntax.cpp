#include "vmguard/proxmox/config/syntax.hpp"

#include "heartbeat/base/numbers.hpp"

#include <algorithm>
#include <sstream>
#include <strings.h>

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
    return leading_number<unsigned>(value_of(keys, key)).value_or(otherwise);
}

bool is_numbered(const std::string& key, std::initializer_list<std::string_view> stems) {
    const std::size_t digits = key.find_last_not_of("0123456789") + 1;
    return digits < key.size() && std::count(stems.begin(), stems.end(), key.substr(0, digits)) > 0;
}

namespace {

/// The second form is a container's.
bool begins_pending(const std::string& line) {
    const std::string head = line.substr(0, line.find(']') + 1);
    return ::strcasecmp(head.c_str(), "[pending]") == 0 ||
           ::strcasecmp(head.c_str(), "[pve:pending]") == 0;
}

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

Keys parse_pending(const std::string& text) {
    std::string section;
    bool is_inside = false;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with('['))
            is_inside = begins_pending(line);
        else if (is_inside)
            section += line + "\n";
    }
    Keys changes = parse_vm_file(section);
    std::string deleted = value_of(changes, "delete");
    changes.erase("delete");
    // An exclamation mark makes Proxmox VE destroy the volume too.
    for (const char separator : {',', ';', '!'}) std::ranges::replace(deleted, separator, ' ');
    std::istringstream keys(deleted);
    for (std::string key; keys >> key;) changes.try_emplace(key);
    return changes;
}

std::string with_value(const std::string& text, const std::string& key, const std::string& from,
                       const std::string& to) {
    const std::string replacement = key + ": " + to;
    std::string changed;
    bool is_in_snapshot = false;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with('[')) is_in_snapshot = !begins_pending(line);
        const bool matches = !is_in_snapshot && key_and_value(line) == std::pair(key, from);
        changed += (matches ? replacement : line) + "\n";
    }
    return changed;
}

std::string with_pending(const std::string& text, const std::string& key, const std::string& from,
                         const std::string& to) {
    if (value_of(parse_vm_file(text), key) != from) return text;
    const std::string head = "\n[PENDING]\n";
    std::string changed = text.find(head) == std::string::npos ? text + head : text;
    return changed.insert(changed.find(head) + head.size(), key + ": " + to + "\n");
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

Keys parse_corosync_section(const std::string& text, const std::string& name) {
    Keys keys;
    int depth = 0;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const auto [key, value] = key_and_value(line);
        if (depth == 0 && (key != name || value != "{")) continue;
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
