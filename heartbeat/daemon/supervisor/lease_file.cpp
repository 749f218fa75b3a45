#include "heartbeat/daemon/supervisor/lease_file.hpp"

#include "heartbeat/base/service/failure.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace inquest::daemon {
namespace {

/// In this machine's byte order. Programs of two releases share it, so fields are only appended.
struct LeaseRecord {
    std::uint64_t member = 0;
    std::uint64_t incarnation = 0;
    std::uint64_t boot_tag = 0;
    std::int64_t boottime_ns = 0;
    std::int64_t raw_ns = 0;
    std::int64_t left_ns = 0;
    std::int64_t length_ns = 0;
    std::uint64_t waived = 0;  ///< 1: the node does not enforce its lease. Since 0.4

    LeaseEnd end() const {
        return {{Instant(Duration(boottime_ns)), Duration(raw_ns)},
                Duration(left_ns),
                Duration(length_ns)};
    }
};

LeaseRecord read_record(const Descriptor& file, std::uint32_t boot_tag) {
    LeaseRecord record;
    const bool is_whole = ::pread(file.get(), &record, sizeof record, 0) >=
                          static_cast<ssize_t>(offsetof(LeaseRecord, waived));
    const bool is_sound = record.boottime_ns >= 0 && record.raw_ns >= 0 && record.left_ns >= 0 &&
                          record.left_ns <= record.length_ns;
    return is_whole && is_sound && record.boot_tag == boot_tag ? record : LeaseRecord{};
}

/// The record of an earlier daemon of this boot and member; an empty one if it is another's.
LeaseRecord own_record(const Descriptor& file, const Identity& identity) {
    const LeaseRecord record = read_record(file, identity.boot_tag);
    // A first session has no predecessor: the node may have been reset, and joined again.
    const bool is_ours = record.member == identity.self.value && identity.session.value > 1 &&
                         record.incarnation == identity.incarnation.value;
    return is_ours ? record : LeaseRecord{};
}

LeaseRecord record_of(const Identity& identity, const LeaseEnd& end, bool is_enforced) {
    return {.member = identity.self.value,
            .incarnation = identity.incarnation.value,
            .boot_tag = identity.boot_tag,
            .boottime_ns = end.read.now.time_since_epoch().count(),
            .raw_ns = end.read.raw.count(),
            .left_ns = end.left.count(),
            .length_ns = end.length.count(),
            .waived = is_enforced ? 0U : 1U};
}

bool write_record(const Descriptor& file, const LeaseRecord& record) {
    return ::pwrite(file.get(), &record, sizeof record, 0) == sizeof record;
}

}  // namespace

LeaseFile::LeaseFile(const std::filesystem::path& run, const Identity& identity)
    : file_(::open((run / lease_file_name).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)),
      stopwatch_file_(
          ::open((run / stopwatch_file_name).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)),
      identity_(identity),
      is_enforced_(own_record(file_, identity).waived != 1) {
    if (file_.is_open()) return;
    throw service::Failure(fmt::format("{}: {}: make the directory writable for inquestd",
                                       (run / lease_file_name).string(), std::strerror(errno)));
}

LeaseEnd LeaseFile::inherited() const { return own_record(file_, identity_).end(); }

void LeaseFile::write(const LeaseEnd& end) const {
    if (!write_record(file_, record_of(identity_, end, is_enforced_)))
        static_cast<void>(!::ftruncate(file_.get(), 0));
}

Stopwatches LeaseFile::inherited_stopwatches() const {
    std::array<StopwatchRecord, members_max> records{};
    const ssize_t bytes = ::pread(stopwatch_file_.get(), records.data(), sizeof records, 0);
    if (bytes <= 0 || identity_.session.value <= 1) return {};
    Stopwatches::All all;
    for (std::size_t i = 0; i < static_cast<std::size_t>(bytes) / sizeof(StopwatchRecord); ++i) {
        const StopwatchRecord& record = records[i];
        const bool is_ours = record.member == identity_.self.value &&
                             record.incarnation == identity_.incarnation.value &&
                             record.boot_tag == identity_.boot_tag;
        if (!is_ours || record.boottime_ns <= 0 || record.raw_ns <= 0) continue;
        const ClockSample from{at(Duration(record.boottime_ns)), Duration(record.raw_ns)};
        all.push_back({record.condemnation, Stopwatch(from)});
    }
    return Stopwatches(all);
}

/// The file is emptied first, so that no record mixes two stopwatches.
void LeaseFile::write(const Stopwatches& stopwatches) {
    std::vector<StopwatchRecord> records;
    for (const auto& [condemnation, stopwatch] : stopwatches.running()) {
        if (const auto& from = stopwatch.from())
            records.push_back({identity_.self.value, identity_.incarnation.value,
                               identity_.boot_tag, condemnation,
                               from->now.time_since_epoch().count(), from->raw.count()});
    }
    if (written_ == records || ::ftruncate(stopwatch_file_.get(), 0) != 0) return;
    const std::size_t bytes = records.size() * sizeof(StopwatchRecord);
    if (::pwrite(stopwatch_file_.get(), records.data(), bytes, 0) == static_cast<ssize_t>(bytes))
        written_ = std::move(records);
}

void LeaseFile::set_enforced(bool is_enforced) {
    // inquest-holder has the lock while it feeds the watchdog on the strength of this file.
    if (::flock(file_.get(), LOCK_EX | LOCK_NB) != 0) return;
    const LeaseEnd end = read_record(file_, identity_.boot_tag).end();
    if (write_record(file_, record_of(identity_, end, is_enforced))) is_enforced_ = is_enforced;
    ::flock(file_.get(), LOCK_UN);
}

/// It stays open while the path names it, so a holder without descriptors still feeds.
const Descriptor& LeaseReader::file() {
    struct stat held {
    }, named{};
    if (::fstat(file_.get(), &held) != 0 || ::stat(path_.c_str(), &named) != 0 ||
        held.st_dev != named.st_dev || held.st_ino != named.st_ino)
        file_ = Descriptor(::open(path_.c_str(), O_RDONLY | O_CLOEXEC));
    return file_;
}

LeaseEnd LeaseReader::last_lease() { return read_record(file(), boot_tag_).end(); }

bool LeaseReader::is_enforced() { return read_record(file(), boot_tag_).waived != 1; }

}  // namespace inquest::daemon
