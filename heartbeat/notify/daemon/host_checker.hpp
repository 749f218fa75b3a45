// Runs `inquest doctor` from time to time. That command hands its findings to inquestd.
#pragma once

#include "heartbeat/api/client/client.hpp"
#include "heartbeat/notify/check_schedule.hpp"
#include "heartbeat/notify/daemon/run.hpp"

#include <optional>
#include <sys/types.h>
#include <utility>

namespace inquest::notify {

class HostChecker {
 public:
    explicit HostChecker(Folders folders) : folders_(std::move(folders)) {}
    HostChecker(const HostChecker&) = delete;
    HostChecker& operator=(const HostChecker&) = delete;
    /// Kills a running check.
    ~HostChecker();

    /// Waits neither for a reply of inquestd nor for the check.
    void tick();

 private:
    void start(Duration now);
    void watch(Duration now);

    Folders folders_;
    CheckSchedule schedule_;
    std::optional<api::Client> asking_;
    Duration next_request_{};
    pid_t child_ = 0;
    Duration deadline_{};
};

}  // namespace inquest::notify
