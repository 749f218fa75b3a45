// Has the fence devices that cut this node off from its storage let it in again: once a boot, by
// this node itself, since some of them (fence_scsi) know only the machine on which they run.
//
// What is to be asked when is in storage_cuts.hpp; this asks it, and remembers the answers for the
// next run of the daemon in the same boot, when guests run here.
#pragma once

#include "heartbeat/daemon/actors/fencing.hpp"
#include "heartbeat/daemon/actors/storage_cuts.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/journal.hpp"

#include <boost/asio/io_context.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>

namespace inquest::daemon {

class Unfencing {
 public:
    struct Parts {
        MemberId self;
        Incarnation incarnation;
        std::filesystem::path file;  ///< that keeps the answers until the machine goes down
        /// Calls consider() with what is now.
        std::function<void()> look;
    };

    Unfencing(boost::asio::io_context& io, Fencing& fencing, Journal& journal, Parts parts);

    void consider(const StorageCuts::Surroundings& now);
    void attempted(std::uint64_t index) { cuts_.attempted(index); }
    bool holds_starts() const { return cuts_.holds_starts(); }
    std::string trouble() const { return cuts_.trouble(); }

 private:
    void take(const std::string& device, bool done, const std::string& why);
    void keep_answers();

    Fencing& fencing_;
    Journal& journal_;
    Parts parts_;
    StorageCuts cuts_;
    BootTimer timer_;
    std::map<std::string, std::uint64_t> orders_;  ///< under way, by device
    std::string kept_;                             ///< what the file says
    std::string trouble_;                          ///< as told last
};

}  // namespace inquest::daemon
