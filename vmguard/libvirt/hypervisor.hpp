// The Hypervisor for libvirt, through its C API.
//
// Each kind of call has its own connection, so a slow call delays no other kind: listing;
// destroying; pausing, resuming and shutting down; starting; migrating; aborting; examining; asking
// guests; and screenshots. A start waits for libvirt's hook, and the hook waits for the guard's
// main thread, which therefore never calls libvirt.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/libvirt/connection.hpp"
#include "vmguard/libvirt/hook_proof.hpp"
#include "vmguard/libvirt/lister.hpp"
#include "vmguard/libvirt/migration_route.hpp"
#include "vmguard/libvirt/migrations.hpp"
#include "vmguard/libvirt/pending_starts.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <boost/asio/io_context.hpp>

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace inquest::vmguard {

class LibvirtHypervisor : public Hypervisor {
 public:
    struct Settings {
        std::string uri;
        std::function<MigrationRoute()> route;  ///< asked on a worker thread, before each use
        std::filesystem::path state;
        std::filesystem::path run{};  ///< the folder of wire::unfenced_file
        std::function<void(const std::string&)> log{};
    };

    /// The callbacks run on the thread of `io`.
    LibvirtHypervisor(boost::asio::io_context& io, const Settings& settings, Callbacks callbacks);
    ~LibvirtHypervisor() override;

    std::optional<Error> answer(const HookRequest& question, const Rules& rules) override;
    void stop_unguarded(const std::vector<VmUuid>& guests,
                        const std::function<void()>& done) override;
    void cancel_shutdown() override;
    std::string peek(const std::string& name) const override { return qemu_status(name); }
    void look() override;
    void carry_out(const ActionRequest& request) override;
    void find(const std::string& name) override;
    void examine(const std::vector<Examined>& vms,
                 std::function<void(const PreflightResult&)> done) override;
    void inspect_guest(const VmUuid& uuid, std::function<void(const GuestState&)> done) override;
    void drain_disks(const VmUuid& uuid, std::function<void(bool)> done) override;
    void count_writes(const VmUuid& uuid,
                      std::function<void(const domain::WriteCounts&)> done) override;
    void check_queues(const VmUuid& uuid,
                      std::function<void(const domain::BusyQueues&)> done) override;
    void take_screenshot(const VmUuid& uuid, const std::string& stem,
                         std::function<void(const Screenshot&)> done) override;
    StorageJob connection_test(const wire::MigrationPeer& peer) const override;
    StorageJob firmware_saver(const std::string& definition) const override;
    std::function<NoteResult()> note_updater(const NoteUpdate& update) const override;
    Adoption firmware_adopter(const std::string& definition, Guarded guarded) const override;
    DiskSearch disk_search(const std::string& definition) const override;
    domain::ImageFinder image_finder() const override;

 private:
    struct Dispatcher;  ///< where answers go, until this object ends
    static std::vector<int> follow_events(const Connection& connection,
                                          const std::shared_ptr<Dispatcher>& dispatcher,
                                          const std::shared_ptr<DomainLister>& lister);
    void repeat_autostarts();

    Settings settings_;
    bool has_stopped_unguarded_ = false;
    std::shared_ptr<Dispatcher> dispatcher_;
    std::shared_ptr<Migrations> migrations_ = std::make_shared<Migrations>();
    std::shared_ptr<DomainLister> lister_;
    std::shared_ptr<HookProof> proof_ = std::make_shared<HookProof>();
    std::shared_ptr<PendingStarts> pending_starts_ = std::make_shared<PendingStarts>();
    LibvirtWorker seeing_;
    LibvirtWorker ending_;
    LibvirtWorker ticking_;
    LibvirtWorker pausing_;
    LibvirtWorker starting_;
    LibvirtWorker moving_;
    LibvirtWorker aborting_;
    LibvirtWorker examining_;
    LibvirtWorker inspecting_;
    /// A drain waits for storage, and must not delay the write counts that veto a fence.
    LibvirtWorker draining_;
    LibvirtWorker screenshots_;
};

}  // namespace inquest::vmguard
