// Sees to it that a storage cut stands for as long as VMs elsewhere rest on it.
//
// A cut is no power-off: one command takes it away, and the node that it kept from its disks writes
// them again. So each minute every device that has cut a condemned node off is asked to do so once
// more, and looks first. One that was lifted is made again at once, and somebody is told.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/daemon/actors/fencing.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"

#include <boost/asio/io_context.hpp>

#include <functional>
#include <string>
#include <vector>

namespace inquest::daemon {

/// A device that this node may ask, and the condemned member that it keeps from its disks.
struct StandingCut {
    FenceDevice device;
    MemberId target;
    std::string node;  ///< the target's name

    friend bool operator==(const StandingCut&, const StandingCut&) = default;
};

/// Those on which VMs may rest now. Pure.
std::vector<StandingCut> standing_cuts(const ClusterState& state, MemberId self);

class StandingCuts {
 public:
    /// `lifted`: the device no longer kept the node from its disks, and does again, or `why` not.
    using Lifted = std::function<void(const StandingCut&, const std::string& why)>;

    StandingCuts(boost::asio::io_context& io, Fencing& fencing, MemberId self, Lifted lifted);

    void follow(const ClusterState& state, Instant now);
    /// Carries out an attempt that repeats a standing cut, since it may be the first to find that
    /// cut lifted. False: the order is no such one.
    bool repeat(const agreement::FenceRequest& order, const Fencing::Answered& answered);

 private:
    struct Watched {
        StandingCut cut;
        Instant due{};
        bool asked = false;
        std::uint64_t order = 0;  ///< the number of the last one
    };

    void wake();
    void take(const StandingCut& cut, bool done, const std::string& why);
    void arm();

    Fencing& fencing_;
    MemberId self_;
    Lifted lifted_;
    BootTimer timer_;
    std::vector<Watched> all_;
};

}  // namespace inquest::daemon
