// Asks this node's storage which disks the names of one VM lead to. Every call may wait for it.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/evidence.hpp"

#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::evidence {

/// How long to wait for the content of a base image. An examination comes again, and so does a
/// start, which must not outlast its permit.
inline constexpr Duration examination_patience = std::chrono::milliseconds(500);
inline constexpr Duration start_patience = std::chrono::seconds(30);

/// Where the host names of a disk's servers lead on this node; none if it has no such name. It
/// passes while it has no evidence, and is absent while the resolver gives no address.
std::optional<domain::FoundDisk> named_servers(const domain::Source& named);

class DiskFinder {
 public:
    DiskFinder(domain::DiskTerms terms, Duration patience)
        : terms_(std::move(terms)), patience_(patience) {}

    /// One that the VM writes. It may be a folder.
    domain::FoundDisk disk(const domain::Source& source);
    /// One that it only reads, so that a copy of a local file serves too.
    domain::FoundDisk base(const domain::Source& source);
    /// The base images and data files that an image's header names.
    std::vector<domain::FoundDisk> below(const domain::Disk& image);
    domain::FoundDisk folder(const std::string& subject, const std::filesystem::path& path) const;
    domain::FoundDisk volume_group(const std::string& group) const;

 private:
    domain::FoundDisk at_path(const std::filesystem::path& path);
    void exchange_marks(domain::FoundDisk& found, const std::filesystem::path& real,
                        const std::string& name) const;

    domain::DiskTerms terms_;
    Duration patience_;
    std::map<std::string, domain::FoundDisk> folders_;  ///< by their subjects
};

}  // namespace inquest::evidence
