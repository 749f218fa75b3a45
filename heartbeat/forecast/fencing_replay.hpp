// Replays the fencing of one node after one fault. The coordinator's own code decides; only the
// devices and the clock are modelled. All times count from the fault.
#pragma once

#include "heartbeat/forecast/node_model.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::forecast {

/// The proof that frees a VM.
struct Proof {
    Duration at{};
    FenceLevel level;
};

struct FencingReplay {
    Cause cause = Cause::silence;
    Duration condemned{};
    Duration silence{};  ///< after which the node is condemned for that alone
    std::vector<std::optional<Proof>> proofs{};  ///< for each VM of the model; nothing: none comes
    std::optional<Duration> powered_off{};       ///< the receipt of a power-off
    std::optional<Duration> ceph_cut{};
    std::vector<std::string> failed_devices{};  ///< that got an order and never confirm it
};

/// Pre: the cluster is armed, and may fence the node.
FencingReplay replay_fencing(const NodeModel& model, Fault fault);

/// True if the device loses its power in that fault.
bool is_taken_down(const FenceDevice& device, Fault fault);

}  // namespace inquest::forecast
