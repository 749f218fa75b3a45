// Who looks on while the world runs: the log, the judges, the picture. A watcher changes nothing.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/core/node/event.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "tests/sim/world/moment.hpp"
#include "tests/sim/world/timeline.hpp"

#include <string>

namespace inquest::sim {

class World;
struct FenceWork;
struct Harm;
struct LedgerStep;
struct StorageWork;

inline constexpr Duration sample_interval = std::chrono::milliseconds(100);

class Watcher {
 public:
    virtual ~Watcher() = default;

    /// Another sample_interval has passed.
    virtual void sampled(const World&) {}
    /// An event of the timeline is about to be carried out. A reset or a fence is not one.
    virtual void planned(const World&, const Event&) {}
    /// An event of the timeline has just been carried out; or is asked, where it is a question.
    virtual void happened(const World&, const Event&) {}
    /// A beat was handed to the core of `host`; it reached the host at `arrived`.
    virtual void heard(const World&, std::size_t /*host*/, const BeatHeard&, Moment /*arrived*/) {}
    /// The node of `host` told a transition.
    virtual void told(const World&, std::size_t /*host*/, const Transition&) {}
    /// The node of `host` has judged, and its actions have been carried out.
    virtual void woke(const World&, std::size_t /*host*/) {}
    /// The domains of `host` may have changed.
    virtual void hypervisor_worked(const World&, std::size_t /*host*/) {}
    /// The guard of `host` has ended or paused a guest.
    virtual void harmed(const World&, std::size_t /*host*/, const Harm&) {}
    /// A fence device has answered a question about a machine's power.
    virtual void power_reported(const World&, const FenceWork&, agreement::Power) {}
    /// An event of the timeline is about the coordinator, and there is none: nothing happens.
    virtual void left_out(const World&, const Event&) {}
    /// The ledger of `host` has made a step, and nothing of it has been carried out yet.
    virtual void stepped(const World&, std::size_t /*host*/, const LedgerStep&) {}
    /// The agreement of `host` has done all that was due.
    virtual void agreement_woke(const World&, std::size_t /*host*/) {}
    /// The agreed state on `host` has changed.
    virtual void applied(const World&, std::size_t /*host*/) {}
    /// A request was handed to `host`.
    virtual void asked(const World&, std::size_t /*host*/, const ClusterEntry&) {}
    /// The agreement of `host` tells something that is nobody's message or write.
    virtual void agreed(const World&, std::size_t /*host*/, const agreement::Action&) {}
    /// The node of `host` goes by another configuration from now on.
    virtual void followed(const World&, std::size_t /*host*/) {}
    /// The node of `host` has learnt that it was removed.
    virtual void removed(const World&, std::size_t /*host*/, const std::string& /*word*/) {}
    /// The daemon of `host` does not start.
    virtual void refused(const World&, std::size_t /*host*/, const std::string& /*why*/) {}
    /// Its watchdog is about to reset `host`.
    virtual void resetting(const World&, std::size_t /*host*/) {}
    /// A fence device is about to take a machine's power or storage.
    virtual void fencing(const World&, const FenceWork&) {}
    /// A daemon gives a storage device an order outside an attempt.
    virtual void ordered(const World&, const StorageWork&) {}
    /// A storage device is about to restore a machine's access.
    virtual void unfencing(const World&, const StorageWork&) {}
    /// What a person wanted cannot be, or nobody has answered.
    virtual void failed(const World&, const Event&, const std::string& /*why*/) {}
};

}  // namespace inquest::sim
