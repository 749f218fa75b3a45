// Notices a guest whose disk requests stand still while this node's reads pass. Pure.
//
// The guard only reports that. No node can tell whether another could write to that disk.
#pragma once

#include "vmguard/rules/hypervisor.hpp"

#include <cstdint>
#include <optional>

namespace inquest::vmguard {

class DiskWait {
 public:
    /// The guest does not execute, or its wait has a known cause.
    void reset(Instant now);
    /// True: the caller samples the guest's disks, and passes the result to take().
    bool begin_sample(Instant now);
    void take(const DiskSample& sample, Instant now);

    std::uint64_t requests() const { return requests_; }
    /// True if each sample has shown the same wait for `timeout`.
    bool has_lasted(Duration timeout) const;

 private:
    bool is_sampling_ = false;
    Instant sampled_;
    std::uint64_t requests_ = 0;
    std::optional<Instant> since_;
};

}  // namespace inquest::vmguard
