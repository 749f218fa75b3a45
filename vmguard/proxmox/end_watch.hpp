// Tells a shutdown from inside from every other end of a QEMU.
//
// QEMU reports the cause to qmeventd alone, which passes it on as `qm cleanup ID CLEAN GUEST`. That
// process lasts for about a second, so a thread looks for it as soon as QEMU removes its pid file.
#pragma once

#include "vmguard/rules/hypervisor.hpp"

#include <condition_variable>
#include <map>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>

namespace inquest::proxmox {

class EndWatch {
 public:
    using End = vmguard::ListedVm::End;

    /// How the VM's QEMU has ended; it was still there at `seen`. Waits for at most two seconds.
    End end_of(const std::string& id, Instant seen);

 private:
    struct Verdict {
        Instant at;
        End end = End::unknown;
    };

    void watch(const std::stop_token& stop);
    void record(const std::string& id, End end);

    std::mutex mutex_;
    std::condition_variable recorded_;
    std::map<std::string, Verdict> verdicts_;
    std::jthread thread_{[this](const std::stop_token& stop) { watch(stop); }};
};

}  // namespace inquest::proxmox
