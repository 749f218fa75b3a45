// Lists libvirt's domains and their states: one call for all, and a few for the XML of each. No
// call of a listing waits for a QEMU, since one that hangs would hide all others.
#pragma once

#include "vmguard/libvirt/connection.hpp"
#include "vmguard/libvirt/lifecycles.hpp"
#include "vmguard/libvirt/migrations.hpp"
#include "vmguard/libvirt/monitor_watch.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <optional>

namespace inquest::vmguard {

class DomainLister : public std::enable_shared_from_this<DomainLister> {
 public:
    DomainLister(const std::string& uri, std::shared_ptr<const Migrations> migrations)
        : migrations_(std::move(migrations)), monitors_(uri), asking_(uri, 2 + migrations_max) {}

    Listing take(const Connection& connection);
    /// Drops what is cached about the domain.
    void look_again_at(const VmUuid& uuid);
    /// A move of it has ended, so its progress is outdated.
    void forget_migration(const VmUuid& uuid);
    Lifecycles& lifecycles() { return lifecycles_; }
    /// The console passwords of a domain when it was listed last, as passwords_of() returns them.
    std::string passwords(const VmUuid& uuid);

 private:
    /// What changes seldom, and costs a call each.
    struct Traits {
        bool marked = false;
        bool autostart = false;
        std::optional<Handover> handover;
        std::string defined;  ///< with its passwords
        Instant seen;
    };
    /// QEMU itself names the disks that have failed, if it still answers.
    struct FailedDisks {
        DiskErrors errors;
        Instant seen{};                ///< the last listing with an I/O error
        std::optional<Instant> asked;  ///< and not answered yet
    };
    /// QEMU itself tells how far a migration is.
    struct Progress {
        std::optional<MigrationProgress> last;
        std::optional<Instant> asked;  ///< and not answered yet
    };
    std::optional<MigrationProgress> progress_of(const VmUuid& uuid, Instant now);
    void follow_migration(ListedVm& vm, bool is_launched, Instant now);
    /// `state` and `reason` are libvirt's.
    void follow_guest(virDomainPtr domain, ListedVm& vm, int state, int reason, Instant now);
    void forget_unlisted(const Listing& listing);
    void forget_disk_errors(const VmUuid& uuid, Instant now);
    DiskErrors failed_disks_of(const VmUuid& uuid, Instant now);
    std::optional<Traits> traits_of(virDomainPtr domain, const VmUuid& uuid, Instant now);
    /// False: a call has failed.
    bool describe(virDomainPtr domain, ListedVm& vm, Instant now);

    std::mutex mutex_;
    std::map<VmUuid, Instant> last_listed_;
    std::map<VmUuid, Traits> known_;
    std::map<VmUuid, FailedDisks> failed_;
    std::map<VmUuid, std::string> passwords_;
    std::map<VmUuid, Progress> progress_;
    std::shared_ptr<const Migrations> migrations_;
    Lifecycles lifecycles_;
    MonitorWatch monitors_;
    LibvirtWorker asking_;
};

}  // namespace inquest::vmguard
