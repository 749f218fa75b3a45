// Reads the disks of a domain from libvirt's XML (libvirt.org/formatdomain.html). The guard, the
// daemon and libvirt's hook all use this reader, so they agree on what a VM writes to.
//
// Pure. XML that does not parse describes a domain without disks. One disk has many names: whether
// two sources are the same disk is another question.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace pugi {
class xml_node;
}

namespace inquest::domain {

/// Where the data of a disk is, as the XML has it. Fields that its kind does not have are empty.
struct Source {
    enum class Kind : std::uint8_t {
        none,       ///< an empty drive
        file,       ///< `path`
        block,      ///< `path`, a block device
        directory,  ///< `path`, shown to the guest as a file system
        network,    ///< `protocol`, `name` and `hosts`; on Proxmox VE maybe a device's `path`
        volume,     ///< `name` in `pool` of libvirt
        nvme,       ///< `name`, a PCI address and a namespace: 0000:01:00.0/1
        vhostuser,  ///< `path`, the socket of another process
    };
    Kind kind = Kind::none;
    std::string path;
    std::string protocol;            ///< rbd, iscsi, nbd, gluster, ...
    std::string name;                ///< with rbd `pool/image`
    std::string pool;                ///< of libvirt
    std::vector<std::string> hosts;  ///< `192.0.2.1:6789`, `storage`, `[2001:db8::1]:3260`
    std::string config;              ///< with rbd, a file in place of ceph.conf

    friend auto operator<=>(const Source&, const Source&) = default;
};

struct Disk {
    enum class Device : std::uint8_t { disk, lun, cdrom, floppy };

    std::string target;  ///< vda
    std::string bus;     ///< virtio, scsi, sata
    Device device = Device::disk;
    bool is_readonly = false;
    bool is_shareable = false;  ///< several domains may write to it at once
    std::string cache;          ///< of the host; empty: QEMU's default
    std::string format;         ///< raw, qcow2
    Source source;
    /// The images below it, the nearest first. libvirt writes them into the XML of running domains.
    std::vector<Source> backing;
    /// `virsh blockcopy` writes here too, and the domain may go on with it alone.
    Source mirror;
    bool is_probed = true;  ///< the storage probes read it
    /// QEMU writes it through io_uring, and may take no image lock.
    bool needs_lent_lock = false;

    bool is_drive() const { return device == Device::cdrom || device == Device::floppy; }
    /// The guest writes to it: no medium, and not read-only.
    bool is_written() const { return !is_readonly && !is_drive(); }
    /// The guest writes to it, or a virtio queue may wait for it.
    bool may_hold_requests() const {
        return is_written() ||
               (source.kind != Source::Kind::none && (bus == "virtio" || bus == "scsi"));
    }
    /// Its writes are known to pass the host's page cache.
    bool has_host_cache() const { return cache.starts_with("write") || cache == "unsafe"; }

    friend bool operator==(const Disk&, const Disk&) = default;
};

/// In the order of the XML.
std::vector<Disk> disks_of(std::string_view xml);

/// Of one <disk> element.
Disk disk_of(const pugi::xml_node& element);
/// Of one <host> element, as in Source::hosts.
std::string host_of(const pugi::xml_node& host);

/// `file /srv/web.img`, `dev /dev/vg/web`, `rbd vms/web`, `volume fast/web`; empty for none.
std::string text_of(const Source& source);
/// The file, device or volume of such a text; none for any other.
Source parse_source(std::string_view text);

/// nullptr where no disk has that target.
const Disk* disk_at(const std::vector<Disk>& disks, std::string_view target);

}  // namespace inquest::domain
