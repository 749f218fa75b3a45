// Runs the guard's calls to storage off its main thread. The jobs of one lane run in their order,
// and each busy lane has a thread of its own, so a storage that hangs holds up no other.
#pragma once

#include <boost/asio/io_context.hpp>

#include <functional>
#include <memory>
#include <string>

namespace inquest::vmguard {

class StorageLanes {
 public:
    /// Returns what is to be done with its result on the thread of `io`.
    using Job = std::function<std::function<void()>()>;

    explicit StorageLanes(boost::asio::io_context& io);
    /// Waits for no job, and drops their results.
    ~StorageLanes();
    StorageLanes(const StorageLanes&) = delete;
    StorageLanes& operator=(const StorageLanes&) = delete;

    void take(const std::string& lane, Job job);

 private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace inquest::vmguard
