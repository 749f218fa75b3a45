#include "heartbeat/cli/setup/steps/answers.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/config/document.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <cstdint>
#include <fnmatch.h>
#include <regex>
#include <sstream>

namespace inquest::cli::setup {
namespace {

using Text = const std::string&;

constexpr std::size_t answer_bytes_max = 1024;

bool matches(Text text, const char* pattern) {
    return std::regex_match(text, std::regex(pattern, std::regex::icase));
}

bool is_ip_address(Text text) {
    const auto address = config::parse_address(text);
    return address && config::is_ip(*address);
}

struct Form {
    bool (*fits)(Text);
    const char* expected;
};

constexpr Form any_text{[](Text text) { return !text.empty(); }, "give an answer"};
constexpr Form a_name{[](Text text) { return is_valid_name(text); }, name_rule};
constexpr Form yes_or_no{[](Text text) { return matches(text, "y|n|yes|no"); }, "answer yes or no"};
constexpr Form a_file{
    [](Text text) { return text.starts_with('/') && !matches(text, ".*['\"].*"); },
    "give a path that begins with /"};
constexpr Form ip_or_none{[](Text text) { return text == "none" || is_ip_address(text); },
                          "give an IP address, or none"};

bool is_port_number(Text text) {
    return !text.starts_with('0') && parse_number<std::uint16_t>(text).has_value();
}

bool is_bmc_address(Text text) {
    const auto [host, port] = host_and_port(text);
    const bool is_host = is_ip_address(host) || matches(host, "[a-z][a-z0-9.-]{0,120}");
    return is_host && (port.empty() || is_port_number(port));
}

bool is_panic_delay(Text text) {
    const auto delay = config::parse_duration(text);
    return delay && *delay <= panic_delay_max;
}

bool is_boot_time(Text text) {
    const auto time = config::parse_duration(text);
    return time && *time <= std::chrono::hours(1);
}

bool are_names(Text text) {
    const std::vector<std::string> names = items_of(text);
    return std::all_of(names.begin(), names.end(), a_name.fits);
}

struct Key {
    const char* pattern;
    Form form;
};

constexpr Key keys[] = {
    {"action",
     {[](Text text) { return text == "create" || text == "join"; }, "answer create or join"}},
    {"cluster", a_name},
    {"node", a_name},
    {"paths", any_text},
    {"one_switch", yes_or_no},
    {"fate.*", a_name},
    {"disk.*", a_file},
    {"token", any_text},
    {"timing",
     {[](Text text) { return text == "default" || text == "slow"; }, "answer default or slow"}},
    {"watchdog", any_text},
    {"replace_watchdog", yes_or_no},
    {"trust_watchdog", yes_or_no},
    {"forbid_sleep", yes_or_no},
    {"notify.mail", any_text},
    {"notify.smtp", any_text},
    {"notify.user", any_text},
    {"notify.from", any_text},
    {"notify.secret.*", any_text},
    {"notify.test", yes_or_no},
    {"notify_proxmox", yes_or_no},
    {"guard_by_tag", yes_or_no},
    {"proxmox_page", yes_or_no},
    {"announce_panics", yes_or_no},
    {"firewall", yes_or_no},
    {"panic_delay", {is_panic_delay, "give a time from 0s to 30m"}},
    {"bmc.address", {is_bmc_address, "give HOST, HOST:PORT, or none"}},
    {"bmc.user", any_text},
    {"bmc.password", any_text},
    {"bmc.replace", yes_or_no},
    {"bmc.same_password", yes_or_no},
    {"bmc.keep_untested", yes_or_no},
    {"bmc.redfish_port",
     {[](Text text) { return text == "none" || is_port_number(text); },
      "give a port such as 443, or none"}},
    {"bmc.ssl_insecure", yes_or_no},
    {"bmc.one_machine", yes_or_no},
    {"bmc.systems_uri", {a_file.fits, "give a path such as /redfish/v1/Systems/1"}},
    {"password.*", any_text},
    {"ceph", yes_or_no},
    {"ceph_timers", yes_or_no},
    {"live_migration", yes_or_no},
    {"invite", {are_names, name_rule}},
    {"witnesses", {are_names, name_rule}},
    {"address.*.*",
     {[](Text text) { return text == "none" || config::parse_address(text).has_value(); },
      "give an IP address without a prefix, dev:NAME, slot-N, or none"}},
    {"token_folder", a_file},
    {"overcommit_percent",
     {[](Text text) { return matches(text, "[0-9]{1,3}|1000"); }, "give a number from 0 to 1000"}},
    {"recover_storage", yes_or_no},
    {"migrate_network", yes_or_no},
    {"recover_network", yes_or_no},
    {"mend_bonds", yes_or_no},
    {"detours", yes_or_no},
    {"detour_storage", yes_or_no},
    {"migrate_over_rdma", yes_or_no},
    {"long_lease", yes_or_no},
    {"short_lease", yes_or_no},
    {"boot_grace", {is_boot_time, "give a time such as 90s, up to 1h"}},
    {"power_on", yes_or_no},
    {"arm", yes_or_no},
    {"guard", any_text},
    {"plan.yes", yes_or_no},
    {"plan.*", any_text},
    {"network.card.*", any_text},
    {"network.prefix.*",
     {[](Text text) { return matches(text, "[1-9][0-9]{0,2}"); }, "give a number such as 24"}},
    {"network.gateway", ip_or_none},
    {"network.dns", ip_or_none},
};

std::string typed_as(const config::Value& value) {
    using Type = config::Value::Type;
    if (value.type == Type::boolean) return value.boolean ? "yes" : "no";
    if (value.type == Type::integer) return std::to_string(value.integer);
    if (value.type != Type::list) return value.text;
    std::string list;
    for (const config::Value& item : value.items)
        list += (list.empty() ? "" : ",") + typed_as(item);
    return value.items.empty() ? "none" : list;
}

void flatten(const config::Value& table, Text lead, Answers& answers) {
    for (const config::Field& field : table.fields) {
        if (field.value.type == config::Value::Type::table)
            flatten(field.value, lead + field.name + ".", answers);
        else
            answers[lead + field.name] = {typed_as(field.value), field.value.line,
                                          field.value.type == config::Value::Type::text};
    }
}

}  // namespace

Objection answer_fault(Text key, Text answer, const Check& check) {
    if (key != "token") {
        if (answer.size() > answer_bytes_max) return Error{"give at most 1024 bytes"};
        if (std::any_of(answer.begin(), answer.end(),
                        [](unsigned char byte) { return byte < ' ' || byte == 0x7f; }))
            return Error{"leave out control characters, such as those of arrow keys"};
    }
    std::vector<std::string_view> known;
    for (const Key& one : keys) {
        if (::fnmatch(one.pattern, key.c_str(), 0) == 0) {
            if (!one.form.fits(answer)) return Error{one.form.expected};
            return check ? check(answer) : std::nullopt;
        }
        known.emplace_back(one.pattern);
    }
    return Error{"unknown key; " + config::suggestion(key, known)};
}

Check one_of(std::vector<std::string> choices) {
    return [all = std::move(choices)](Text answer) -> Objection {
        if (std::ranges::count(all, answer) > 0) return std::nullopt;
        return Error{"choose from " + join(all, ", ")};
    };
}

bool is_secret(Text key) {
    return key == "token" || key == "bmc.password" || key.starts_with("password.") ||
           key.starts_with("notify.secret.");
}

tl::expected<Answers, config::Complaint> parse_answers(Text file, std::string_view text) {
    const auto document = config::parse_document(text);
    // The parser's message may quote a password.
    if (!document)
        return tl::unexpected(config::Complaint{
            .file = file,
            .line = document.error().line,
            .what = "is not valid TOML",
            .remedy = document.error().may_quote_text
                          ? "write key = \"value\", each key once, in UTF-8, on one line and in "
                            "straight quotes; put a password with \\ or \" in 'single quotes'"
                          : document.error().what});
    Answers answers;
    flatten(*document, "", answers);
    for (const auto& [key, answer] : answers) {
        if (const auto objection = answer_fault(key, answer.text))
            return tl::unexpected(config::Complaint{.file = file,
                                                    .line = answer.line,
                                                    .key = key,
                                                    .what = "is not accepted",
                                                    .remedy = objection->message});
    }
    return answers;
}

std::vector<std::string> items_of(std::string list) {
    std::replace(list.begin(), list.end(), ',', ' ');
    std::vector<std::string> items;
    std::istringstream words(list == "none" ? "" : list);
    for (std::string one; words >> one;) items.push_back(one);
    return items;
}

std::string list_answer(const std::vector<std::string>& items) {
    return items.empty() ? "none" : join(items, " ");
}

std::pair<std::string, std::string> host_and_port(Text address) {
    std::smatch parts;
    if (std::regex_match(address, parts, std::regex(R"(\[(.+)\]:?(.*))")) ||
        std::regex_match(address, parts, std::regex("([^:]+):([^:]+)")))
        return {parts[1], parts[2]};
    return {address, ""};
}

}  // namespace inquest::cli::setup
