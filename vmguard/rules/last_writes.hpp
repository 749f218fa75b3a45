// Whether a VM's writes can still land. They outlive its process, so the end of the process only
// starts a check (vmguard/writes), and the VM counts as running until a check has passed.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/domain/pending_write.hpp"

#include <optional>
#include <string>

namespace inquest::vmguard {

class LastWrites {
 public:
    bool may_land() const { return may_land_; }
    /// Why the VM still counts, for a person.
    std::string reason() const;

    /// A process of the VM runs, or may have run. A check under way no longer counts.
    void mark_in_flight();
    /// True if a check is to start now; `checked` ends it. Pre: the VM has no process.
    bool begin_check(Instant now);
    /// `pending`: why a write may still land; nothing if none can.
    void checked(const std::optional<domain::PendingWrite>& pending, Instant now);
    /// For how long a check has hung, or all checks have found writes that the kernel may hold.
    Duration stuck_for(Instant now) const;
    Instant next_check() const { return next_check_; }

 private:
    enum class Check { none, running, outdated };

    bool may_land_ = false;
    Check check_ = Check::none;
    Instant next_check_;
    Instant begun_;
    Instant checked_;
    std::optional<Instant> stuck_since_;
    std::optional<domain::PendingWrite> pending_;
};

}  // namespace inquest::vmguard
