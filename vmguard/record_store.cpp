#include "vmguard/record_store.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/files/try_lock.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <fstream>
#include <iterator>
#include <string>

namespace inquest::vmguard {

namespace {

/// Holds room for the records. Without one, a VM that has ended cannot pass to another node.
constexpr const char* reserve_file = "guard.reserve";
constexpr std::size_t reserve_bytes = std::size_t{256} << 10;

}  // namespace

RecordStore::RecordStore(const std::filesystem::path& folder)
    : folder_(folder), lock_(folder / "guardd.lock", "inquest-guardd") {
    const std::filesystem::path file = folder_ / "guard.notes";
    if (!std::filesystem::exists(file)) return;
    std::ifstream stream(file);
    const std::string text{std::istreambuf_iterator<char>(stream), {}};
    const auto records = parse_records(text);
    // No guard writes the file before it has a record.
    if (!stream || !records || records->empty())
        throw service::Failure(file.string() +
                               ": this record of stopped VMs is damaged: shut down the guarded VMs "
                               "that run here, then reboot this node or remove the file");
    found_ = *records;
}

std::optional<Error> RecordStore::write(const VmRecords& records) const {
    const auto write_records = [&] {
        return files::write_private(folder_ / "guard.notes", to_text(records));
    };
    const std::filesystem::path reserve = folder_ / reserve_file;
    std::error_code ignored;
    if (auto error = write_records())
        return std::filesystem::remove(reserve, ignored) ? write_records() : error;
    if (!std::filesystem::exists(reserve, ignored))
        files::write_private(reserve, std::string(reserve_bytes, '\0'));
    return std::nullopt;
}

std::optional<Error> RecordStore::write(const domain::Claims& claims) const {
    return files::write_private(folder_ / "guard.disks", to_text(claims));
}

bool RecordStore::mark_idle(bool is_idle) const {
    const std::filesystem::path file = folder_ / wire::guard_idle_file;
    std::error_code error;
    // inquestd removes the file too, when the guard reports a VM.
    if (std::filesystem::exists(file, error) == is_idle && !error) return true;
    if (is_idle) return !files::write_private(file, "");
    // inquest-holder has the lock while it feeds the watchdog on the strength of this file.
    const Descriptor lock = files::try_lock(file);
    return lock.is_open() && std::filesystem::remove(file, error);
}

}  // namespace inquest::vmguard
