// The fence devices of the world: they have a network and power of their own, and switch at once
// unless something is wrong with them.
//
// A device is known by the node that it switches off and by its name; what is wrong may be so of
// one device or of all of a node, and for every asker or for some.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/fencing/steps.hpp"
#include "tests/sim/world/mesh.hpp"
#include "tests/sim/world/moment.hpp"
#include "tests/sim/world/timeline.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace inquest::sim {

/// Something that was asked of a device and that it has not done yet.
struct FenceWork {
    std::size_t by = 0;      ///< the machine whose daemon asked
    std::uint32_t run = 0;   ///< of that daemon
    std::size_t target = 0;  ///< the machine that it switches
    agreement::FenceRequest order;
    Duration takes{};       ///< until it has done it
    bool dropped = false;   ///< nobody waits for it
    bool refused = false;   ///< the device has failed it at once
    bool was_off = false;   ///< the device had nothing to do
    bool was_on = false;    ///< the device has taken the power of a machine
    bool is_probe = false;  ///< a routine question for its status
};

/// An order of heartbeat/fencing.
struct StorageWork {
    std::size_t by = 0;
    std::uint32_t run = 0;
    std::size_t target = 0;
    fencing::DeviceCommand order;
    bool cancelled = false;
    fencing::CommandResult::Outcome outcome = fencing::CommandResult::Outcome::failed;
};

class FenceYard {
 public:
    enum class Fault : std::uint8_t { fails, lies, refuses };

    /// From now on. An empty name: all devices of that machine. No askers: for all of them.
    void be_faulty(std::size_t target, const std::string& device, Fault fault, Nodes askers = {});
    /// All devices of that machine take so much longer.
    void be_slow(std::size_t target, Duration by);
    /// The power devices of each machine switch the next one.
    void swap(const Nodes& machines);
    void mend(std::size_t target);
    void give_identity(std::size_t machine) { identities_[machine] = BmcIdentity(machine + 1); }

    /// The machine that this device of the target really switches.
    std::size_t switched(std::size_t target, const FenceDevice& device) const;
    BmcIdentity identity(std::size_t machine) const {
        return identities_.contains(machine) ? identities_.at(machine) : BmcIdentity{};
    }
    bool fails(std::size_t asker, std::size_t target, const std::string& device) const {
        return is(asker, target, device, Fault::fails) ||
               (without_ceph_[asker] && device.starts_with("ceph"));
    }
    bool lies(std::size_t target, const std::string& device) const {
        return is(target, target, device, Fault::lies);
    }
    bool refuses(std::size_t asker, std::size_t target, const std::string& device) const {
        return is(asker, target, device, Fault::refuses);
    }
    Duration takes(std::size_t target) const;

    /// Its number, until it is forgotten.
    std::uint32_t begin(FenceWork work);
    void forget(std::uint32_t number) { works_.erase(number); }
    void drop(std::size_t by, std::uint32_t run, const agreement::FenceRequestId& id);
    const FenceWork& work(std::uint32_t number) const { return works_.at(number); }
    FenceWork& work(std::uint32_t number) { return works_.at(number); }

    /// A device whose name begins with `ceph` is silent for an asker that reaches no monitor.
    void set_ceph_reached(std::size_t asker, bool is_reached) {
        without_ceph_[asker] = !is_reached;
    }

 private:
    struct Faulty {
        std::size_t target;
        std::string device;
        Fault fault;
        Nodes askers;
    };
    struct Slow {
        std::size_t target;
        Duration by;
    };
    bool is(std::size_t asker, std::size_t target, const std::string& device, Fault fault) const;

    std::vector<Faulty> faulty_;
    std::vector<Slow> slow_;
    HostSet without_ceph_;
    std::map<std::size_t, std::size_t> swapped_;
    std::map<std::size_t, BmcIdentity> identities_;
    std::map<std::uint32_t, FenceWork> works_;
    std::uint32_t next_work_ = 0;
};

}  // namespace inquest::sim
