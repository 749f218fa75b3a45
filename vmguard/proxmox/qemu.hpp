// The QEMU process of one VM. Nothing here needs /etc/pve, a lock or a quorum.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/time.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <tl/expected.hpp>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::proxmox {

inline constexpr const char* qemu_folder = "/run/qemu-server/";

class Qemu {
 public:
    /// Nothing: none runs. Waits while this process lacks the descriptors to tell.
    static std::optional<Qemu> of(const std::string& id);
    /// The IDs that have a pid file, or why they cannot be listed.
    static tl::expected<std::vector<std::string>, std::string> ids();

    int pid() const { return pid_; }
    bool has_option(const std::string& option) const;
    /// A process that is exiting may still write; this waits for its very end.
    bool ends_within(Duration time) const;
    /// Asks it to quit, then kills it. False: it is still there.
    bool end() const;

 private:
    Qemu(std::string id, int pid);
    static std::optional<Qemu> find(const std::string& id);

    std::string id_;
    int pid_;
    Descriptor process_;
    std::vector<std::string> words_;
};

/// One command on a connection of its own, since QEMU serves one client at a time. Returns the
/// answer's `status`, if it has one.
tl::expected<std::string, std::string> qmp(const std::string& id, const std::string& command,
                                           Duration patience = std::chrono::seconds(3));

struct Migration {
    bool runs = false;
    vmguard::MigrationProgress progress{};
};
/// Of the VM's last migration. Nothing: QEMU does not answer.
std::optional<Migration> migration_of(const std::string& id,
                                      Duration patience = std::chrono::seconds(3));

/// Pre: QEMU has the status `io-error`.
vmguard::DiskErrors disk_errors(const std::string& id, Duration patience);
/// The reads and writes of the guest so far. Nothing: QEMU does not answer.
std::optional<std::uint64_t> disk_requests(const std::string& id);
/// Empty if no QEMU answers, as for a container.
domain::WriteCounts write_counts(const std::string& id);
domain::BusyQueues busy_queues(const std::string& id);
/// As GuestState::awaits_disk.
bool awaits_disk(const std::string& id);
/// As GuestState::hides_requests.
bool hides_requests(const std::string& id);
/// True if the open requests of all disks have ended within 3 s.
bool drain_qemu(const std::string& id);
/// QEMU writes the file `stem`.ppm.
vmguard::Screenshot screendump(const std::string& id, const std::string& stem);

/// The words after `qm` in a command line; empty: it does not run qm.
std::vector<std::string> qm_arguments(const std::vector<std::string>& words);

/// Of all processes but init, by their IDs.
std::map<int, std::vector<std::string>> all_command_lines();

/// Appends what arrives within that time. False: the other end has closed.
bool read_within(const Descriptor& from, Duration time, std::string& text);

}  // namespace inquest::proxmox
