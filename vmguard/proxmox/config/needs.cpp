#include "vmguard/proxmox/config/needs.hpp"

#include "vmguard/domain/raw_arguments.hpp"
#include "vmguard/proxmox/config/protection.hpp"

#include <algorithm>

namespace inquest::proxmox {
namespace {

using Use = domain::HostPath::Use;

bool lists(const std::string& list, const std::string& word) {
    return ("," + list + ",").find("," + word + ",") != std::string::npos;
}

bool is_drive_key(const std::string& key) {
    return key == "cdrom" || is_numbered(key, {"ide", "sata", "scsi", "virtio"});
}

/// `local` exists without a section.
Keys storage_named(const Survey& cluster, const std::string& name) {
    if (cluster.storages.contains(name)) return cluster.storages.at(name);
    return name == "local" ? Keys{{"path", "/var/lib/vz"}} : Keys();
}

/// The path of `local:iso/a.iso`, `nas:snippets/b` or `nas:100/c.raw`; empty for any other text.
std::string file_of(const Survey& cluster, const std::string& volume) {
    if (volume.starts_with('/')) return volume;
    const std::size_t colon = volume.find(':'), slash = volume.find('/');
    const Keys storage = storage_named(cluster, volume.substr(0, colon));
    if (colon > slash || slash == std::string::npos || !storage.contains("path")) return "";
    Keys folders = parse_options(value_of(storage, "content-dirs"), "");
    folders.insert({{"iso", "template/iso"}, {"snippets", "snippets"}, {"images", "images"}});
    const std::string content = volume.substr(colon + 1, slash - colon - 1);
    const std::string root = storage.at("path") + "/";
    if (folders.contains(content)) return root + folders.at(content) + volume.substr(slash);
    // Btrfs and linked clones have other layouts.
    if (value_of(storage, "type") == "btrfs" || volume.rfind('/') != slash) return "";
    return root + folders.at("images") + "/" + volume.substr(colon + 1);
}

/// True for texts, secrets and paths in the guest, and for what the assessment reads.
bool names_no_further_file(const std::string& key) {
    return is_drive_key(key) ||
           is_numbered(key, {"dev", "efidisk", "mp", "parallel", "serial", "smbios", "tpmstate",
                             "unused"}) ||
           lists("args,cipassword,description,entrypoint,env,rootfs,sshkeys", key) ||
           key == "lxc.mount.entry" || key.starts_with("lxc.environment") ||
           key.starts_with("lxc.init.");
}

bool has_cloud_init(const Keys& settings) {
    return std::ranges::any_of(settings, [](const auto& one) {
        return is_drive_key(one.first) &&
               is_cloud_init(volume_of(parse_options(one.second, "file")));
    });
}

/// The paths or volume IDs under one key, and their use.
std::pair<Keys, Use> names_under(const Survey& cluster, const Keys& settings,
                                 const std::string& key) {
    const std::string& value = settings.at(key);
    const Keys options = parse_options(value, "");
    const auto one = [](const std::string& name, Use use) {
        return std::pair(Keys{{"", name}}, use);
    };
    // The guard installs its own script before each start.
    if (key == "hookscript") return one(chained_script(value).value_or(value), Use::executed);
    if (key == "cicustom") return {has_cloud_init(settings) ? options : Keys(), Use::opened};
    if (lists("lxc.include,lxc.seccomp.profile,rng0,vmstate", key)) return {options, Use::opened};
    if (key.starts_with("lxc.hook.")) return one(value.substr(0, value.find(' ')), Use::optional);
    if (lists("lxc.console.logfile,lxc.log.file", key)) return one(value, Use::created);
    if (is_numbered(key, {"hostpci"}) && options.contains("romfile"))
        return one("/usr/share/kvm/" + options.at("romfile"), Use::opened);
    if (is_numbered(key, {"virtiofs"}))
        return one(
            value_of(cluster.folder_mappings, value_of(parse_options(value, "dirid"), "dirid")),
            Use::opened);
    // Only the firmware for the host's own architecture is always installed.
    if (key == "arch" && value == "aarch64" && value_of(settings, "bios") == "ovmf")
        return one("/usr/share/pve-edk2-firmware/AAVMF_CODE.fd", Use::opened);
    return {names_no_further_file(key) ? Keys() : options, Use::unknown};
}

}  // namespace

std::string volume_of(const Keys& drive) {
    return value_of(drive, drive.contains("volume") ? "volume" : "file");
}

bool is_cloud_init(const std::string& volume) {
    const std::string name = volume.substr(volume.find_last_of(":/") + 1);
    const std::string stem = name.substr(0, name.find('.'));
    return !name.ends_with(".iso") &&
           (stem == "cloudinit" || (stem.starts_with("vm-") && stem.ends_with("-cloudinit")));
}

std::optional<domain::Defect> storage_denial(const Survey& cluster, const std::string& name) {
    const Keys storage = storage_named(cluster, name);
    if (storage.empty()) return domain::Defect{"does not exist", "add it with `pvesm add`"};
    if (const std::string nodes = value_of(storage, "nodes");
        !nodes.empty() && !lists(nodes, cluster.self))
        return domain::Defect{"is limited to " + nodes,
                              "add this node with `pvesm set " + name + " --nodes`"};
    if (is_on(storage, "disable"))
        return domain::Defect{"is disabled", "run `pvesm set " + name + " --disable 0`"};
    return std::nullopt;
}

std::string Medium::emptied() const {
    std::string empty = "none";
    for (const auto& [name, option] : parse_options(value, "file")) {
        if (!lists("file,format,size,volume", name)) empty.append("," + name).append("=" + option);
    }
    return empty;
}

std::vector<Medium> media_of(const Survey& cluster, const Keys& settings) {
    std::vector<Medium> media;
    for (const auto& [key, value] : settings) {
        if (!is_drive_key(key)) continue;
        const Keys options = parse_options(value, "file");
        const std::string volume = volume_of(options);
        if (value_of(options, "media") != "cdrom" || lists(",none", volume) ||
            is_cloud_init(volume))
            continue;
        Medium medium{key, value, volume, "",
                      volume == "cdrom" ? "/dev/cdrom" : file_of(cluster, volume)};
        if (!volume.starts_with('/') && volume != "cdrom") {
            medium.storage = volume.substr(0, volume.find(':'));
            const std::string content = value_of(storage_named(cluster, medium.storage), "content");
            const bool is_iso = volume.find(":iso/") != std::string::npos;
            medium.is_denied = storage_denial(cluster, medium.storage) ||
                               (is_iso && !content.empty() && !lists(content, "iso"));
        }
        media.push_back(medium);
    }
    return media;
}

std::vector<domain::HostPath> host_files_of(const Survey& cluster, const Keys& settings) {
    auto files = domain::paths_in_arguments(domain::split_arguments(value_of(settings, "args")));
    // The user's script runs before QEMU, and may make these, as it often does an Ignition file.
    const std::string script = value_of(settings, "hookscript");
    const bool has_own_script = !chained_script(script).value_or(script).empty();
    for (domain::HostPath& file : files) {
        if (has_own_script && file.is_needed())
            file = {file.key, domain::prerequisite_of(file), Use::optional};
    }
    for (const auto& [key, value] : settings) {
        const auto [names, use] = names_under(cluster, settings, key);
        for (const auto& [option, name] : names) {
            if (const std::string path = file_of(cluster, name); !path.empty())
                files.push_back({key, path, use});
        }
    }
    return files;
}

}  // namespace inquest::proxmox
