// Carries out the decisions of heartbeat/fencing about storage devices. It sends the orders to
// inquest-fenced and the requests to the ledger, and saves its progress in a file of this boot.
//
// The caller must call step() whenever the context may have changed.
#pragma once

#include "heartbeat/daemon/clients/fencing.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/fencing/storage_fencing.hpp"

#include <boost/asio/io_context.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace inquest::daemon {

class StorageDevices {
 public:
    struct Parts {
        MemberId self;
        Incarnation incarnation;
        std::uint64_t seed = 0;
        std::filesystem::path file;  ///< lasts for one boot
        std::function<fencing::Context()> context;
        std::function<void(const fencing::LedgerRequest&)> ask;
        std::function<void(const fencing::CutAlert&)> alert;
    };

    StorageDevices(boost::asio::io_context& io, Fencing& fencing, Fencing& ceph_actions,
                   Journal& journal, Parts parts);

    /// To be called whenever the context may have changed.
    void step();
    /// An entry that this node has applied, or an attempt's order or result.
    template <typename Event>
    void take(const Event& event) {
        decisions_.take(event);
    }
    const fencing::Unfencing& own_access() const { return decisions_.own_access(); }

 private:
    void run(const fencing::DeviceCommand& order);
    void run_ceph_action(const fencing::DeviceCommand& order, wire::CephAction action);
    void finish(const fencing::DeviceCommand& order, bool is_good, const wire::DeviceReply& reply);
    void save();

    Fencing& fencing_;
    Fencing& ceph_actions_;
    Journal& journal_;
    Parts parts_;
    fencing::StorageFencing decisions_;
    BootTimer timer_;
    /// With the connection that has each command, and its number there.
    std::map<fencing::CommandId, std::pair<Fencing*, std::uint64_t>> running_;
    std::string saved_;
    std::string logged_trouble_;
    /// The node began without confirmed storage access, so its autostarts may have failed. A device
    /// that is added or edited later must not start what an administrator has stopped.
    std::optional<bool> awaits_boot_unfencing_;
};

}  // namespace inquest::daemon
