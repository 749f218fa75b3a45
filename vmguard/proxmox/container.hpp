// The processes of one container. Nothing here needs /etc/pve, a lock or a quorum.
//
// LXC's monitor (`lxc-start`) mounts the volumes, starts the container's init in a control group,
// and unmounts them after that group has ended. So a container runs for as long as either exists.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace inquest::proxmox {

class Container {
 public:
    explicit Container(std::string id) : id_(std::move(id)) {}
    /// The IDs that have a control group or a known monitor, or why they cannot be listed.
    static tl::expected<std::set<std::string>, std::string> ids();

    /// The process ID of its monitor; 0: it has none.
    int monitor() const;
    /// The same, but 0 once the monitor has begun to clean up. Each call takes a place in its
    /// socket's backlog, which it does not empty while it mounts.
    int listening_monitor() const;
    bool runs() const;

    /// Both send SIGKILL, and do not wait. The monitor's hooks end with it.
    std::optional<Error> kill_processes() const;
    void kill_monitor() const;

    /// A backup freezes and thaws an inner group, so it neither shows here nor undoes this.
    std::optional<Error> freeze() const { return write("cgroup.freeze", "1"); }
    std::optional<Error> thaw() const { return write("cgroup.freeze", "0"); }
    bool is_frozen() const { return read("cgroup.freeze").starts_with('1'); }

    /// Without its page cache, which the host counts as available.
    std::uint64_t used_memory_mib() const;
    std::uint64_t disk_requests() const;
    /// True if a task waits for I/O during that time, and none begins a request. It blocks.
    bool awaits_disk(Duration time) const;

 private:
    std::string read(const char* file) const;
    std::optional<Error> write(const char* file, const std::string& text) const;

    std::string id_;
};

/// A connection that never blocks, to a socket of root in the abstract namespace, as LXC's are.
struct LxcConnection {
    Descriptor socket{};  ///< not open: no process of root listens there
    int server = 0;       ///< its process ID
};
LxcConnection connect_to_lxc(const std::string& name);

/// From the text of /proc/PID/stat; empty: the process has ended. Pure.
std::string start_time_in(const std::string& stat);

/// From the text of a control group's files. Pure.
std::uint64_t used_mib_in(const std::string& memory_stat);
std::uint64_t disk_requests_in(const std::string& io_stat);
/// The time so far in which some task has waited (Linux, accounting/psi.rst).
std::uint64_t stalled_microseconds_in(const std::string& io_pressure);

}  // namespace inquest::proxmox
