#include "vmguard/writes/closed_rings.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/numbers.hpp"

#include <chrono>
#include <string>
#include <thread>

namespace inquest::writes {
namespace {

/// A busy worker has `+` and its queue in its name. Older kernels use a common queue, and only the
/// stack tells. A user's process can take such a name too, but it has a program.
ClosedRings scan_workers(const std::filesystem::path& proc) {
    bool has_read_stack = false;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(proc, error), end; !error && entry != end;
         entry.increment(error)) {
        if (leading_number<int>(entry->path().filename().native()).value_or(0) <= 0) continue;
        const std::string name = files::read_start(entry->path() / "comm").value_or("");
        std::error_code ignored;
        if (!name.starts_with("kworker/") ||
            !std::filesystem::read_symlink(entry->path() / "exe", ignored).empty())
            continue;
        const std::string stack = files::read_start(entry->path() / "stack").value_or("");
        if (name.find("+iou_exit") != std::string::npos ||
            stack.find("io_ring_exit_work") != std::string::npos)
            return ClosedRings::busy;
        has_read_stack = has_read_stack || stack.find("worker_thread") != std::string::npos;
    }
    return has_read_stack && !error ? ClosedRings::drained : ClosedRings::invisible;
}

}  // namespace

/// One scan would miss work that is still queued, and a running worker shows no stack.
ClosedRings closed_rings(const std::filesystem::path& proc) {
    constexpr int scans = 3;
    ClosedRings state = scan_workers(proc);
    for (int scan = 1; scan < scans && state == ClosedRings::drained; ++scan) {
        std::this_thread::sleep_for(std::chrono::milliseconds(110));
        state = scan_workers(proc);
    }
    return state;
}

}  // namespace inquest::writes
