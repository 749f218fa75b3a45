// All that decides the failover of one node, as a value that can be changed and replayed.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/forecast/assumptions.hpp"
#include "heartbeat/forecast/forecast.hpp"
#include "heartbeat/forecast/order_wait.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace inquest::forecast {

struct DeviceModel {
    bool is_ready = true;
    Duration query = usual_query;
    /// Only a coordinator that may run the device knows early that it is silent.
    bool is_run_by_all_voters = true;
};

struct NodeModel {
    /// Two members: the node, and a survivor that stands for all others. It has only the node's
    /// devices, and the node's VMs that should run.
    ClusterState state;
    std::map<std::string, DeviceModel> devices{};
    std::vector<VmInput> vms{};  ///< in the order of the state's
    bool has_own_vms = true;     ///< false: the one VM is made up
    bool is_down = false;        ///< it is not heard, or condemned
    bool is_exempt = false;      ///< from fencing, by maintenance mode
    OrderWait order{};
    CorosyncWait corosync_wait{};
    bool is_needed_by_corosync = false;
    bool is_seen_from_witness = false;
    int votes_left = 0;  ///< of the other voters that are up
    int votes_needed = 0;
    bool announces_panic = false;
    bool is_pulse_read = false;  ///< over RDMA, by each voter that may coordinate
    bool has_ceph_monitor = false;
    bool has_softdog = false;
    /// A disk or RDMA path in a failure domain of its own outlasts a restart of networking, and of
    /// a switch.
    bool has_third_path = false;

    const AgreedMember& node() const { return state.members.front(); }
    AgreedMember& node() { return state.members.front(); }
    MemberId survivor() const { return state.members.back().id; }
    /// An identity counts only beside another one.
    void give_bmc_identity() {
        for (AgreedMember& member : state.members) member.bmc = BmcIdentity(member.id.value);
    }
};

std::vector<NodeModel> node_models(const ClusterState& state, const Inputs& inputs);

/// The VMs at the positions that `is_chosen`; of many only the first. Empty: there are none.
std::string vm_names(const NodeModel& model, const std::function<bool(std::size_t)>& is_chosen);

bool is_bmc(const FenceDevice& device);
bool is_ceph(const FenceDevice& device);

}  // namespace inquest::forecast
