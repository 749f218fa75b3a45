// Forecasts how long each node's VMs would be down after each fault, and which changes would help.
//
// A time runs from the fault until the node's last VM is started elsewhere. It assumes that nothing
// else fails, that the node does not come back, and that no hold delays its fencing.
#pragma once

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/settings/corosync_wait.hpp"
#include "heartbeat/core/settings/parallel_starts.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::forecast {

enum class Fault : std::uint8_t {
    power_off,      ///< the host is off, and its BMC says so
    panic,          ///< its kernel has panicked, and its BMC says on
    hang,           ///< it stands still without a sign
    power_and_bmc,  ///< it has lost its power, and so has its BMC
};

constexpr std::string_view word(Fault fault) {
    switch (fault) {
        case Fault::power_off: return "power-off";
        case Fault::panic: return "panic";
        case Fault::hang: return "hang";
        case Fault::power_and_bmc: return "power-and-bmc";
    }
    return "?";
}
inline constexpr std::array all_faults{Fault::power_off, Fault::panic, Fault::hang,
                                       Fault::power_and_bmc};
static_assert(all_faults.size() == word_count<Fault>());

/// The host lives, and a service is down.
enum class ServiceFault : std::uint8_t {
    storage_fails,
    storage_hangs,
    uplink_lost,
    guest_hangs,
    vm_crashes
};

constexpr std::string_view word(ServiceFault fault) {
    switch (fault) {
        case ServiceFault::storage_fails: return "storage-fails";
        case ServiceFault::storage_hangs: return "storage-hangs";
        case ServiceFault::uplink_lost: return "uplink-lost";
        case ServiceFault::guest_hangs: return "guest-hangs";
        case ServiceFault::vm_crashes: return "vm-crashes";
    }
    return "?";
}

struct NodeInput {
    MemberId member;
    bool is_up = true;
    bool announces_panic = false;
};

/// One member's last probe of a device.
struct ProbeInput {
    MemberId by;
    MemberId target;
    std::string device;
    std::optional<bool> ready;       ///< nothing: the probe is too old to tell
    std::optional<Duration> took{};  ///< nothing: it failed, or another member ran it
};

struct VmInput {
    VmUuid vm{};
    bool has_room = true;  ///< another node could take it, if its owner were lost
    bool has_room_after_maintenance = false;  ///< one could, if no node were in maintenance
    /// How long the nodes that have room may still wait for their open fence orders to end.
    Duration room_wait{};
    bool is_on_rbd = false;
    bool is_on_san = false;
    /// How long its disks stay locked after the fault. Duration::max(): until the dead host boots.
    std::optional<Duration> lock_wait{};
    std::string restart_reason{};  ///< why it could not migrate live once its uplink is lost
    bool has_other_card = false;   ///< one lost uplink does not prove that nobody reaches it
    /// The card or link, and the disk, whose loss nothing would notice. Empty: there is none.
    std::string unwatched_uplink{};
    std::string unwatched_disk{};
};

/// What the ledger does not hold. A node or a VM without an element has the defaults above, and a
/// device without a probe is taken to work.
struct Inputs {
    std::vector<NodeInput> nodes{};
    std::vector<ProbeInput> probes{};
    std::vector<VmInput> vms{};
    /// A `current` of CorosyncWait::max: corosync's quorum would end with the next node, and
    /// `offered` is the wait if it had a spare vote.
    CorosyncWait corosync_wait{};
    std::size_t starts_at_once = default_starts_at_once;  ///< on each node
    bool is_witness = false;   ///< it knows neither the storages nor corosync
    bool has_softdog = false;  ///< also behind watchdog-mux; the nodes are taken to be alike
};

struct Outage {
    std::optional<Duration> length;  ///< nothing: some VM stays down
    std::string why;                 ///< "it" is the node
    /// These two hold in an armed cluster, whatever its quorum and its room.
    std::optional<Duration> fenced_after{};  ///< until the last VM's proof
    std::string why_unfenced{};              ///< not empty: some VM gets none
    /// The VMs whose proof waits for a lease of more than a minute.
    std::vector<std::string> long_lease_vms{};
    std::optional<Duration> condemned_after{};  ///< nothing: the node would not be condemned
};

struct NodeForecast {
    std::string node;
    std::size_t vms = 0;   ///< 0: the times are those of a VM that its fencing levels cover
    bool is_down = false;  ///< not heard, or condemned: the times are those of its next boot
    std::array<Outage, all_faults.size()> outages{};  ///< in the order of all_faults
    /// Only the faults for which a VM of the node has an action.
    std::map<ServiceFault, Outage> service_outages{};

    const Outage& after(Fault fault) const { return outages[static_cast<std::size_t>(fault)]; }
};

/// A change, with the outage that it would shorten most.
struct Advice {
    std::string_view change;  ///< a word for scripts
    std::string what;
    std::vector<std::string> nodes{};  ///< whose outages it would shorten
    Fault fault = Fault::power_off;
    std::optional<Duration> before{};  ///< nothing: never
    Duration after{};
};

struct Forecast {
    std::vector<NodeForecast> nodes;  ///< all that have joined, except witnesses
    std::vector<Advice> advice;       ///< a repair first, then the most helpful
};

Forecast forecast_of(const ClusterState& state, const Inputs& inputs);

}  // namespace inquest::forecast
