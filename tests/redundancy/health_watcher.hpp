// Gives each simulated host the list of `inquest health`, as far as nodes and paths go. It feeds
// the daemon's own warnings and rules, and passes the hosts' reports around without loss.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "tests/sim/world/watcher.hpp"

#include <cstddef>
#include <map>
#include <memory>

namespace inquest::sim {

class HealthWatcher final : public Watcher {
 public:
    HealthWatcher();
    ~HealthWatcher() override;

    /// The newest list, at most two seconds old. Pre: the host's daemon has run for that long.
    const api::Health& health(std::size_t host) const;

    void sampled(const World& world) override;
    void heard(const World& world, std::size_t host, const BeatHeard& event,
               Moment arrived) override;
    void told(const World& world, std::size_t host, const Transition& transition) override;

 private:
    struct Observer;

    Observer& observer(const World& world, std::size_t host);
    void assess(const World& world, std::size_t host);

    std::map<std::size_t, std::unique_ptr<Observer>> observers_;
    Duration elapsed_{};
};

}  // namespace inquest::sim
