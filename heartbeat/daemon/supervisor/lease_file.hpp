// The end of this boot's lease, and whether the node enforces it. The file lies in the run folder,
// for the holder and for the next daemon. A missing or damaged file means that the node enforces.
// A second file has the stopwatches of the self-fencing wait; without it they start from zero.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/core/node/node.hpp"

#include <filesystem>
#include <optional>
#include <vector>

namespace inquest::daemon {

inline constexpr const char* lease_file_name = "lease";
inline constexpr const char* stopwatch_file_name = "stopwatches";

/// In this machine's byte order.
struct StopwatchRecord {
    std::uint64_t member = 0;  ///< that has started it, in the following boot
    std::uint64_t incarnation = 0;
    std::uint64_t boot_tag = 0;
    std::uint64_t condemnation = 0;
    std::int64_t boottime_ns = 0;
    std::int64_t raw_ns = 0;

    friend bool operator==(const StopwatchRecord&, const StopwatchRecord&) = default;
};

class LeaseFile {
 public:
    /// Throws Failure where the file cannot be opened.
    LeaseFile(const std::filesystem::path& run, const Identity& identity);

    /// The lease of the previous daemon; an empty one where that was another boot or member.
    LeaseEnd inherited() const;
    /// One write into the page cache. Where it fails, the file is emptied.
    void write(const LeaseEnd& end) const;
    /// The stopwatches of the previous daemon; none where that was another boot or member.
    Stopwatches inherited_stopwatches() const;
    /// Writes them if they have changed. A failure only lengthens the next daemon's wait.
    void write(const Stopwatches& stopwatches);
    bool is_enforced() const { return is_enforced_; }
    /// Has no effect if the file cannot be changed.
    void set_enforced(bool is_enforced);

 private:
    Descriptor file_;
    Descriptor stopwatch_file_;
    Identity identity_;
    bool is_enforced_ = true;
    std::optional<std::vector<StopwatchRecord>> written_;
};

/// For the holder: the lease that a daemon of this boot has written last.
class LeaseReader {
 public:
    LeaseReader(const std::filesystem::path& run, std::uint32_t boot_tag)
        : path_(run / lease_file_name), boot_tag_(boot_tag) {}

    LeaseEnd last_lease();
    bool is_enforced();

 private:
    const Descriptor& file();

    std::filesystem::path path_;
    std::uint32_t boot_tag_;
    Descriptor file_;
};

}  // namespace inquest::daemon
