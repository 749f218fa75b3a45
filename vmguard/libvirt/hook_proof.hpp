// Proves that libvirt asks the hook: starts a transient domain, which the hook refuses.
//
// The domain's disk does not exist, so no QEMU starts without the hook either. libvirt logs each
// refusal as an error; a proof therefore stands until libvirtd restarts or the hook's file changes.
#pragma once

#include "vmguard/libvirt/connection.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <functional>
#include <mutex>
#include <string>

namespace inquest::vmguard {

class HookProof : public std::enable_shared_from_this<HookProof> {
 public:
    /// Returns what is known now. A test that is due runs on a thread of its own, and calls `done`.
    HookState update_from(const Connection& connection, const std::function<void()>& done);

 private:
    void test(const Connection& connection);

    std::mutex mutex_;
    HookState state_{HookState::Status::untested};
    std::weak_ptr<virConnect> connection_;  ///< of the last test
    std::string file_;                      ///< the hook's fingerprint at the last test
    Instant due_;
    bool is_testing_ = false;
    unsigned unclear_ = 0;  ///< tests in a row that failed for another reason
};

}  // namespace inquest::vmguard
