#include "vmguard/domain/raw_arguments.hpp"

#include "vmguard/domain/extra_disks.hpp"

#include <algorithm>
#include <utility>

namespace inquest::domain {
namespace {

constexpr std::string_view options_without_value =
    " S s daemonize enable-kvm full-screen mem-prealloc no-acpi no-fd-bootchk no-hpet no-reboot "
    "no-shutdown no-user-config nodefaults nographic only-migratable snapshot usb win2k-hack ";
/// Their files are only read, or are logs and sockets.
constexpr std::string_view options_without_storage =
    " D L M accel acpitable action append audio audiodev bios boot cdrom chardev compat cpu d "
    "debugcon display dtb fw_cfg gdb global icount initrd iscsi k kernel m machine mem-path mon "
    "monitor msg name numa option-rom overcommit parallel pidfile qmp qmp-pretty rtc run-with "
    "runas sandbox seed serial smbios smp soundhw spice trace usbdevice uuid vga vnc watchdog "
    "watchdog-action ";
constexpr std::string_view image_options = " fda fdb hda hdb hdc hdd mtdblock pflash sd ";
/// They write only to the files and nodes that their own properties name.
constexpr std::string_view plain_block_drivers =
    " copy-on-read file host_device luks null-aio null-co qcow2 raw throttle ";

bool is_listed(const std::string& word, std::string_view list) {
    return list.find(" " + word + " ") != std::string_view::npos;
}

/// The value of one option: `a=b,c.d=e`, or a JSON object.
class Properties {
 public:
    struct Property {
        std::string key;  ///< its last part; empty for a value alone
        std::string value;
        bool is_nested = false;
    };

    explicit Properties(std::string_view text) {
        if (text.starts_with('{'))
            read_json(text);
        else
            read_list(text);
    }

    const std::vector<Property>& all() const { return all_; }

    std::string value(std::string_view key) const {
        std::string last;
        for (const Property& one : all_) {
            if (one.key == key && !one.is_nested) last = one.value;
        }
        return last;
    }

    /// A key alone is the short form of `key=on`.
    bool is_on(std::string_view key) const {
        const auto is_alone = [&](const Property& one) {
            return one.key.empty() && one.value == key;
        };
        return is_listed(value(key), " on true yes ") || std::ranges::any_of(all_, is_alone);
    }

 private:
    /// Two commas stand for one in a value.
    void read_list(std::string_view text) {
        std::vector<std::string> parts(1);
        for (std::size_t i = 0; i < text.size(); ++i) {
            if (text.substr(i).starts_with(",,"))
                parts.back() += text[i++];
            else if (text[i] == ',')
                parts.emplace_back();
            else
                parts.back() += text[i];
        }
        for (const std::string& part : parts) {
            const std::size_t equals = part.find('=');
            const std::string key = equals == std::string::npos ? "" : part.substr(0, equals);
            const std::size_t dot = key.rfind('.');
            all_.push_back(
                {key.substr(dot + 1), part.substr(equals + 1), dot != std::string::npos});
        }
    }

    /// QEMU also takes single quotes. Escapes are not resolved.
    void read_json(std::string_view text) {
        Property next;
        char quote = 0;
        int depth = 0;
        for (const char letter : text) {
            if (quote != 0 && letter != quote) {
                next.value += letter;
            } else if (letter == '"' || letter == '\'') {
                quote = quote == 0 ? letter : '\0';
            } else if (letter == ':') {
                next = {next.value, "", depth > 1};
            } else if (letter == '{') {
                ++depth;
            } else if (letter == ',' || letter == '}') {
                all_.push_back(std::exchange(next, {}));
                depth -= letter == '}' ? 1 : 0;
            } else if (letter != ' ' && letter != '\t' && letter != '\n') {
                next.value += letter;
            }
        }
    }

    std::vector<Property> all_;
};

/// Any other name is a URL, or means something to QEMU alone.
Source source_at(const std::string& name, Source::Kind kind = Source::Kind::file) {
    const bool is_path =
        name.starts_with('/') && !name.starts_with("/dev/fd") && !name.starts_with("/proc/");
    return is_path ? Source{.kind = kind, .path = name} : unknown_source();
}

/// The `file` of a -blockdev is another node, which has an argument of its own.
std::vector<Source> block_sources(const std::string& option, const Properties& properties) {
    std::vector<Source> sources;
    if (properties.value("media") == "cdrom") return sources;
    for (const auto& [key, value, is_nested] : properties.all()) {
        if (key == "filename" || (key == "file" && option == "drive"))
            sources.push_back(source_at(value));
        else if ((key == "driver" || key == "format" || key.empty()) && !value.empty() &&
                 !is_listed(value, plain_block_drivers))
            sources.push_back(unknown_source());
    }
    return sources;
}

/// Most devices get their storage from a -drive or an -object. These bring their own.
bool is_storage_device(const std::string& value) {
    const auto drivers = {
        "vhost-scsi",        "vhost-user-blk", "vhost-user-scsi",   "vhost-user-fs",
        "vhost-user-device", "vfio-user",      "vhost-vdpa-device", "usb-mtp"};
    return std::ranges::any_of(
        drivers, [&](const char* driver) { return value.find(driver) != std::string::npos; });
}

bool may_name_storage(const std::string& option, const std::string& value) {
    if (option == "device") return is_storage_device(value);
    if (option == "set") return !value.starts_with("device.") && !value.starts_with("netdev.");
    if (is_listed(option, " net netdev nic ")) return !Properties(value).value("smb").empty();
    return !is_listed(option, options_without_storage);
}

std::vector<Source> option_sources(const std::string& option, const std::string& value) {
    if (is_listed(option, image_options)) return {source_at(value)};
    const Properties properties(value);
    const bool is_block = option == "drive" || option == "blockdev";
    const bool is_folder = option == "fsdev" || option == "virtfs";
    if (!is_block && !is_folder && option != "object")
        return std::vector<Source>(may_name_storage(option, value) ? 1 : 0, unknown_source());
    if (properties.is_on("readonly") || properties.is_on("read-only")) return {};
    if (is_block) return block_sources(option, properties);
    if (is_folder) return {source_at(properties.value("path"), Source::Kind::directory)};
    const std::string file = properties.value("mem-path");
    if (file.empty() || holds_no_data(file)) return {};
    return {source_at(file)};
}

HostPath::Use use_of(const std::string& option, const std::string& key,
                     const Properties& properties) {
    if (key == "logfile" || key == "mem-path" || is_listed(option, " D pidfile "))
        return HostPath::Use::created;
    if (option == "chardev") {
        const bool creates = std::ranges::any_of(properties.all(), [](const auto& one) {
            return one.key.empty() && one.value == "file";
        });
        return creates || properties.is_on("server") ? HostPath::Use::created
                                                     : HostPath::Use::optional;
    }
    const bool opens =
        is_listed(option, image_options) || key == "romfile" || key == "evdev" ||
        is_listed(option, " bios cdrom dtb fsdev initrd kernel readconfig virtfs ") ||
        (is_listed(option, " acpitable blockdev drive fw_cfg smbios ") &&
         is_listed(key, " data file filename "));
    return opens ? HostPath::Use::opened : HostPath::Use::unknown;
}

/// The options that have a value, each with that value.
std::vector<std::pair<std::string, std::string>> options_in(
    const std::vector<std::string>& arguments) {
    std::vector<std::pair<std::string, std::string>> options;
    std::string open_option;
    for (const std::string& word : arguments) {
        if (word.starts_with('-')) {
            open_option = word.substr(word.starts_with("--") ? 2 : 1);
            if (is_listed(open_option, options_without_value)) open_option.clear();
            continue;
        }
        // QEMU takes a word without an option for its first hard disk.
        options.emplace_back(open_option.empty() ? "hda" : std::exchange(open_option, ""), word);
    }
    return options;
}

}  // namespace

std::vector<HostPath> paths_in_arguments(const std::vector<std::string>& arguments) {
    std::vector<HostPath> paths;
    for (const auto& [option, word] : options_in(arguments)) {
        // Their values are texts for the guest, or secrets.
        if (is_listed(option, " append name ")) continue;
        const Properties properties(word);
        for (const auto& [key, value, is_nested] : properties.all()) {
            if (is_listed(key, " iv mount_tag password string value ")) continue;
            if (key == "data" && option == "object") continue;
            if (value.starts_with("file:/") || value.starts_with("unix:/"))
                paths.push_back(
                    {"-" + option, value.substr(value.find('/')), HostPath::Use::created});
            else if (source_at(value) != unknown_source())
                paths.push_back({"-" + option, value, use_of(option, key, properties)});
        }
    }
    return paths;
}

std::vector<Disk> disks_in_arguments(const std::vector<std::string>& arguments) {
    std::vector<Disk> disks;
    for (const auto& [option, word] : options_in(arguments)) {
        for (const Source& source : option_sources(option, word)) {
            disks.push_back(extra_disk("-" + option, source));
            disks.back().needs_lent_lock = word.find("io_uring") != std::string::npos;
        }
    }
    return disks;
}

std::vector<std::string> split_arguments(std::string_view line) {
    std::vector<std::string> words;
    char quote = 0;
    bool is_in_word = false;
    for (std::size_t i = 0; i < line.size(); ++i) {
        const char letter = line[i];
        if (quote == 0 && (letter == ' ' || letter == '\t')) {
            is_in_word = false;
            continue;
        }
        if (!std::exchange(is_in_word, true)) words.emplace_back();
        if (letter == '\\' && quote != '\'' && i + 1 < line.size())
            words.back() += line[++i];
        else if (quote == 0 ? letter == '"' || letter == '\'' : letter == quote)
            quote = quote == 0 ? letter : '\0';
        else
            words.back() += letter;
    }
    return words;
}

}  // namespace inquest::domain
