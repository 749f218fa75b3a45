#include "vmguard/proxmox/config/assessment.hpp"

#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/domain/raw_arguments.hpp"
#include "vmguard/proxmox/config/needs.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/served_volumes.hpp"

#include <algorithm>
#include <optional>
#include <sstream>
#include <string_view>
#include <strings.h>

namespace inquest::proxmox {
namespace {

using domain::Source;

/// As @SHARED_STORAGE in pve-storage's Plugin.pm. Only Proxmox VE 8 has GlusterFS.
bool is_shared_storage(const Keys& storage) {
    static const std::set<std::string> always{"iscsi",     "iscsidirect", "nfs", "cifs",
                                              "rbd",       "cephfs",      "zfs", "drbd",
                                              "glusterfs", "nvmeof"};
    return always.contains(value_of(storage, "type")) || is_on(storage, "shared");
}

/// Proxmox's HA accepts replicated volumes, so its users expect them to work.
const char* replication_note(const Keys& storage) {
    return value_of(storage, "type") == "zfspool"
               ? ", and ZFS replication is not supported, as a failover would lose writes"
               : "";
}

Source source_on(const Keys& storage, const std::string& name, const std::string& volume) {
    if (value_of(storage, "type") != "rbd")
        return {
            .kind = Source::Kind::network,
            .protocol = is_shared_storage(storage) ? domain::shared_volume : domain::local_volume,
            .name = name + "/" + volume};
    std::string pool = storage.contains("pool") ? value_of(storage, "pool") : "rbd";
    if (storage.contains("namespace")) pool += "/" + value_of(storage, "namespace");
    // A linked clone has its template in front.
    return {.kind = Source::Kind::network,
            .protocol = "rbd",
            .name = pool + "/" + volume.substr(volume.rfind('/') + 1)};
}

/// Where the kernel has the volume. None for the storage clients inside QEMU, except for Gluster's:
/// the summary does not name its protocol, which the check for unsent writes needs.
Source host_source(const Keys& storage, const std::string& volume) {
    const std::string type = value_of(storage, "type");
    if (type == "iscsidirect" || type == "zfs" || (type == "rbd" && !is_on(storage, "krbd")))
        return {};
    if (type == "glusterfs")
        return {.kind = Source::Kind::network,
                .protocol = "gluster",
                .name = value_of(storage, "volume") + "/images/" + volume};
    // A linked clone has its template in front.
    const std::size_t name = volume.rfind('/');
    if (storage.contains("vgname"))
        return {.kind = Source::Kind::block,
                .path = "/dev/" + storage.at("vgname") + "/" + volume.substr(name + 1)};
    if (!storage.contains("path") || name == std::string::npos || name == 0)
        return {.kind = Source::Kind::block};
    const Keys folders = parse_options(value_of(storage, "content-dirs"), "");
    const std::string images = folders.contains("images") ? folders.at("images") : "images";
    std::string image = volume.substr(volume.rfind('/', name - 1) + 1);
    // Btrfs has a subvolume for each raw image.
    if (type == "btrfs" && image.ends_with(".raw")) image.insert(image.rfind('.'), "/disk");
    return {.kind = Source::Kind::file, .path = storage.at("path") + "/" + images + "/" + image};
}

/// A storage without `monhost` lies on the nodes' own Ceph.
domain::CephLogin ceph_login(const Keys& storage, const std::string& name) {
    const std::string own_files = "/etc/pve/priv/ceph/" + name;
    return {{"conf", storage.contains("monhost") ? own_files + ".conf" : "/etc/pve/ceph.conf"},
            {"keyring", own_files + ".keyring"},
            {"mon_host", value_of(storage, "monhost")},
            {"username", value_of(storage, "username")}};
}

/// Cache and I/O mode as qemu-server's Drive.pm and OVMF.pm choose them. swtpm writes the TPM
/// state, through the host's cache. The probes take a path from the summary.
domain::Disk host_disk(const std::string& drive, const Keys& options, const Keys& storage,
                       const std::string& file) {
    const bool is_path = file.starts_with('/'), is_tpm = drive.starts_with("tpmstate");
    domain::Disk disk{
        .target = drive,
        .cache = is_tpm || drive.starts_with("efidisk") ? "writeback" : value_of(options, "cache"),
        .source = is_path ? Source{.kind = Source::Kind::block, .path = file}
                          : host_source(storage, file.substr(file.find(':') + 1)),
        .is_probed = !is_path && !is_tpm};
    const std::string type = value_of(storage, "type"), aio = value_of(options, "aio");
    const bool uses_ring = aio.empty() ? type != "lvm" : aio == "io_uring";
    const bool is_in_kernel =
        disk.source.kind == Source::Kind::file || disk.source.kind == Source::Kind::block;
    disk.needs_lent_lock =
        uses_ring && is_in_kernel && !disk.has_host_cache() && type != "nfs" && type != "cifs";
    return disk;
}

void add_place(const Keys& storage, const std::string& name, const std::string& volume,
               Assessment& vm) {
    const Source source = host_source(storage, volume);
    if (!is_shared_storage(storage)) return;
    if (storage.contains("vgname"))
        vm.places.insert({.volume_group = storage.at("vgname")});
    else if (!source.path.empty())
        vm.places.insert({.source = source});
    else if (const auto served = source_to_prove(storage, name, volume))
        vm.places.insert({.source = *served});
}

void add_local_resource(const std::string& name, Assessment& vm) {
    vm.local_resources += (vm.local_resources.empty() ? "" : ", ") + name;
}

/// A medium ties no VM to its node, because the guard empties a drive whose medium is missing.
void add_cd_drive(const Survey& cluster, const std::string& drive, const std::string& file,
                  Assessment& vm) {
    const std::string name = file.substr(0, file.find(':'));
    if (is_cloud_init(file)) vm.storages.insert(name);
    if (cluster.storages.contains(name) && is_shared_storage(cluster.storages.at(name))) return;
    if (!is_cloud_init(file)) return add_local_resource("a local medium in " + drive, vm);
    vm.notes.push_back({drive + " is a local cloud-init drive, which a failover makes again",
                        "keep its storage enabled on every node"});
}

void add_drive(const Survey& cluster, const std::string& drive, const Keys& options,
               Assessment& vm) {
    const std::string file = volume_of(options);
    if (file == "none" || file.empty()) return;
    if (value_of(options, "media") == "cdrom") return add_cd_drive(cluster, drive, file, vm);
    const bool is_path = file.starts_with('/');
    const std::string name = is_path ? "" : file.substr(0, file.find(':'));
    const Keys storage = cluster.storages.contains(name) ? cluster.storages.at(name) : Keys();
    if (!is_path) vm.storages.insert(name);
    const std::string type = value_of(storage, "type");
    // Each node opens a ZFS pool of its own, whatever `shared` says.
    const bool is_local = !is_path && (!is_shared_storage(storage) || type == "zfspool");
    if (is_local)
        vm.ties.push_back(
            {drive + " (" + file + ") is not on shared storage" + replication_note(storage),
             "move it with `qm disk move`"});
    const Source on_host = host_source(storage, file.substr(file.find(':') + 1));
    if (!is_local && on_host.kind == Source::Kind::file &&
        (type == "dir" || type == "nfs" || type == "cifs"))
        vm.image_files.emplace(name, on_host);
    if (is_path) vm.places.insert({.source = {.kind = Source::Kind::block, .path = file}});
    if (!is_path) add_place(storage, name, file.substr(file.find(':') + 1), vm);
    if (is_on(options, "ro")) {
        if (is_path) vm.host_paths.push_back(file);
        return;
    }
    domain::Disk disk{.target = drive, .cache = value_of(options, "cache")};
    disk.source = is_path ? Source{.kind = Source::Kind::block, .path = file}
                          : source_on(storage, name, file.substr(file.find(':') + 1));
    if (disk.source.protocol == "rbd")
        vm.images.push_back({.name = disk.source.name,
                             .login = ceph_login(storage, name),
                             .is_mapped = is_on(storage, "krbd") || drive.starts_with("tpmstate")});
    vm.host_disks.push_back(host_disk(drive, options, storage, file));
    // librbd's cache ends with QEMU.
    if (disk.cache.empty() || (disk.source.protocol == "rbd" && !is_on(storage, "krbd")))
        disk.cache = "none";
    if (is_cached(disk))
        vm.problems.push_back(
            {drive + " has cache=" + disk.cache + ", which may write after a failover",
             "set cache=none"});
    vm.summary.disks.push_back(disk);
}

/// As check_local_resources in qemu-server's QemuMigrate/Helpers.pm decides for a running VM.
bool is_local_resource(const Survey& cluster, const std::string& key, const std::string& value) {
    const Keys options = parse_options(value, "host");
    if (is_numbered(key, {"usb"}))
        return ::strcasecmp(value_of(options, "host").c_str(), "spice") != 0;
    if (is_numbered(key, {"hostpci"}))
        return !cluster.migratable_mappings.contains(value_of(options, "mapping"));
    if (is_numbered(key, {"serial"})) return value != "socket";
    return is_numbered(key, {"parallel", "virtiofs"}) || key == "ivshmem" || key == "amd-sev" ||
           key == "intel-tdx";
}

Assessment assess_vm(const Survey& cluster, const std::string& id, const Keys& settings) {
    Assessment vm{{.id = id,
                   .memory_mib = count_of(parse_options(value_of(settings, "memory"), "current"),
                                          "current", 512),
                   .vcpus = static_cast<std::uint16_t>(count_of(settings, "cores", 1) *
                                                       count_of(settings, "sockets", 1))}};
    for (const auto& [key, value] : settings) {
        const Keys options = parse_options(value, "file");
        if (key == "cdrom" ||
            is_numbered(key, {"ide", "sata", "scsi", "virtio", "efidisk", "tpmstate"}))
            add_drive(cluster, key, options, vm);
        if (is_numbered(key, {"net"}) && options.contains("bridge"))
            vm.bridges.insert(options.at("bridge"));
        if (is_numbered(key, {"hostpci", "usb"}) && value.find("spice") == std::string::npos)
            vm.devices.push_back("device " + key);
        if (is_numbered(key, {"serial", "parallel"}) && value.starts_with('/'))
            vm.host_paths.push_back(value);
        if (is_local_resource(cluster, key, value)) add_local_resource(key, vm);
    }
    return vm;
}

/// A folder or a device of the host. Only `shared=1` says that every node has it.
void add_host_mount(const std::string& key, const Keys& options, Assessment& container) {
    const std::string path = value_of(options, "volume");
    const bool is_device = path.starts_with("/dev/");
    if (!is_on(options, "shared"))
        container.ties.push_back(
            {key + " (" + path + ") is a " + (is_device ? "device" : "folder") + " of this node",
             "if it is on storage that all nodes share, set shared=1"});
    container.host_paths.push_back(path);
    if (is_on(options, "ro")) return;
    const Source on_host{.kind = is_device ? Source::Kind::block : Source::Kind::directory,
                         .path = path};
    container.mounts.insert(on_host);
    if (!domain::holds_no_data(path)) container.places.insert({.source = on_host});
    // Several containers may share a folder. It still counts as a disk, on a storage of its own,
    // so that a cut of the other volumes does not free a container that writes there.
    const Source folder{.kind = Source::Kind::network,
                        .protocol = domain::shared_volume,
                        .name = "bind-mounts/" + container.summary.id + "-" + key};
    container.summary.disks.push_back(
        {.target = key, .cache = "none", .source = is_device ? on_host : folder});
}

void add_volume(const Survey& cluster, const std::string& key, const Keys& options,
                Assessment& container) {
    const std::string full = value_of(options, "volume");
    const std::string name = full.substr(0, full.find(':'));
    const std::string volume = full.substr(full.find(':') + 1);
    const Keys storage = cluster.storages.contains(name) ? cluster.storages.at(name) : Keys();
    container.storages.insert(name);
    if (!is_shared_storage(storage))
        container.ties.push_back(
            {key + " (" + full + ") is not on shared storage" + replication_note(storage),
             "move it with `pct move-volume`"});
    if (!volume.starts_with("iso/")) add_place(storage, name, volume, container);
    if (is_on(options, "ro") || volume.starts_with("iso/")) return;
    const Source source = source_on(storage, name, volume);
    container.summary.disks.push_back({.target = key, .cache = "none", .source = source});
    // The kernel maps a container's image, whatever `krbd` says.
    if (source.protocol == "rbd") {
        container.images.push_back(
            {.name = source.name, .login = ceph_login(storage, name), .is_mapped = true});
        container.mounts.insert(source);
        return;
    }
    if (!is_shared_storage(storage)) return;
    Source on_host = host_source(storage, volume);
    if (on_host.path.empty())
        return container.ties.push_back({key + " is on a storage of type " +
                                             value_of(storage, "type") +
                                             ", whose mounts Inquest cannot check",
                                         "move it to RBD, LVM or a shared folder"});
    if (volume.ends_with(".subvol")) on_host.kind = Source::Kind::directory;
    container.mounts.insert(on_host);
    container.host_disks.push_back({.target = key, .source = on_host});
    if (on_host.kind == Source::Kind::file) container.image_files.emplace(name, on_host);
}

/// One without `cores` may use all processors, and counts as one.
Assessment assess_container(const Survey& cluster, const std::string& id, const Keys& settings) {
    Assessment container{{.id = id,
                          .memory_mib = count_of(settings, "memory", 512),
                          .vcpus = static_cast<std::uint16_t>(count_of(settings, "cores", 1))}};
    for (const auto& [key, value] : settings) {
        const Keys options = parse_options(value, "volume");
        if (key == "rootfs" || is_numbered(key, {"mp"})) {
            if (value_of(options, "volume").starts_with('/'))
                add_host_mount(key, options, container);
            else
                add_volume(cluster, key, options, container);
        }
        if (is_numbered(key, {"net"}) && options.contains("bridge"))
            container.bridges.insert(options.at("bridge"));
        if (is_numbered(key, {"dev"})) {
            container.devices.push_back("device " + key);
            container.host_paths.push_back(value_of(parse_options(value, "path"), "path"));
        }
    }
    if (settings.contains("lxc.mount.entry"))
        container.notes.push_back(
            {"Inquest does not check that every node has what its lxc.mount.entry mounts",
             "use mpN or devN instead"});
    return container;
}

/// What a line of fstab(5) mounts, if that may be written storage. The line may follow an equals
/// sign.
std::optional<std::string> mounted_by(const std::string& entry) {
    std::string source, place, type, options;
    std::istringstream(entry.substr(entry.starts_with('=') ? 1 : 0)) >> source >> place >> type >>
        options;
    static const std::set<std::string> in_memory{"cgroup", "cgroup2", "devpts", "mqueue",
                                                 "proc",   "sysfs",   "tmpfs"};
    const bool is_readonly = ("," + options + ",").find(",ro,") != std::string::npos;
    if (in_memory.contains(type) || (is_readonly && !source.starts_with("/dev/")))
        return std::nullopt;
    for (std::size_t space = 0; (space = source.find("\\040", space)) != std::string::npos;)
        source.replace(space, 4, " ");
    return source;
}

void add_extra_disk(const domain::Disk& disk, const std::string& mapping, Assessment& vm) {
    vm.extra_disks.push_back(disk);
    if (domain::needs_evidence(disk)) vm.places.insert({.source = disk.source, .mapping = mapping});
}

void add_extra_disks(const Survey& cluster, const Keys& settings, Assessment& vm) {
    for (const domain::Disk& disk :
         domain::disks_in_arguments(domain::split_arguments(value_of(settings, "args"))))
        add_extra_disk(disk, "", vm);
    const auto add = [&](const std::string& key, Source::Kind kind, const std::string& path,
                         const std::string& mapping = "") {
        if (domain::holds_no_data(path)) return;
        const Source source =
            path.starts_with('/') ? Source{.kind = kind, .path = path} : domain::unknown_source();
        add_extra_disk(domain::extra_disk(key, source), mapping, vm);
    };
    for (const auto& [key, value] : settings) {
        if (is_numbered(key, {"virtiofs"})) {
            const std::string mapping = value_of(parse_options(value, "dirid"), "dirid");
            add(key, Source::Kind::directory, value_of(cluster.folder_mappings, mapping), mapping);
        }
        if (is_numbered(key, {"dev"}) && !is_on(parse_options(value, "path"), "deny-write"))
            add(key, Source::Kind::block, value_of(parse_options(value, "path"), "path"));
    }
    std::istringstream entries(value_of(settings, "lxc.mount.entry"));
    for (std::string entry; std::getline(entries, entry);) {
        if (const auto source = mounted_by(entry))
            add("lxc.mount.entry", Source::Kind::directory, *source);
    }
}

Assessment assess_with(const Survey& cluster, const std::string& id, const Keys& settings) {
    Assessment vm = cluster.guest(id).is_container ? assess_container(cluster, id, settings)
                                                   : assess_vm(cluster, id, settings);
    add_extra_disks(cluster, settings, vm);
    vm.problems.insert(vm.problems.end(), vm.ties.begin(), vm.ties.end());
    if (cluster.in_ha.contains(id)) vm.problems.push_back(ha_conflict(cluster, id));
    if (is_on(settings, "template"))
        vm.problems.push_back({"it is a template", "guard a clone of it"});
    const std::string script = value_of(settings, "hookscript");
    if (!chained_script(script) && !hook_with(script))
        vm.notes.push_back(
            {"its own hook script has a name that Inquest cannot chain, so Proxmox's buttons and "
             "backups may fail",
             "use only letters, digits, `.`, `_` and `-`"});
    return vm;
}

}  // namespace

Assessment assess(const Survey& cluster, const std::string& id) {
    return assess_with(cluster, id, cluster.guest(id).settings);
}

Assessment assess_next_start(const Survey& cluster, const std::string& id) {
    Assessment next = assess_with(cluster, id, cluster.guest(id).next_settings());
    if (cluster.guest(id).pending.empty()) return next;
    const Assessment now = assess(cluster, id);
    for (const auto list : {&Assessment::ties, &Assessment::problems, &Assessment::notes}) {
        for (domain::Defect& finding : next.*list) {
            if (std::ranges::count(now.*list, finding) > 0) continue;
            finding.what.insert(0, "after a pending change, ");
            finding.remedy.insert(0, "revert the change, or ");
        }
    }
    return next;
}

std::vector<domain::Defect> volume_chain_warnings(const Assessment& vm) {
    std::vector<domain::Defect> warnings;
    for (const domain::Disk& disk : vm.host_disks) {
        const std::string& path = disk.source.path;
        if (!path.starts_with("/dev/") || !path.ends_with(".qcow2")) continue;
        warnings.push_back({"Inquest cannot check the base images of " + disk.target +
                                ", which only a start activates",
                            "make sure that every node has the whole volume group " +
                                path.substr(0, path.rfind('/'))});
    }
    return warnings;
}

bool is_cached(const domain::Disk& disk) {
    return disk.cache != "none" && disk.cache != "directsync";
}

std::string mount_point(const Keys& storage) {
    const std::string type = value_of(storage, "type");
    const std::string demanded = value_of(storage, "is_mountpoint");
    if (demanded.starts_with('/')) return demanded;
    const bool is_mount = type == "nfs" || type == "cifs" || type == "cephfs" ||
                          type == "glusterfs" || is_on(storage, "is_mountpoint");
    return is_mount ? value_of(storage, "path") : "";
}

bool is_mounted_by_proxmox(const Survey& cluster, const std::string& path) {
    return std::ranges::any_of(cluster.storages, [&](const auto& one) {
        const std::string type = value_of(one.second, "type"), mount = mount_point(one.second);
        return (type == "nfs" || type == "cifs" || type == "cephfs") && !mount.empty() &&
               (path + "/").starts_with(mount + "/") && !storage_denial(cluster, one.first) &&
               !has_loopback_server(one.second);
    });
}

domain::Defect ha_conflict(const Survey& cluster, const std::string& id) {
    return {"Proxmox's HA manages it", "see `inquest import proxmox`, or run `ha-manager remove " +
                                           std::string(cluster.guest(id).kind().ha_type) + ":" +
                                           id + "`"};
}

}  // namespace inquest::proxmox
