#include "vmguard/proxmox/config/protection.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>
#include <string_view>

namespace inquest::proxmox {
namespace {

using Words = std::vector<std::string>;

constexpr std::string_view snippets = ":snippets/";
/// The chained name must fit a file name.
constexpr std::size_t script_bytes_max = 200;

/// The name goes into a shell script, and `+` separates its parts.
bool is_plain(std::string_view name) {
    return !name.empty() && std::ranges::all_of(name, [](unsigned char letter) {
        return std::isalnum(letter) != 0 || letter == '.' || letter == '_' || letter == '-';
    });
}

/// Proxmox VE takes three separators.
Words tags_of(const Keys& settings) {
    std::string text = value_of(settings, "tags");
    std::ranges::replace(text, ';', ' ');
    std::ranges::replace(text, ',', ' ');
    std::istringstream words(text);
    Words tags;
    for (std::string tag; words >> tag;) tags.push_back(tag);
    return tags;
}

std::string option_in(const Keys& settings, const std::string& key, const std::string& name) {
    return value_of(parse_options(value_of(settings, key), ""), name);
}

std::string uuid_of(const Keys& settings) { return option_in(settings, "smbios1", "uuid"); }

std::string address_of(const Keys& settings) { return option_in(settings, "net0", "hwaddr"); }

/// A container has no uuid, but each new one gets a new MAC address. A file that is being restored
/// has neither.
bool is_other_than_container(const Keys& before, const Keys& now) {
    if (!now.contains("rootfs")) return now.contains("smbios1");
    return address_of(before) != address_of(now) && restoring_arguments(now, false).empty();
}

}  // namespace

std::optional<std::string> hook_with(const std::string& script) {
    if (script.empty()) return our_hook_script;
    const std::size_t place = script.find(snippets);
    if (place == std::string::npos || script.size() > script_bytes_max) return std::nullopt;
    const std::string storage = script.substr(0, place);
    const std::string name = script.substr(place + snippets.size());
    if (!is_plain(storage) || !is_plain(name)) return std::nullopt;
    return our_hook_script + ("+" + storage + "+" + name);
}

std::optional<std::string> chained_script(const std::string& hookscript) {
    const std::string lead = our_hook_script + std::string("+");
    if (hookscript == our_hook_script) return "";
    if (!hookscript.starts_with(lead)) return std::nullopt;
    std::string script = hookscript.substr(lead.size());
    if (const std::size_t plus = script.find('+'); plus != std::string::npos)
        script.replace(plus, 1, snippets);
    return hook_with(script) == hookscript ? std::optional(script) : std::nullopt;
}

Words protecting_arguments(const Keys& settings) {
    Words words;
    if (is_on(settings, "onboot")) words = {"--onboot", "0"};
    const std::string script = value_of(settings, "hookscript");
    if (const auto hook = hook_with(script); hook && !chained_script(script))
        words.insert(words.end(), {"--hookscript", *hook});
    if (Words tags = tags_of(settings); std::ranges::count(tags, our_tag) == 0) {
        tags.emplace_back(our_tag);
        words.insert(words.end(), {"--tags", join(tags, ";")});
    }
    return words;
}

bool has_our_tag(const Keys& settings) {
    return std::ranges::count(tags_of(settings), our_tag) > 0;
}

bool has_our_hook(const Keys& settings) {
    return chained_script(value_of(settings, "hookscript")).has_value();
}

TagEdit tag_edit_of(const Keys& settings) {
    const bool has_hook = has_our_hook(settings);
    if (has_our_tag(settings) == has_hook) return TagEdit::none;
    return has_hook ? TagEdit::removed : TagEdit::added;
}

Words restoring_arguments(const Keys& settings, bool had_onboot) {
    Words words, deleted;
    const auto set_or_delete = [&](const std::string& key, const std::string& value) {
        if (value.empty())
            deleted.push_back(key);
        else
            words.insert(words.end(), {"--" + key, value});
    };
    if (had_onboot && !is_on(settings, "onboot")) set_or_delete("onboot", "1");
    if (const auto script = chained_script(value_of(settings, "hookscript")))
        set_or_delete("hookscript", *script);
    if (Words tags = tags_of(settings); std::erase(tags, our_tag) > 0)
        set_or_delete("tags", join(tags, ";"));
    if (!deleted.empty()) words.insert(words.end(), {"--delete", join(deleted, ",")});
    return words;
}

Keys identity_of(const Keys& settings) {
    Keys identity;
    for (const std::string& key : settings.contains("rootfs")
                                      ? Words{"hostname", "meta", "net0", "rootfs"}
                                      : Words{"meta", "name", "smbios1"}) {
        if (settings.contains(key)) identity[key] = settings.at(key);
    }
    return identity;
}

/// `meta` has the time of creation. The clones of one template share it, but lack the guard's keys.
bool is_other_vm(const Keys& before, const Keys& now) {
    if (before.contains("rootfs")) return is_other_than_container(before, now);
    if (now.contains("rootfs")) return !before.empty();
    if (uuid_of(before).empty() || uuid_of(before) == uuid_of(now)) return false;
    const bool is_marked = !restoring_arguments(now, false).empty();
    return value_of(before, "meta") != value_of(now, "meta") || !is_marked;
}

bool is_copy(const Keys& original, const Keys& now) {
    return has_our_hook(now) && (original.empty() || is_other_vm(original, now));
}

/// A tool may give a new guest the old uuid or address. That guest lacks the hook script, as a
/// backup from before `vm guard` does, but has a new time of creation.
bool is_same_guest(const Keys& before, const Keys& now) {
    const bool is_container = now.contains("rootfs");
    if (before.empty() || before.contains("rootfs") != is_container || is_on(now, "template"))
        return false;
    const auto serial_of = [&](const Keys& settings) {
        const std::string serial = is_container ? address_of(settings) : uuid_of(settings);
        return serial.empty() ? value_of(settings, is_container ? "hostname" : "name") : serial;
    };
    const std::string created = option_in(before, "meta", "ctime");
    return serial_of(before) == serial_of(now) &&
           (has_our_hook(now) || (!created.empty() && created == option_in(now, "meta", "ctime")));
}

}  // namespace inquest::proxmox
