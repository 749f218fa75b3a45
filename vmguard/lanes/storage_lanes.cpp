#include "vmguard/lanes/storage_lanes.hpp"

#include <boost/asio/post.hpp>

#include <deque>
#include <map>
#include <mutex>
#include <thread>

namespace inquest::vmguard {

struct StorageLanes::State {
    std::mutex mutex;
    boost::asio::io_context* io = nullptr;  ///< nullptr: the guard has ended
    std::map<std::string, std::deque<Job>> lanes;

    void work(const std::string& lane) {
        std::unique_lock lock(mutex);
        for (std::deque<Job>& jobs = lanes[lane]; !jobs.empty(); jobs.pop_front()) {
            const Job job = std::move(jobs.front());
            lock.unlock();
            std::function<void()> result = job();
            lock.lock();
            if (io != nullptr) boost::asio::post(*io, std::move(result));
        }
        lanes.erase(lane);
    }
};

StorageLanes::StorageLanes(boost::asio::io_context& io) : state_(std::make_shared<State>()) {
    state_->io = &io;
}

StorageLanes::~StorageLanes() {
    const std::lock_guard lock(state_->mutex);
    state_->io = nullptr;
}

void StorageLanes::take(const std::string& lane, Job job) {
    const std::lock_guard lock(state_->mutex);
    const auto [place, is_new] = state_->lanes.try_emplace(lane);
    place->second.push_back(std::move(job));
    if (is_new) std::thread([state = state_, lane] { state->work(lane); }).detach();
}

}  // namespace inquest::vmguard
