// Feeds the tracker from inquestd, starts the deliveries that are due, and keeps its state on disk.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/notify/daemon/daemon_client.hpp"
#include "heartbeat/notify/daemon/run.hpp"
#include "heartbeat/notify/tracker.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::notify {

/// Stands for the program of node.toml where a target's name is expected.
inline constexpr const char* alerts_target = "[alerts]";

/// A delivery on a thread of its own.
using Delivery = std::future<std::optional<Error>>;
bool has_ended(const Delivery& delivery);

/// What notify.json keeps beside the problems, for a time when inquestd does not answer.
struct NodeRecord {
    std::string cluster;
    std::string node;
    std::map<std::string, std::string> targets;  ///< their settings, by name
    std::map<std::string, std::string> errors;   ///< of the last delivery, by target
    std::uint64_t incarnation = 0;
    bool is_in_maintenance = false;
    bool is_running = false;  ///< false: inquest-notifyd has stopped in order
    Boots boots;
};

class Notifier {
 public:
    explicit Notifier(Folders folders);

    /// Call it once a second.
    void tick();
    /// Waits for the deliveries that run.
    void stop();

    Delivery test(const std::string& target);
    /// Logs the result of a delivery, and keeps an error until the next success.
    void record(const std::string& target, const std::optional<Error>& error);
    /// The reply to `inquest notify list`.
    nlohmann::json report();

 private:
    struct Sending {
        News news;
        bool has_quorum = false;
        Delivery delivery;
    };

    void load();
    void save();
    void read_targets();
    void ask_slow_replies();
    Observation observe_cluster();
    void observe_boots(const api::Status& status, Observation& seen);
    void start_deliveries(const Observation& seen, Wall now);
    void finish_deliveries();

    Folders folders_;
    DaemonClient daemon_;
    NodeRecord record_;
    Tracker tracker_;
    std::map<std::string, Sending> sending_;
    std::map<std::string, std::uint64_t> held_;  ///< ticks since a target's message became due
    struct SlowReplies {
        api::Vms vms;
        api::Paths paths;
        api::Findings findings;
    };
    std::optional<SlowReplies> slow_;
    std::uint64_t slow_due_ = 0;                   ///< in ticks
    std::optional<std::uint64_t> cold_start_due_;  ///< in ticks
    std::string saved_;
    std::future<std::optional<Error>> saving_;
    Wall started_ = wall_now();
    std::uint64_t ticks_ = 0;
    bool had_quorum_ = false;
    bool was_killed_ = false;  ///< the last run, perhaps with its machine
};

}  // namespace inquest::notify
