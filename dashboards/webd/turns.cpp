#include "dashboards/webd/turns.hpp"

#include <algorithm>
#include <utility>

namespace inquest::web {

bool Turns::add(const std::string& visitor, std::function<void()> job) {
    auto queue = std::ranges::find(queues_, visitor, &Queue::visitor);
    if (queue == queues_.end()) {
        if (queues_.size() >= visitors_max) return false;
        queue = queues_.insert(queue, Queue{visitor, {}});
    }
    if (queue->jobs.size() >= waiting_max) return false;
    queue->jobs.push_back(std::move(job));
    start_next();
    return true;
}

void Turns::finish() {
    ++free_;
    start_next();
}

void Turns::start_next() {
    if (free_ == 0 || queues_.empty()) return;
    --free_;
    queues_.splice(queues_.end(), queues_, queues_.begin());
    auto& jobs = queues_.back().jobs;
    const std::function<void()> job = std::move(jobs.front());
    jobs.pop_front();
    if (jobs.empty()) queues_.pop_back();
    job();
}

}  // namespace inquest::web
