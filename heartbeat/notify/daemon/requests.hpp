// notify.sock, for root. A connection carries one request and its reply:
//
//   {"list":true}      the targets, and their state on this node
//   {"test":"mail"}    sends a test message; the reply has `error`, which is empty on success
//   a FenceNotify      runs the program of `[alerts] notify`; the same reply
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/notify/daemon/notifier.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <deque>
#include <filesystem>
#include <list>
#include <string>

namespace inquest::notify {

class Requests {
 public:
    /// Throws service::Failure.
    Requests(const std::filesystem::path& run, Notifier& notifier);

    /// Waits for a request for `timeout` at most, and answers those that have ended.
    void serve(Duration timeout);
    bool is_busy() const { return !running_.empty() || !alerts_.empty(); }

 private:
    struct Running {
        Descriptor client;
        std::string target;
        Delivery delivery;
    };
    struct Alert {
        Descriptor client;
        wire::FenceNotify job;
    };

    bool await_clients(Duration timeout);
    void take(Descriptor client);
    void start_alerts();

    Notifier& notifier_;
    Descriptor listening_;
    std::deque<Descriptor> silent_;  ///< clients that have not asked yet
    std::list<Running> running_;
    std::deque<Alert> alerts_;
};

}  // namespace inquest::notify
