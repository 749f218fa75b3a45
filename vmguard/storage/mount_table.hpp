// Reads a mount table in the format of /proc/PID/mountinfo (proc(5)). libmount cannot do this job:
// libvirt's hook needs the table, and must load no further library.
#pragma once

#include "vmguard/storage/mount_path.hpp"

#include <cstdint>
#include <istream>
#include <sstream>
#include <string>
#include <vector>

namespace inquest::storage {

/// Only `point` is unescaped. Stored identities hold `root` and `source` as the kernel writes them.
struct MountEntry {
    std::uint32_t id = 0;
    std::string device, root, point, type, source, options;
};

inline std::vector<MountEntry> read_mounts(std::istream& table) {
    std::vector<MountEntry> mounts;
    for (std::string line, skipped; std::getline(table, line);) {
        const std::size_t dash = line.find(" - ");
        if (dash == std::string::npos) continue;
        MountEntry& one = mounts.emplace_back();
        std::istringstream(line) >> one.id >> skipped >> one.device >> one.root >> one.point;
        std::istringstream(line.substr(dash)) >> skipped >> one.type >> one.source >> one.options;
        one.point = unescaped(one.point);
    }
    return mounts;
}

}  // namespace inquest::storage
