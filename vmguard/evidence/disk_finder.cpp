#include "vmguard/evidence/disk_finder.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/evidence/addresses.hpp"
#include "vmguard/evidence/content.hpp"
#include "vmguard/evidence/devices.hpp"
#include "vmguard/evidence/marks.hpp"
#include "vmguard/evidence/servers.hpp"
#include "vmguard/evidence/shares.hpp"
#include "vmguard/storage/as_owner.hpp"
#include "vmguard/storage/base_images.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/pool_volume.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <fstream>
#include <optional>
#include <set>

namespace inquest::evidence {
namespace {

namespace fs = std::filesystem;
using domain::FoundDisk;
using domain::Source;
using Reach = FoundDisk::Reach;

FoundDisk by_names(FoundDisk found, const DeviceNames& device, const std::string& place = "") {
    found.reach = device.is_local ? Reach::local : Reach::shared;
    for (const std::string& name : device.names) found.answers.push_back(digest_of(name + place));
    return found;
}

FoundDisk unknown(FoundDisk found, std::string what, std::string remedy) {
    found.reach = Reach::unknown;
    found.defect = {std::move(what), std::move(remedy)};
    return found;
}

std::string ceph_conf_of(const Source& source) {
    return source.config.empty() ? "/etc/ceph/ceph.conf" : source.config;
}

/// One server in common is enough. The first answer is the whole list, so that the VM's owner
/// renews the evidence after each change of it.
FoundDisk by_servers(FoundDisk found, const Source& source, const std::string& image) {
    const std::string path = ceph_conf_of(source);
    if (source.hosts.empty()) found.subject += " by " + path;
    std::ifstream conf;
    if (source.protocol == "rbd") conf.open(path);
    DeviceNames servers{{""}};
    for (const std::string& name : server_names(source.hosts, conf)) {
        servers.names.front() += name + " ";
        servers.names.push_back(name + " of ");
    }
    if (servers.names.size() > 1) return by_names(found, servers, image);
    return unknown(found, "nothing on this node names the servers of " + found.name,
                   source.hosts.empty() ? "put the cluster's fsid and mon_host into " + path
                                        : "give its pool an address that all nodes reach");
}

bool is_mount_root(const fs::path& path) {
    struct statx found {};
    return ::statx(AT_FDCWD, path.c_str(), 0, 0, &found) == 0 &&
           (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

Source resolved(const Source& source) {
    return source.kind == Source::Kind::volume ? storage::behind_volume("/", source) : source;
}

/// Disks with the same servers share it, since a VM's evidence has a size limit.
std::string servers_subject(const Source& named) {
    if (named.kind == Source::Kind::volume) return "the servers of the pool " + named.pool;
    if (named.hosts.empty()) return "the servers in " + ceph_conf_of(named);
    return fmt::format("the servers {}", fmt::join(named.hosts, ", "));
}

}  // namespace

std::optional<FoundDisk> named_servers(const Source& named) {
    constexpr std::size_t addresses_max = 16;
    const Source source = resolved(named);
    std::ifstream conf;
    if (source.protocol == "rbd" && (source.hosts.empty() || named.kind == Source::Kind::volume))
        conf.open(ceph_conf_of(source));
    std::set<std::string> servers = server_names(source.hosts, conf);
    // The same ceph.conf has the same fsid, wherever its names lead.
    std::erase_if(servers, [](const std::string& name) {
        return name.size() == 36 &&
               name.find_first_not_of("0123456789abcdefABCDEF-") == std::string::npos;
    });
    if (std::ranges::none_of(servers, domain::is_host_name)) return std::nullopt;
    const std::string subject = servers_subject(named);
    FoundDisk found{.name = subject, .subject = subject, .is_vouched = true};
    // The whole list comes first, as in by_servers.
    DeviceNames addresses{{"all"}};
    for (const std::string& address : addresses_of(servers)) {
        addresses.names.front() += " " + address;
        if (addresses.names.size() <= addresses_max) addresses.names.push_back(address);
    }
    if (addresses.names.size() == 1) return found;
    found.defect = {subject + " have other addresses on this node than the agreed ones",
                    "fix /etc/hosts or DNS; if the servers have moved, run `inquest vm guard` "
                    "where the VM ran last"};
    return by_names(found, addresses);
}

FoundDisk DiskFinder::disk(const Source& named) {
    const Source source = resolved(named);
    const bool is_path = source.kind == Source::Kind::file || source.kind == Source::Kind::block ||
                         source.kind == Source::Kind::directory;
    if (is_path) return at_path(source.path);
    FoundDisk found{domain::text_of(named), domain::text_of(named), Reach::local};
    const domain::Identity identity = storage::identify(source);
    if (!identity.is_known() && source.kind == Source::Kind::network) {
        found.defect = {"Inquest cannot prove that " + found.name + " is shared",
                        "give its storage a server address that all nodes reach, or move it"};
        // A plugin's volume may have a device on some nodes only.
        if (!source.path.empty()) {
            FoundDisk device = at_path(source.path);
            if (device.reach != Reach::absent) return device;
            found.subject = device.subject;
        }
    }
    if (!identity.is_known()) return found;
    const bool node_chooses_servers =
        named.kind == Source::Kind::volume || (source.protocol == "rbd" && source.hosts.empty());
    return node_chooses_servers ? by_servers(found, source, identity.disk)
                                : by_names(found, {{identity.disk}});
}

FoundDisk DiskFinder::base(const Source& source) {
    const std::string path = resolved(source).path;
    FoundDisk copy{path, "the content of " + path, Reach::copied};
    if (terms_.answers(copy.subject).empty()) {
        FoundDisk found = disk(source);
        const bool has_no_proof = found.reach == Reach::local || found.reach == Reach::unknown;
        std::error_code ignored;
        if (!has_no_proof || !terms_.answers(found.subject).empty() ||
            !fs::is_regular_file(path, ignored))
            return found;
    }
    struct stat file {};
    if (::stat(path.c_str(), &file) != 0 && errno == ENOENT) return {path, copy.subject};
    const auto digest = content_digest(path, patience_);
    if (!digest) return unknown(copy, path + " " + digest.error(), "wait, or check its storage");
    copy.answers = {*digest};
    copy.anchor = std::to_string(file.st_ino);
    return copy;
}

std::vector<FoundDisk> DiskFinder::below(const domain::Disk& image) {
    std::vector<FoundDisk> found;
    for (const domain::HostPath& file : storage::base_images(image)) {
        const Source source{.kind = Source::Kind::file, .path = file.path};
        found.push_back(storage::is_data_file(file) ? disk(source) : base(source));
    }
    return found;
}

FoundDisk DiskFinder::volume_group(const std::string& group) const {
    const std::string name = "the volume group " + group;
    if (const auto devices = volume_group_names(group)) return by_names({name, name}, *devices);
    return unknown({name, name}, "LVM does not find " + name, "see `vgs`");
}

/// A file is known by its folder, since a restore gives it another inode. A file that is a link or
/// a mount has a subject of its own.
FoundDisk DiskFinder::at_path(const fs::path& path) {
    std::optional<storage::AsOwnerOf> owner;
    if (::access(path.c_str(), F_OK) != 0 && errno == EACCES) owner.emplace(path);
    std::error_code error;
    const fs::path real = fs::canonical(path, error);
    struct stat file {};
    if (!error && ::stat(real.c_str(), &file) != 0) error.assign(errno, std::generic_category());
    if (error && error != std::errc::no_such_file_or_directory)
        return unknown({path, path}, path.string() + " cannot be examined: " + error.message(),
                       "check its storage on this node");
    if (S_ISBLK(file.st_mode)) return by_names({path, path}, device_names("/sys", file.st_rdev));
    const bool is_data_folder = S_ISDIR(file.st_mode) && !(real / "").string().starts_with("/dev/");
    if (!S_ISREG(file.st_mode) && !is_data_folder) return {path, path};
    const bool is_plain =
        S_ISREG(file.st_mode) && !fs::is_symlink(path, error) && !is_mount_root(real);
    const std::string subject = is_plain ? path.parent_path() : path;
    const auto [known, is_new] = folders_.try_emplace(subject);
    if (is_new) known->second = folder(subject, subject);
    FoundDisk found = known->second;
    found.name = path;
    return found;
}

FoundDisk DiskFinder::folder(const std::string& subject, const fs::path& path) const {
    FoundDisk found{subject, subject, Reach::local};
    std::error_code error;
    const fs::path real = fs::canonical(path, error);
    struct stat file {};
    if (error || ::stat(real.c_str(), &file) != 0)
        return unknown(found, path.string() + " does not answer", "check its storage on this node");
    std::ifstream mounts("/proc/self/mountinfo");
    if (!mounts.is_open()) return unknown(found, "the mount table is unreadable", "check /proc");
    const Share share = share_of(real, mounts);
    switch (share.kind) {
        case Share::Kind::local: break;
        case Share::Kind::on_device:
            return by_names(found, device_names("/sys", file.st_dev), share.place);
        case Share::Kind::named: {
            const std::string server =
                storage::identify({.kind = Source::Kind::file, .path = real}).storage;
            found = by_names(found, {{server}}, share.place);
            exchange_marks(found, real, server + share.place);
            break;
        }
        case Share::Kind::nameless: {
            found.reach = Reach::shared;
            found.anchor = share.source + share.place;
            exchange_marks(found, real, found.anchor);
            break;
        }
    }
    return found;
}

/// A share that has a name needs a mark only where the agreed name is another one.
void DiskFinder::exchange_marks(FoundDisk& found, const fs::path& real,
                                const std::string& name) const {
    std::error_code ignored;
    const fs::path place = fs::is_directory(real, ignored) ? real : real.parent_path();
    const std::vector<std::uint64_t> agreed = terms_.answers(found.subject);
    const auto match = [&] { return std::ranges::find_first_of(agreed, found.answers); };
    if (found.answers.empty() || (!agreed.empty() && match() == agreed.end())) {
        const auto stamp = stamp_of_mark(place, name);
        if (!stamp) {
            found = unknown(
                {found.name, found.subject},
                "Inquest cannot prove that " + place.string() + " is shared: " + stamp.error(),
                std::string("let root write ") + marks_folder + " there");
            return;
        }
        if (found.answers.empty()) found.answers = {*stamp};
        if (match() == agreed.end())
            std::ranges::copy_if(agreed, std::back_inserter(found.answers), [&](std::uint64_t one) {
                return has_receipt(place, *stamp, one);
            });
    }
    if (match() != agreed.end()) write_receipts(place, *match());
}

}  // namespace inquest::evidence
