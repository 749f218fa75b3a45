// Proxmox VE on one machine, with the guard's back end for it. The Hypervisor keeps the guests'
// processes; this starts, migrates and lists them in its place.
#pragma once

#include "tests/sim/world/pve_driver.hpp"
#include "tests/sim/world/pve_guest.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::sim {

class PveNode {
 public:
    explicit PveNode(PveHost host);
    PveNode(const PveNode&) = delete;
    PveNode& operator=(const PveNode&) = delete;

    /// For a caller that may begin a task.
    PveGuest& guest(const VmUuid& uuid, Moment now);
    const PveGuest& guest(const VmUuid& uuid) const { return guests_.at(uuid); }
    const PveFiles& files() const { return *host_.files; }
    void write_file(const VmUuid& uuid, const std::string& definition) const {
        host_.files->at(uuid).definition = definition;
    }
    std::vector<std::pair<Verb, VmUuid>> take_requests() {
        return std::exchange(host_.requests, {});
    }

    // The guard's side.
    void guard_starts(Moment now);
    void guard_ends();
    void hear(const wire::DesiredState& desired);
    void begin_shutdown() { host_.is_shutting_down = true; }
    /// False: the order needs only the guest's process.
    bool take(const vmguard::ActionRequest& order, Moment now);
    /// For such an order. Returns why the back end refuses it, if it does.
    std::optional<Error> prepare(const vmguard::ActionRequest& order, Moment now);
    /// The back end does this even while its listing hangs.
    void note_dead_locks(Moment now);
    /// Adds the guests to the listing, and sweeps.
    void list(vmguard::Listing& listing, Moment now);

    Moment due() const { return due_; }
    void work(Moment now, const Hypervisor::Peers& peers,
              std::vector<vmguard::ActionResult>& results);
    void power_off();

 private:
    void wake(Moment now);

    PveHost host_;
    std::map<VmUuid, PveGuest> guests_;
    std::map<VmUuid, PveDriver> drivers_;  ///< none while the guard does not run
    Moment due_ = end_of_time;
};

}  // namespace inquest::sim
