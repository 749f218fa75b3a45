#include "vmguard/writes/cached_paths.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "vmguard/domain/extra_disks.hpp"

#include <algorithm>
#include <sstream>
#include <string>

namespace inquest::writes {

std::optional<Error> record_cached_paths(const std::filesystem::path& record,
                                         const std::vector<domain::Disk>& disks) {
    if (disks.empty()) return std::nullopt;
    const files::FileText before = files::read_private(record);
    if (!before) return Error{record.string() + " cannot be read"};
    std::string text = *before;
    for (const domain::Disk& disk : disks) {
        const std::string line = disk.source.path + "\n";
        if (!disk.source.path.empty() && ("\n" + text).find("\n" + line) == std::string::npos)
            text += line;
    }
    return text == *before ? std::nullopt : files::write_private(record, text);
}

std::optional<std::vector<domain::Disk>> with_cached_paths(const std::filesystem::path& record,
                                                           std::vector<domain::Disk> disks) {
    const files::FileText text = files::read_private(record);
    if (!text) return std::nullopt;
    std::istringstream lines(*text);
    for (std::string path; std::getline(lines, path);) {
        const auto has_it = [&](const domain::Disk& disk) { return disk.source.path == path; };
        if (std::ranges::none_of(disks, has_it))
            disks.push_back(domain::extra_disk(path, {.path = path}));
    }
    return disks;
}

}  // namespace inquest::writes
