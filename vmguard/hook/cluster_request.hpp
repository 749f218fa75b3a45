// Asks the cluster to give a VM to this node, by `inquest vm start` or `inquest vm move`. The
// command runs beside the hook's own questions, since it ends only when the VM runs.
#pragma once

#include "heartbeat/base/descriptor.hpp"

#include <cstdint>
#include <string>
#include <sys/types.h>
#include <utility>

namespace inquest::hook {

/// The source of a migration copies only such lines of the target's task into its own log.
inline constexpr const char* migration_log_lead = "QEMU: ";

class ClusterRequest {
 public:
    enum class Kind : std::uint8_t { start, migration };

    ClusterRequest(std::string id, Kind kind) : id_(std::move(id)), kind_(kind) {}
    ClusterRequest(const ClusterRequest&) = delete;
    ClusterRequest& operator=(const ClusterRequest&) = delete;
    ~ClusterRequest() { finish(); }

    /// `request`: the node, with move_lead in front for a container that migrates.
    void make_once(const std::string& request);
    bool has_ended();
    /// Ends the command. Its errors are in the task's log afterwards.
    void finish();

 private:
    static constexpr pid_t ended = -1;

    std::string id_;
    Kind kind_;
    pid_t child_ = 0;
    Descriptor errors_;  ///< of a migration
};

}  // namespace inquest::hook
