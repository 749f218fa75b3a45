// inquest-guardd on a simulated machine: the loop of vmguard/guard.cpp around the real Reconciler.
//
// The guard has its own timer, so it goes on while no daemon runs. Its notes outlive a crash, and
// not a boot; its definitions outlive both.
#pragma once

#include "tests/sim/world/health_probes.hpp"
#include "tests/sim/world/host_clock.hpp"
#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/image_questions.hpp"
#include "vmguard/rules/quorum_census.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace inquest::sim {

class Guard {
 public:
    Guard();
    Guard(const Guard&) = delete;
    Guard& operator=(const Guard&) = delete;

    Hypervisor& hypervisor() { return hypervisor_; }
    const Hypervisor& hypervisor() const { return hypervisor_; }
    void install_proxmox(const std::string& name, std::shared_ptr<PveFiles> files, Moment now);

    /// The machine has booted, or its clock has changed.
    void set_clock(const HostClock& clock) { clock_ = clock; }
    void power_off();
    void crash(Moment now);
    /// systemd stops the machine. The guard ends when it has handed its VMs over.
    void shut_down(Moment now, const vmguard::MachineStop& stop);
    bool has_ended() const { return acts_at_ == end_of_time; }
    bool runs() const { return reconciler_.has_value(); }
    /// It runs, and inquestd has told it which VMs there are.
    bool knows_its_vms() const { return runs() && has_heard_; }
    /// Its mark says that no guest runs, and that none starts.
    bool is_idle() const { return idle_; }

    // The line to inquestd.
    /// A daemon listens from now on. The guard connects shortly, and starts if it does not run.
    void daemon_starts(Moment now);
    void daemon_ends();
    void hear(const wire::DesiredState& duty, Moment now);
    void hear(const wire::LeaseUpdate& lease, Moment now);
    void hear(const wire::DefinitionPiece& piece, Moment now);
    std::vector<wire::GuardReport> take_reports() { return std::exchange(reports_, {}); }

    /// libvirt has sent an event about a domain.
    void look_soon(Moment now);
    /// Lets the hypervisor and the guard do everything that is due.
    void turn(Moment now, const Hypervisor::Peers& peers);
    Moment due() const;

    Moment armed_for = end_of_time;  ///< the world's queue holds a turn at that moment

 private:
    Clocks clocks(Moment now) const;
    void act(Moment now);
    void store(vmguard::Tasks& tasks, const Clocks& here);
    void check_writes(const vmguard::Tasks& tasks, const Clocks& here);
    void probe_storages(const vmguard::Tasks& tasks, Moment now);
    void update_notes(vmguard::Tasks& tasks, Moment now);
    void check_guests(const vmguard::Tasks& tasks, Moment now);
    void report(Moment now);

    HostClock clock_;
    Hypervisor hypervisor_;
    std::optional<vmguard::Reconciler> reconciler_;  ///< none while the process does not run
    bool idle_ = true;
    bool has_heard_ = false;
    bool shuts_down_ = false;
    vmguard::VmRecords notes_;
    std::set<VmUuid> writers_;  ///< the VMs that have a record of open disks
    vmguard::Definitions definitions_;
    std::vector<std::pair<domain::DiskProbe, Moment>> open_reads_;  ///< with their earliest ends
    std::vector<vmguard::NoteUpdate> open_notes_;
    ImageQuestions image_questions_;
    HealthProbes health_probes_;
    vmguard::QuorumCensus census_;
    Moment acts_at_ = end_of_time;  ///< or starts, while it does not run
    Moment looks_at_{};
    Moment connects_at_ = end_of_time;
    Moment reports_at_{};
    std::optional<wire::GuardStatus> reported_;
    std::vector<wire::GuardReport> reports_;  ///< inquestd has not read these yet
};

}  // namespace inquest::sim
