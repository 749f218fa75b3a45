#include "vmguard/storage/pool_volume.hpp"

#include "heartbeat/base/shortage.hpp"

#include <algorithm>
#include <cerrno>
#include <pugixml.hpp>

namespace inquest::storage {
namespace {

namespace fs = std::filesystem;
using domain::Source;

Source at(const fs::path& path) { return {.kind = Source::Kind::file, .path = path}; }

/// `source` is the <source> of a pool.
Source served(const pugi::xml_node& source, const std::string& protocol, const std::string& name) {
    Source image{.kind = Source::Kind::network, .protocol = protocol, .name = name};
    for (const pugi::xml_node& host : source.children("host"))
        image.hosts.push_back(domain::host_of(host));
    return image;
}

/// The first entry of a folder whose name ends so; empty: there is none.
fs::path entry_ending(const fs::path& folder, const std::string& end) {
    std::error_code error;
    const fs::directory_iterator entries(folder, error);
    note_shortage(error.value());
    for (const auto& entry : entries) {
        if (entry.path().string().ends_with(end)) return entry.path();
    }
    return {};
}

/// The volumes are called `unit:BUS:TARGET:LUN`.
Source iscsi_unit(const fs::path& root, const pugi::xml_node& source, const std::string& unit) {
    const std::string target = source.child("device").attribute("path").value();
    const std::string lun = unit.substr(unit.rfind(':') + 1);
    const fs::path device = entry_ending(root / "dev/disk/by-path", target + "-lun-" + lun);
    return device.empty() ? served(source, "iscsi", target + "/" + lun) : at(device);
}

Source scsi_unit(const fs::path& root, const std::string& adapter, const std::string& unit) {
    const std::string host = adapter.substr(adapter.find_last_not_of("0123456789") + 1);
    const std::string address = host + unit.substr(std::min(unit.find(':'), unit.size()));
    const fs::path device = entry_ending(root / "sys/bus/scsi/devices" / address / "block", "");
    return device.empty() ? Source{} : at(root / "dev" / device.filename());
}

}  // namespace

Source behind_volume(const fs::path& root, const Source& volume) {
    pugi::xml_document document;
    const std::string file = volume.pool + ".xml";
    errno = 0;
    if (!document.load_file((root / "run/libvirt/storage" / file).c_str()) &&
        !document.load_file((root / "etc/libvirt/storage" / file).c_str())) {
        note_shortage(errno);
        return {};
    }
    const pugi::xml_node state = document.child("poolstate");
    const pugi::xml_node pool = (state ? state : document.root()).child("pool");
    const pugi::xml_node source = pool.child("source");
    const std::string type = pool.attribute("type").value();
    if (type == "rbd" || type == "gluster")
        return served(source, type, source.child_value("name") + ("/" + volume.name));
    if (type.starts_with("iscsi")) return iscsi_unit(root, source, volume.name);
    if (type == "scsi")
        return scsi_unit(root, source.child("adapter").attribute("name").value(), volume.name);
    if (type == "disk" || type == "mpath") return at(root / "dev" / volume.name);
    return at(fs::path(pool.child("target").child_value("path")) / volume.name);
}

}  // namespace inquest::storage
