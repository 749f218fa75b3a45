// Runs Proxmox's commands through systemd-run, so that neither they nor QEMU inherit the guard's
// sandbox.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"
#include "vmguard/proxmox/config/guest_kind.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <sys/types.h>
#include <vector>

namespace inquest::proxmox {

class Task {
 public:
    /// `input`: the descriptor that it reads; -1: none.
    explicit Task(const std::vector<std::string>& words, int input = -1);
    /// A command that still runs is left to finish.
    ~Task();
    Task(const Task&) = delete;
    Task& operator=(const Task&) = delete;

    /// Reads its output for at most that long. False: it has ended.
    bool goes_on(Duration time);
    bool has_printed(std::string_view words) const {
        return output_.find(words) != std::string::npos;
    }
    const std::string& output() const { return output_; }
    /// Waits for its end. Returns the error, if any. qm's exit codes mean nothing.
    std::optional<Error> finish();

 private:
    pid_t child_ = 0;
    int status_ = -1;
    Descriptor pipe_;
    std::string output_;
};

/// True while a command runs that was left to finish.
bool has_detached_tasks();

std::string lock_file(const std::string& id);
/// The lock under which qm or pct works on a guarded guest. Not open: it stayed taken for that
/// long.
Descriptor lock_vm(const std::string& id, Duration patience);
/// The same for any guest.
Descriptor lock_guest(const GuestKind& kind, const std::string& id, Duration patience);

}  // namespace inquest::proxmox
