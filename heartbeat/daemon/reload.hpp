// Reads the configuration files again on a thread of its own, so that a hanging disk cannot delay a
// heartbeat. The thread exists from the start: with all memory locked, creating one takes longer
// than a heartbeat may wait.
#pragma once

#include "heartbeat/daemon/host/host_files.hpp"

#include <boost/asio/io_context.hpp>

#include <atomic>
#include <filesystem>
#include <functional>
#include <semaphore>
#include <thread>

namespace inquest::daemon {

class Reload {
 public:
    using Files = tl::expected<HostFiles, config::Complaints>;

    /// `done` is called on the thread that runs `io`, once for each reading.
    Reload(boost::asio::io_context& io, std::filesystem::path etc, std::function<void(Files)> done);
    ~Reload();
    Reload(const Reload&) = delete;
    Reload& operator=(const Reload&) = delete;

    /// Reads the files now, or after the reading that is in progress.
    void ask();

 private:
    void run();

    boost::asio::io_context& io_;
    std::filesystem::path etc_;
    std::function<void(Files)> done_;
    std::atomic<bool> asked_{false};
    std::atomic<bool> ending_{false};
    std::counting_semaphore<> wake_{0};
    std::thread thread_;
};

}  // namespace inquest::daemon
