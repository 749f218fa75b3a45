#include "heartbeat/cli/vm_file/format.hpp"

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/document.hpp"
#include "heartbeat/config/section.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <optional>
#include <utility>

namespace inquest::cli::vm_file {
namespace {

using config::Section;
using config::Value;

/// Without control characters, a JSON string is a TOML string.
std::string in_quotes(const std::string& text) { return line(Json(clean(text))); }

std::string table_name(const std::string& vm) {
    const bool is_bare = !vm.empty() && std::ranges::all_of(vm, [](unsigned char byte) {
        return byte < 0x80 && (std::isalnum(byte) != 0 || byte == '-' || byte == '_');
    });
    return "vm." + (is_bare ? vm : in_quotes(vm));
}

Values read_array(const Section& table, const Key& key, const Value& value) {
    if (value.type == Value::Type::text && value.text == key.default_value) return {};
    Values items;
    for (const Value& item : value.items) {
        if (item.type == Value::Type::text) items.push_back(item.text);
        // The ID of a guest of Proxmox VE.
        if (item.type == Value::Type::integer) items.push_back(std::to_string(item.integer));
    }
    if (value.type != Value::Type::list || items.size() != value.items.size())
        table.complain(value, key.name, "is not a list of strings", R"(write it as ["a", "b"])");
    if (items.size() <= key.items_max) return items;
    table.complain(value, key.name, fmt::format("has {} items", items.size()),
                   fmt::format("list at most {}", key.items_max));
    return {};
}

Values read_values(const Section& table, const Key& key, const Value& value) {
    if (key.is_array()) return read_array(table, key, value);
    if (key.type == Key::Type::number)
        return {std::to_string(table.number(key.name, 0, UINT16_MAX).value_or(0))};
    if (key.type == Key::Type::toggle && value.type == Value::Type::boolean)
        return {value.boolean ? "on" : "off"};
    const std::optional<std::string> text = table.text(key.name);
    return text && !key.is_unset_by(*text) ? Values{*text} : Values();
}

void read_option(const Section& table, const Key& key, const Value& value, Vm& vm) {
    Values values;
    for (const std::string& written : read_values(table, key, value)) {
        const vm_options::Normalized normal = key.normalize(written);
        if (normal && clean(written) == written)
            values.push_back(*normal);
        else
            table.complain(value, key.name, in_quotes(written.substr(0, 60)) + " is not accepted",
                           normal ? "remove its control characters" : normal.error());
    }
    vm.lines[key.name] = value.line;
    vm.set(key.name, std::move(values));
}

Vm read_vm(const config::Field& field, config::Complaints& complaints) {
    Vm vm{.name = field.name, .lines = {{"", field.value.line}}};
    if (vm.name.empty() || vm.name.size() > vm_name_bytes_max || clean(vm.name) != vm.name)
        complaints.push_back(complaint_about(
            vm, "", "is not the name of a VM",
            fmt::format("write 1 to {} bytes without control characters", vm_name_bytes_max)));
    const Section table("", table_name(vm.name), field.value, complaints);
    for (const config::Field& inner : field.value.fields) {
        if (inner.value.type != Value::Type::table) continue;
        table.complain(inner.value, inner.name, "is a table inside a VM",
                       R"(put a name with dots in quotes, as in [vm."web.example.org"])");
        return vm;
    }
    std::vector<std::string_view> known;
    for (const Key& key : all_keys()) {
        known.emplace_back(key.name);
        if (const Value* value = field.value.find(key.name)) read_option(table, key, *value, vm);
    }
    table.complain_of_unknown(known);
    return vm;
}

tl::unexpected<config::Complaints> bad_file(int line, std::string what, std::string remedy) {
    return tl::unexpected(config::Complaints{
        {config::Severity::error, "", line, "", std::move(what), std::move(remedy)}});
}

}  // namespace

void Vm::set(const std::string& key, Values values) {
    const Key& known =
        *std::ranges::find_if(all_keys(), [&](const Key& one) { return key == one.name; });
    Values kept = known.canonical(std::move(values));
    options.erase(key);
    if (!kept.empty()) options[key] = std::move(kept);
}

const Values& Vm::list(const std::string& key) const { return vm_options::values_in(options, key); }

std::string Vm::get(const std::string& key) const { return join(list(key), ","); }

tl::expected<Vms, config::Complaints> parse(std::string_view text) {
    if (text.size() > file_bytes_max)
        return bad_file(0, "is larger than 4 MiB", "name a file as `inquest vm export` writes it");
    if (text.find('\0') != std::string_view::npos)
        return bad_file(0, "is binary or UTF-16", "save it as UTF-8");
    const auto document = config::parse_document(text);
    if (!document)
        return bad_file(document.error().line, "is not valid TOML", document.error().what);
    if (document->fields.empty())
        return bad_file(0, "is empty",
                        "write a table [vm.NAME] for each VM, or the line [vm] to declare none");
    config::Complaints complaints;
    const Section root("", "", *document, complaints);
    for (const config::Field& field : document->fields) {
        if (field.name != "vm" || field.value.type != Value::Type::table)
            root.complain(field.value, field.name, "is not the table of a VM",
                          "write [vm.NAME], and that VM's options below it");
    }
    if (!complaints.empty()) return tl::unexpected(complaints);
    const Section all("", "vm", *document->find("vm"), complaints);
    if (all.value().fields.size() > guarded_vms_max)
        return bad_file(0, fmt::format("lists {} VMs", all.value().fields.size()),
                        fmt::format("a cluster guards at most {}", guarded_vms_max));
    Vms vms;
    for (const config::Field& field : all.value().fields) {
        if (all.table(field.name) != nullptr) vms.push_back(read_vm(field, complaints));
    }
    if (!complaints.empty()) return tl::unexpected(complaints);
    return vms;
}

std::string header_line(const Vm& vm) {
    return "[" + table_name(vm.name) + "]" +
           (vm.comment.empty() ? "" : "  # " + clean(vm.comment)) + "\n";
}

std::string option_line(const Vm& vm, const Key& key) {
    Values items;
    for (const std::string& value : vm.list(key.name))
        items.push_back(key.type == Key::Type::number ? value : in_quotes(value));
    if (items.empty()) return "";
    const std::string text = join(items, ", ");
    return fmt::format("{} = {}\n", key.name, key.is_array() ? "[" + text + "]" : text);
}

std::string render(const Vms& vms) {
    std::string text =
        "# Guarded VMs, for `inquest vm apply`. The keys are the options of `inquest vm guard`.\n";
    if (vms.empty()) return text + "\n[vm]\n";
    for (const Vm& vm : vms) {
        text += "\n" + header_line(vm);
        for (const Key& key : all_keys()) text += option_line(vm, key);
    }
    return text;
}

config::Complaint complaint_about(const Vm& vm, const std::string& key, std::string what,
                                  std::string remedy) {
    const auto place = vm.lines.find(vm.lines.contains(key) ? key : "");
    return {config::Severity::error,
            "",
            place == vm.lines.end() ? 0 : place->second,
            table_name(vm.name) + (key.empty() ? "" : "." + key),
            std::move(what),
            std::move(remedy)};
}

}  // namespace inquest::cli::vm_file
