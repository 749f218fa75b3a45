// Which domains libvirt has, and how each of them is: one call for all of them, and a few for
// the XML of each. No call of a listing waits for a guest: one hung QEMU would hide all others.
#pragma once

#include "vmguard/libvirt/line.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <optional>

namespace inquest::vmguard {

class Census : public std::enable_shared_from_this<Census> {
 public:
    explicit Census(const std::string& uri) : asking_(uri, 2) {}

    Listing take(const Connection& connection);
    /// Something has happened to it: it is looked at anew.
    void look_again_at(const VmUuid& uuid);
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
        std::string names;
        std::optional<Instant> asked;  ///< and not answered yet
    };
    std::string failed_disks_of(const VmUuid& uuid, Instant now);
    std::optional<Traits> traits_of(virDomainPtr domain, const VmUuid& uuid, Instant now);
    /// False: a call has failed.
    bool describe(virDomainPtr domain, ListedVm& vm, Instant now);

    std::mutex mutex_;
    std::map<VmUuid, Traits> known_;
    std::map<VmUuid, FailedDisks> failed_;
    std::map<VmUuid, std::string> passwords_;
    LibvirtLine asking_;
};

/// The uuid of a domain that libvirt has given us.
VmUuid uuid_of(virDomainPtr domain);

}  // namespace inquest::vmguard
