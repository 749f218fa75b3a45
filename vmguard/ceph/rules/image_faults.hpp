// What a guard reports of the RBD images of all guarded VMs, and how often it asks. Pure.
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/ceph/rules/image_state.hpp"

#include <chrono>
#include <set>
#include <vector>

namespace inquest::ceph {

/// Ceph's monitors need up to 15 s to elect a leader.
inline constexpr Duration answer_timeout = std::chrono::seconds(20);

/// `owners` has the VM of each image.
std::vector<wire::VmFault> image_faults(const std::vector<ImageState>& images,
                                        const std::vector<VmUuid>& owners);

/// Finds the clients on other hosts that would veto the next start of this node's VMs.
class ForeignWatchers {
 public:
    void update_from(const wire::DesiredState& desired);
    /// Those that the examination before has found too. A migration or a tool may watch briefly.
    std::vector<wire::VmFault> take(const std::vector<ImageState>& images,
                                    const std::vector<VmUuid>& owners);

 private:
    std::set<VmUuid> staying_;
    std::set<wire::VmFault> found_;
};

/// The time from an examination that has found these faults to the next one.
Duration examination_pause(const std::vector<wire::VmFault>& faults);

/// Notes that the probe before a VM's start got no answer, so that no node passes the VM back. The
/// next examination replaces the note. False: the VM counts as unusable here already.
bool add_silence(std::vector<wire::VmFault>& faults, const VmUuid& vm);

}  // namespace inquest::ceph
