// Limits the requests that need a connection of their own to inquestd. Visitors take turns.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <string>

namespace inquest::web {

class Turns {
 public:
    static constexpr std::size_t waiting_max = 32;  ///< of one visitor
    static constexpr std::size_t visitors_max = 64;

    explicit Turns(std::size_t at_once) : free_(at_once) {}

    /// Runs `job` now or later; each job must lead to one finish(). False: too many wait.
    bool add(const std::string& visitor, std::function<void()> job);
    void finish();

 private:
    struct Queue {
        std::string visitor;
        std::deque<std::function<void()>> jobs;
    };

    void start_next();

    std::size_t free_;
    std::list<Queue> queues_;
};

}  // namespace inquest::web
