// The thread that calls libknet while the bus runs, because each such call takes knet's locks.
// It shares no lock with the caller, and only the destructor waits for it.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/base/threads/bell.hpp"
#include "heartbeat/base/threads/handover.hpp"
#include "heartbeat/bus/knet_keys.hpp"
#include "heartbeat/bus/knet_links.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

namespace inquest::bus {

class KnetWorker {
 public:
    /// Only the worker may use `keys` and `links` while it lives. It rings `news` for a complaint.
    KnetWorker(knet_handle_t handle, KnetKeys& keys, KnetLinks& links, const threads::Bell& news)
        : handle_(handle), keys_(keys), links_(links), news_(news) {}
    ~KnetWorker();
    KnetWorker(const KnetWorker&) = delete;
    KnetWorker& operator=(const KnetWorker&) = delete;

    /// Errors: no thread or descriptor is left.
    [[nodiscard]] Result<void> start();

    // The worker applies only the newest order of each kind.
    void set_peers(std::span<const Peer> peers);
    void set_keys(const wire::Keyring& keyring);
    /// True until knet has the newest keys. The worker repeats an order of keys that fails.
    bool loads_keys() const { return keys_loaded_ != keys_ordered_; }

    /// Returns a sentence about an order that has failed.
    std::optional<std::string> take_complaint() { return complaints_.pop(); }
    /// Returns the last reading. If knet has not answered for seconds, all its links are down.
    std::vector<LinkState> links();

 private:
    struct Reading {
        std::vector<LinkState> links;
        std::chrono::steady_clock::time_point at;
    };
    struct KeyOrder {
        mutable std::optional<wire::Keyring> keyring;  ///< the worker wipes it after use
        std::uint64_t number = 0;
    };

    void run();
    void load_keys();
    void read_links();
    void complain(std::string complaint);

    knet_handle_t handle_;
    KnetKeys& keys_;
    KnetLinks& links_;
    const threads::Bell& news_;
    threads::NewestWins<std::vector<Peer>> wanted_peers_;
    threads::NewestWins<KeyOrder> wanted_keys_;
    threads::NewestWins<Reading> readings_;
    threads::Queue<std::string> complaints_{64};
    Reading last_reading_;                  ///< belongs to the caller's thread
    std::uint64_t keys_ordered_ = 0;        ///< likewise; the number of the newest order
    std::vector<wire::Mac> ordered_marks_;  ///< likewise; the keys of that order
    std::atomic<std::uint64_t> keys_loaded_{0};
    KeyOrder open_order_;  ///< belongs to the worker's thread
    threads::Bell wake_;
    std::atomic<bool> ending_{false};
    std::thread thread_;
};

}  // namespace inquest::bus
