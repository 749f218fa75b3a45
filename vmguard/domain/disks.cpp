#include "vmguard/domain/disks.hpp"

#include <pugixml.hpp>

namespace inquest::domain {
namespace {

using Kind = Source::Kind;

std::string attribute(const pugi::xml_node& element, const char* name) {
    return element.attribute(name).value();
}

Kind kind_of(std::string_view type) {
    if (type == "file") return Kind::file;
    if (type == "block") return Kind::block;
    if (type == "dir") return Kind::directory;
    if (type == "network") return Kind::network;
    if (type == "volume") return Kind::volume;
    if (type == "nvme") return Kind::nvme;
    if (type == "vhostuser") return Kind::vhostuser;
    return Kind::none;
}

Disk::Device device_of(std::string_view device) {
    if (device == "lun") return Disk::Device::lun;
    if (device == "cdrom") return Disk::Device::cdrom;
    if (device == "floppy") return Disk::Device::floppy;
    return Disk::Device::disk;
}

/// 0x0000, 0x01, 0x00 and 0x0 of the XML are 0000:01:00.0, as lspci writes them.
std::string pci_address(const pugi::xml_node& address) {
    const auto digits = [&](const char* name, std::size_t width) {
        std::string text = attribute(address, name);
        if (text.rfind("0x", 0) == 0) text.erase(0, 2);
        return text.size() < width ? std::string(width - text.size(), '0') + text : text;
    };
    return digits("domain", 4) + ":" + digits("bus", 2) + ":" + digits("slot", 2) + "." +
           digits("function", 1);
}

/// `holder` is a <disk>, <backingStore> or <mirror>: each has a type and a <source>.
Source source_of(const pugi::xml_node& holder) {
    const pugi::xml_node element = holder.child("source");
    Source source;
    source.kind = element ? kind_of(attribute(holder, "type")) : Kind::none;
    switch (source.kind) {
        case Kind::none: break;
        case Kind::file: source.path = attribute(element, "file"); break;
        case Kind::block: source.path = attribute(element, "dev"); break;
        case Kind::directory: source.path = attribute(element, "dir"); break;
        case Kind::vhostuser: source.path = attribute(element, "path"); break;
        case Kind::volume:
            source.pool = attribute(element, "pool");
            source.name = attribute(element, "volume");
            break;
        case Kind::nvme:
            source.name =
                pci_address(element.child("address")) + "/" + attribute(element, "namespace");
            break;
        case Kind::network:
            source.protocol = attribute(element, "protocol");
            source.name = attribute(element, "name");
            source.config = attribute(element.child("config"), "file");
            for (const pugi::xml_node& host : element.children("host"))
                source.hosts.push_back(host_of(host));
            break;
    }
    const bool is_named = !source.path.empty() || !source.name.empty() || !source.protocol.empty();
    return is_named ? source : Source{};
}

}  // namespace

std::string host_of(const pugi::xml_node& host) {
    if (const std::string socket = attribute(host, "socket"); !socket.empty()) return socket;
    const std::string name = attribute(host, "name");
    const std::string port = attribute(host, "port");
    const bool is_ipv6 = name.find(':') != std::string::npos && name.front() != '[';
    return (is_ipv6 ? "[" + name + "]" : name) + (port.empty() ? "" : ":" + port);
}

Disk disk_of(const pugi::xml_node& element) {
    Disk disk;
    disk.target = attribute(element.child("target"), "dev");
    disk.bus = attribute(element.child("target"), "bus");
    disk.device = device_of(attribute(element, "device"));
    disk.is_readonly = static_cast<bool>(element.child("readonly"));
    disk.is_shareable = static_cast<bool>(element.child("shareable"));
    disk.cache = attribute(element.child("driver"), "cache");
    disk.format = attribute(element.child("driver"), "type");
    disk.source = source_of(element);
    disk.mirror = source_of(element.child("mirror"));
    pugi::xml_node below = element.child("backingStore");
    while (below.child("source")) {
        disk.backing.push_back(source_of(below));
        below = below.child("backingStore");
    }
    return disk;
}

std::vector<Disk> disks_of(std::string_view xml) {
    pugi::xml_document document;
    std::vector<Disk> disks;
    if (!document.load_buffer(xml.data(), xml.size())) return disks;
    for (const pugi::xml_node& element : document.child("domain").child("devices").children("disk"))
        disks.push_back(disk_of(element));
    return disks;
}

std::string text_of(const Source& source) {
    switch (source.kind) {
        case Kind::none: break;
        case Kind::file: return "file " + source.path;
        case Kind::block: return "dev " + source.path;
        case Kind::directory: return "dir " + source.path;
        case Kind::network: return source.protocol + " " + source.name;
        case Kind::volume: return "volume " + source.pool + "/" + source.name;
        case Kind::nvme: return "nvme " + source.name;
        case Kind::vhostuser: return "vhostuser " + source.path;
    }
    return "";
}

Source parse_source(std::string_view text) {
    const std::string rest(text.substr(text.find(' ') + 1));
    if (text.starts_with("file ")) return {.kind = Kind::file, .path = rest};
    if (text.starts_with("dev ")) return {.kind = Kind::block, .path = rest};
    const std::size_t slash = rest.find('/');
    if (!text.starts_with("volume ") || slash == std::string::npos) return {};
    return {.kind = Kind::volume, .name = rest.substr(slash + 1), .pool = rest.substr(0, slash)};
}

const Disk* disk_at(const std::vector<Disk>& disks, std::string_view target) {
    for (const Disk& disk : disks) {
        if (disk.target == target) return &disk;
    }
    return nullptr;
}

}  // namespace inquest::domain
