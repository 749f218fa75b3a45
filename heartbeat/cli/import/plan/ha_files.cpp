// Sources: PVE::SectionConfig and PVE::JSONSchema of pve-common; PVE::HA::Resources, Groups, Rules,
// Manager and LRM of pve-ha-manager.
#include "heartbeat/cli/import/plan/ha_files.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/trimmed.hpp"
#include "heartbeat/base/words.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/config/protection.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <sstream>
#include <utility>

namespace inquest::cli::importing {
namespace {

constexpr std::string_view spaces = " \t\r\f\v";
constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";

struct SectionType {
    HaFile file;
    std::string_view name;
    std::string_view required;
    std::string_view optional;
};

constexpr std::string_view resource_keys = "state group comment failback max_restart max_relocate";
constexpr SectionType section_types[] = {
    {HaFile::resources, "vm", "", resource_keys},
    {HaFile::resources, "ct", "", resource_keys},
    {HaFile::groups, "group", "nodes", "comment nofailback restricted"},
    {HaFile::rules, "node-affinity", "resources nodes", "affinity comment disable strict"},
    {HaFile::rules, "resource-affinity", "resources affinity", "comment disable"},
};

const char* file_name(HaFile file) {
    return file == HaFile::resources ? "resources.cfg"
           : file == HaFile::groups  ? "groups.cfg"
                                     : "rules.cfg";
}

bool is_among(std::string_view text, std::string_view list) {
    return std::ranges::count(split_list(list), text) > 0;
}

bool is_boolean_key(std::string_view key) {
    return is_among(key, "failback nofailback restricted strict disable");
}

bool is_identifier(std::string_view text) {
    return !text.empty() && std::ranges::all_of(text, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '-' || c == '_';
    });
}

bool is_node_entry(const std::string& entry) {
    const std::size_t colon = entry.find(':');
    return is_identifier(entry.substr(0, colon)) &&
           (colon == entry.npos || parse_number<std::uint64_t>(entry.substr(colon + 1)));
}

bool is_resource_entry(const std::string& entry) {
    const std::size_t colon = entry.find(':');
    return colon != entry.npos && is_identifier(entry.substr(0, colon)) &&
           is_identifier(entry.substr(colon + 1));
}

bool is_valid(std::string_view key, std::string_view value) {
    if (is_boolean_key(key)) return value == "0" || value == "1";
    if (key == "state") return is_among(value, "started stopped enabled disabled ignored");
    if (key == "affinity") return is_among(value, "positive negative");
    if (key.starts_with("max_")) return parse_number<std::uint64_t>(value).has_value();
    if (key == "group") return is_identifier(value);
    const Words entries = split_list(value);
    if (key == "nodes") return !entries.empty() && std::ranges::all_of(entries, is_node_entry);
    if (key == "resources")
        return !entries.empty() && std::ranges::all_of(entries, is_resource_entry);
    return !value.empty();
}

/// Only an empty line ends a section. One with a space or a carriage return does not.
class SectionReader {
 public:
    explicit SectionReader(HaFile file) : file_(file) {}

    void read(std::string_view line) {
        ++line_number_;
        const std::string_view content = trimmed(line, spaces);
        if (line.empty()) return end_section();
        if (content.empty() || content.starts_with('#')) return;
        if (content.starts_with(byte_order_mark)) {
            const std::string_view rest = trimmed(content.substr(byte_order_mark.size()), spaces);
            if (rest.empty() || rest.starts_with('#')) return;
            is_in_section_ = true;
            return skip("the file begins with a byte order mark");
        }
        const bool is_indented = spaces.find(line.front()) != spaces.npos;
        if (!is_in_section_ && !is_indented) return begin_section(content);
        if (!is_in_section_) return skip("it belongs to no section");
        if (is_indented) return add_key(content);
        skip(line.ends_with('\r') ? "the file has Windows line ends"
                                  : "it is not indented, and follows no empty line");
    }

    SectionFile finish() {
        end_section();
        return std::move(result_);
    }

 private:
    void skip(std::string_view why) {
        result_.problems.push_back(fmt::format("ha-manager skips line {} of /etc/pve/ha/{}: {}",
                                               line_number_, file_name(file_), why));
    }

    void begin_section(std::string_view line) {
        const std::size_t colon = line.find(':');
        const std::string_view name =
            colon == line.npos ? "" : trimmed(line.substr(colon + 1), spaces);
        if (name.empty() || name.find_first_of(spaces) != name.npos)
            return skip("it begins no section");
        is_in_section_ = true;
        section_ = {lower_case(std::string(line.substr(0, colon))), std::string(name)};
        const bool is_named = file_ == HaFile::resources ? domain::is_vm_id(section_.name)
                                                         : is_identifier(section_.name);
        for (const SectionType& type : section_types) {
            if (is_named && type.file == file_ && type.name == section_.type) type_ = &type;
        }
        if (type_ == nullptr) skip("the section has an unknown type or an invalid name");
    }

    void add_key(std::string_view line) {
        if (type_ == nullptr) return;
        const std::string key(line.substr(0, line.find_first_of(spaces)));
        std::string_view value = trimmed(line.substr(key.size()), spaces);
        if (!is_among(key, type_->required) && !is_among(key, type_->optional))
            return section_.unknown_keys.push_back(key);
        if (value.empty() && is_boolean_key(key)) value = "1";
        if (!is_valid(key, value)) {
            // A later release may know more kinds, and the default may be their opposite.
            if (key == "affinity") section_.unknown_keys.emplace_back(line);
            return skip("the value of " + key + " is invalid");
        }
        if (!section_.keys.emplace(key, value).second) skip("the section has " + key + " twice");
    }

    void end_section() {
        is_in_section_ = false;
        const SectionType* type = std::exchange(type_, nullptr);
        if (type == nullptr) return;
        for (const std::string& key : split_list(type->required)) {
            if (section_.keys.contains(key)) continue;
            return result_.problems.push_back(
                fmt::format("ha-manager skips {} in /etc/pve/ha/{}: it lacks {}", section_.name,
                            file_name(file_), key));
        }
        std::erase_if(result_.sections, [&](const Section& earlier) {
            return earlier.name == section_.name &&
                   (file_ != HaFile::resources || earlier.type == section_.type);
        });
        result_.sections.push_back(std::move(section_));
    }

    HaFile file_;
    std::size_t line_number_ = 0;
    bool is_in_section_ = false;
    const SectionType* type_ = nullptr;  ///< nullptr in a section that is skipped
    Section section_;
    SectionFile result_;
};

/// Perl writes a number as a string once it has used it as one.
std::int64_t timestamp_of(const nlohmann::json& status) {
    const auto found = status.find("timestamp");
    if (found == status.end()) return 0;
    const auto seconds = parse_number<std::uint64_t>(found->is_string() ? found->get<std::string>()
                                                     : found->is_number() ? found->dump()
                                                                          : "");
    return static_cast<std::int64_t>(std::min<std::uint64_t>(seconds.value_or(0), 1ULL << 62));
}

/// Deeper nesting than any status has would only cost stack.
std::optional<nlohmann::json> parse_object(const std::string& text) {
    using Event = nlohmann::json::parse_event_t;
    nlohmann::json parsed = nlohmann::json::parse(
        text, [](int depth, Event, nlohmann::json&) { return depth < 8; }, false);
    if (!parsed.is_object()) return std::nullopt;
    return std::optional<nlohmann::json>(std::in_place, std::move(parsed));
}

}  // namespace

SectionFile parse_ha_file(HaFile file, const std::string& text) {
    SectionReader reader(file);
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) reader.read(line);
    return reader.finish();
}

Words split_list(std::string_view list) {
    Words parts;
    while (!list.empty()) {
        const std::size_t end = std::min(list.find_first_of(",; \t\r\n"), list.size());
        if (end > 0) parts.emplace_back(list.substr(0, end));
        list.remove_prefix(std::min(end + 1, list.size()));
    }
    return parts;
}

std::map<std::string, std::uint64_t> parse_node_list(std::string_view list) {
    std::map<std::string, std::uint64_t> nodes;
    for (const std::string& entry : split_list(list)) {
        const std::size_t colon = entry.find(':');
        nodes[lower_case(entry.substr(0, colon))] =
            colon == entry.npos ? 0
                                : parse_number<std::uint64_t>(entry.substr(colon + 1)).value_or(0);
    }
    return nodes;
}

std::string lower_case(std::string text) {
    for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    return text;
}

std::optional<ManagerStatus> parse_manager_status(const std::string& text) {
    using nlohmann::json;
    if (text.empty()) return ManagerStatus{};
    const auto parsed = parse_object(text);
    if (!parsed) return std::nullopt;
    ManagerStatus status{timestamp_of(*parsed), parsed->contains("disarm")};
    const json services = parsed->value("service_status", json::object());
    const json nodes = parsed->value("node_status", json::object());
    if (!services.is_object() || !nodes.is_object()) return std::nullopt;
    try {
        for (const auto& [resource, service] : services.items())
            status.services[resource] = {service.at("state"), service.value("node", ""),
                                         service.contains("running"), service.contains("cmd")};
        for (const auto& [node, state] : nodes.items())
            status.nodes[node] = state.get<std::string>();
    } catch (const json::exception&) {
        return std::nullopt;
    }
    return status;
}

std::optional<LrmStatus> parse_lrm_status(const std::string& text) {
    const auto parsed = parse_object(text);
    if (!parsed) return std::nullopt;
    const auto mode = parsed->find("mode");
    if (mode == parsed->end() || !mode->is_string()) return std::nullopt;
    return LrmStatus{timestamp_of(*parsed), *mode};
}

std::string to_text(const Record& record) {
    std::string text = fmt::format("# For `inquest import proxmox --undo`.\nstep: {}\nstate: {}\n",
                                   word(record.step), record.state);
    for (const auto& [key, value] : record.identity) text += fmt::format("{}: {}\n", key, value);
    return text;
}

std::optional<Record> parse_record(const std::string& text) {
    const proxmox::Keys keys = proxmox::parse_vm_file(
        text.substr(text.starts_with(byte_order_mark) ? byte_order_mark.size() : 0));
    const auto step = from_word<Record::Step>(proxmox::value_of(keys, "step"));
    const std::string state = proxmox::value_of(keys, "state");
    if (!step || !is_among(state, "started stopped disabled")) return std::nullopt;
    return Record{*step, state, proxmox::identity_of(keys)};
}

}  // namespace inquest::cli::importing
