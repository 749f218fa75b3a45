#include "vmguard/libvirt/xml/host_paths.hpp"

#include "vmguard/domain/raw_arguments.hpp"
#include "vmguard/domain/xml_document.hpp"
#include "vmguard/libvirt/xml/media.hpp"

#include <algorithm>
#include <optional>

namespace inquest::vmguard {
namespace {

using PathUse = domain::HostPath::Use;

// A key is `element` for a text, or `element@attribute`. It may have `parent/` in front.

/// Nothing in or below these elements names a file that a start uses.
constexpr std::string_view elements_without_paths =
    " cmdline cookies description launchSecurity metadata mirror qemu:arg resource secret title ";
/// These are texts, secrets, and paths in the guest or on a server.
constexpr std::string_view keys_without_paths =
    " disk/serial entry filesystem/target@dir graphics@passwd source@name source@query "
    "console@tty ";
/// needs_of() and firmware_files() read these.
constexpr std::string_view keys_read_elsewhere =
    " disk/source@dev disk/source@file dtb emulator filesystem/source@dir initrd kernel loader "
    "nvram nvram/source@file pstore/path shim varstore@path ";
constexpr std::string_view keys_of_opened =
    " acceleration@rendernode acpi/table backend/device@path backend@tap config@file database "
    "device/path entry@file gl@rendernode host@socket identity@agentsock identity@keyfile "
    "knownHosts@path rng/backend rom@file shmem/server@path source@dev source@dir source@evdev "
    "source@file source@socket ";
constexpr std::string_view keys_of_executed = " binary@path script@path ";
constexpr std::string_view keys_of_created =
    " backend@logFile graphics@socket listen@socket log@file source/path ";
/// libvirt reads a template only if the VM has no variables yet, and a lease only with a lock
/// manager.
constexpr std::string_view keys_of_optional =
    " audio@runtimeDir backend@vhost downscript@path graphics@address graphics@xauth input@dev "
    "lease/target@path nvram@template output@dev varstore@template ";

bool has_key(std::string_view keys, const std::string& key) {
    return keys.find(" " + key + " ") != std::string_view::npos;
}

/// `source` has the path of a character device, a socket or a TPM's state.
std::optional<PathUse> use_of_source(const pugi::xml_node& source) {
    const std::string type = source.parent().attribute("type").value();
    const std::string mode = source.attribute("mode").value();
    // The start picks a new terminal. needs.hpp has the TPM's state, and the files of devices.
    const bool is_of_device = std::string_view(source.parent().parent().name()) == "devices";
    if (has_key(" emulator pty ", type) || (is_of_device && has_key(" dev file ", type)))
        return std::nullopt;
    if (type == "file" || has_key(" bind server ", mode)) return PathUse::created;
    // QEMU takes PATH.in and PATH.out in place of a pipe.
    if (type == "pipe" || source.child("reconnect").attribute("enabled").as_bool())
        return PathUse::optional;
    return PathUse::opened;
}

void add_host_path(const pugi::xml_node& element, const std::string& key, std::string_view value,
                   std::vector<domain::HostPath>& paths) {
    if (value.starts_with("unix:path=")) value.remove_prefix(value.find('=') + 1);
    if (!value.starts_with('/')) return;
    const std::string full_key = element.parent().name() + ("/" + key);
    const auto is_in = [&](std::string_view keys) {
        return has_key(keys, key) || has_key(keys, full_key);
    };
    if (is_in(keys_without_paths) || is_in(keys_read_elsewhere)) return;
    std::optional<PathUse> use = PathUse::unknown;
    if (is_in(keys_of_opened)) use = PathUse::opened;
    if (is_in(keys_of_executed)) use = PathUse::executed;
    if (is_in(keys_of_created)) use = PathUse::created;
    if (is_in(keys_of_optional)) use = PathUse::optional;
    if (key == "source@path") use = use_of_source(element);
    // A program passes the descriptors of such an image, and the path is only a label.
    if (element.attribute("fdgroup")) use = PathUse::unknown;
    const bool is_known = std::ranges::count(paths, value, &domain::HostPath::path) > 0;
    if (!use || (is_known && use != PathUse::opened)) return;
    paths.push_back({full_key.substr(0, full_key.find('@')), std::string(value), *use});
}

/// The paths that libvirt assumes where a device names none. It also finds a helper elsewhere.
void add_default_paths(const pugi::xml_node& device, std::vector<domain::HostPath>& paths) {
    const std::string name = device.name(), type = device.attribute("type").value();
    const std::string mode = device.attribute("mode").value();
    const std::string backend = device.child("backend").attribute("type").value();
    const pugi::xml_node gl = device.child("gl"), server = device.child("server");
    if (mode == "host-certificates" && !device.child("database"))
        paths.push_back({name, "/etc/pki/nssdb"});
    if (name == "shmem" && server && !server.attribute("path"))
        paths.push_back({name, "/var/lib/libvirt/shmem-" +
                                   std::string(device.attribute("name").value()) + "-sock"});
    const bool renders =
        type == "egl-headless" || (type != "sdl" && gl.attribute("enable").as_bool());
    if (renders && !gl.attribute("rendernode")) paths.push_back({name, "/dev/dri"});
    if (backend == "emulator") paths.push_back({name, "/usr/bin/swtpm", PathUse::optional});
    if (backend == "passt") paths.push_back({name, "/usr/bin/passt", PathUse::optional});
}

void add_host_paths(const pugi::xml_node& parent, std::vector<domain::HostPath>& paths) {
    for (const pugi::xml_node& element : parent.children()) {
        const std::string name = element.name();
        if (has_key(elements_without_paths, name) || may_start_empty(element)) continue;
        // libvirt starts a managed helper for reservations, and picks its socket.
        if (name == "reservations" && element.attribute("managed").as_bool()) continue;
        add_host_path(element, name, element.child_value(), paths);
        for (const pugi::xml_attribute& attribute : element.attributes())
            add_host_path(element, name + "@" + attribute.name(), attribute.value(), paths);
        add_host_paths(element, paths);
    }
}

}  // namespace

std::vector<domain::HostPath> host_paths_of(std::string_view xml) {
    const XmlDocument read(xml);
    std::vector<std::string> arguments;
    for (const pugi::xml_node& argument : read.root.child("qemu:commandline").children("qemu:arg"))
        arguments.emplace_back(argument.attribute("value").value());
    std::vector<domain::HostPath> paths = domain::paths_in_arguments(arguments);
    add_host_paths(read.root, paths);
    for (const pugi::xml_node& device : read.root.child("devices").children())
        add_default_paths(device, paths);
    return paths;
}

/// An empty <backingStore/> ends a chain.
std::vector<domain::Disk> open_chains_of(std::string_view xml) {
    const XmlDocument read(xml);
    std::vector<domain::Disk> images;
    for (pugi::xml_node layer : read.root.child("devices").children("disk")) {
        if (may_start_empty(layer)) continue;
        domain::Disk image = domain::disk_of(layer);
        while (layer.child("backingStore")) {
            layer = layer.child("backingStore");
            image.source = domain::disk_of(layer).source;
            image.format = layer.child("format").attribute("type").value();
        }
        if (layer.child("source")) images.push_back(image);
    }
    return images;
}

}  // namespace inquest::vmguard
