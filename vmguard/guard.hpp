// The guard's composition root. It passes messages, listings and results to the Reconciler, and
// hands the Reconciler's tasks to the hypervisor, to storage and to inquestd. It runs on one
// thread, which never waits for the hypervisor or for shared storage.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/ceph/caps_schedule.hpp"
#include "vmguard/ceph/rules/image_faults.hpp"
#include "vmguard/daemon_connection.hpp"
#include "vmguard/disk_reads.hpp"
#include "vmguard/hook_socket.hpp"
#include "vmguard/journal_name.hpp"
#include "vmguard/lanes/guest_step.hpp"
#include "vmguard/lanes/storage_lanes.hpp"
#include "vmguard/peer_tests.hpp"
#include "vmguard/rbd_clients.hpp"
#include "vmguard/record_store.hpp"
#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/rules/quorum_census.hpp"
#include "vmguard/rules/reconciler.hpp"
#include "vmguard/run.hpp"
#include "vmguard/write_watch.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace inquest::vmguard {

class Guard {
 public:
    using MakeHypervisor =
        std::function<std::unique_ptr<Hypervisor>(const Hypervisor::Callbacks& callbacks)>;
    using Log = std::function<void(const std::string&)>;

    /// Throws Failure where a part of it cannot begin.
    Guard(boost::asio::io_context& io, const Settings& settings, const DriverTraits& format,
          const MakeHypervisor& make_hypervisor, Log log);

    /// systemd stops the machine: every VM moves or stops.
    void shut_down(const MachineStop& stop);
    void cancel_shutdown();
    bool is_shutdown_done() const;
    /// Call before the process exits. Without VMs it leaves the file that lets inquestd disarm.
    void leave();

 private:
    /// A question of `inquest vm guard` about one VM.
    struct Inquiry {
        std::uint32_t offset = 0;
        Instant asked;
        std::optional<Candidate> candidate;  ///< as the hypervisor has shown it
    };

    void receive(const wire::GuardOrder& message);
    void receive_listing(const Listing& listing);
    void receive_result(ActionResult result);
    void write_claims(const std::optional<domain::Claims>& changed);
    void ask_for(const wire::VmLookupRequest& wanted);
    void take(const Candidate& candidate);
    void answer_inquiries();
    /// Schedules one step for all that has happened by then.
    void act_soon();
    void act();
    void carry_out(const Tasks& tasks);
    void ask_storage(const Tasks& tasks);
    void probe(const Tasks::Probe& probe);
    void check_images(const VmUuid& uuid, const std::string& definition);
    void check_blocklist(const VmUuid& uuid, const std::vector<domain::RbdImage>& images);
    void check_health(const Tasks::HealthProbe& probe);
    void take_screenshot(const VmUuid& uuid, const std::string& name);
    void examine_images();
    void take_images(const std::vector<ceph::ImageState>& states,
                     const std::vector<VmUuid>& owners);
    void test_peers();
    void count_quorums(Instant now);
    void announce(const std::string& text);
    void mark_idle();
    void examine(const Tasks::Examination& examination);
    void report(wire::Preflight preflight);
    void report();

    boost::asio::io_context& io_;
    const DriverTraits& driver_;
    Log log_;
    JournalNames names_;
    std::filesystem::path state_;
    RecordStore store_;
    GuestStep saving_;
    GuestStep screenshots_;
    GuestStep disk_records_;
    GuestStep evictions_;
    files::FailedStep mapping_;
    StorageLanes lanes_;
    WriteWatch writes_;
    RbdClients rbd_clients_;
    Reconciler reconciler_;
    DiskReads disk_reads_;
    std::unique_ptr<Hypervisor> hypervisor_;
    DaemonConnection daemon_;
    HookSocket hook_;
    boost::asio::steady_timer timer_;
    std::optional<Error> silence_;  ///< why the hypervisor does not answer, as logged last
    std::map<std::string, Inquiry> inquiries_;  ///< by the VM's name
    std::map<std::pair<VmUuid, VmAction>, service::ShortageWatch> pending_actions_;
    std::optional<domain::Claims> unwritten_claims_;
    std::optional<wire::GuardStatus> reported_;
    Instant reported_at_;
    Instant looked_at_;
    Instant images_due_;
    ceph::CapsSchedule caps_;
    ceph::ForeignWatchers foreign_watchers_;
    std::vector<wire::VmFault> image_faults_;
    QuorumCensus census_;
    PeerTests peers_;
    std::vector<wire::PeerConnection> connections_;  ///< as in the last Preflight
    bool acts_soon_ = false;
};

}  // namespace inquest::vmguard
