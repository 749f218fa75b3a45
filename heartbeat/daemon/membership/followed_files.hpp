// cluster.toml and cluster.keys as what was agreed has them, so that a start finds the others
// before it hears them, and a person can read what holds; and which VMs are guarded, for libvirt's
// hook, which asks before anybody can say so (vmguard/rules/hook_question.hpp). Written on a thread
// of their own: no disk may hold up a beat. A file that cannot be written is told, and nothing else
// changes.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <boost/asio/thread_pool.hpp>

#include <atomic>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace inquest::daemon {

class FollowedFiles {
 public:
    /// `complain` gets one line for a person, on the writer's thread.
    FollowedFiles(std::filesystem::path etc, std::filesystem::path state,
                  std::function<void(std::string)> complain);
    /// Writes what it was asked for before.
    ~FollowedFiles();
    FollowedFiles(const FollowedFiles&) = delete;
    FollowedFiles& operator=(const FollowedFiles&) = delete;

    /// `keys`: those to run with, which may be more than the state knows.
    void write(const ClusterState& state, const std::vector<AgreedKey>& keys);
    /// To be called with a state that no earlier one of this node was ahead of: a VM that is
    /// missing could be started by hand after a boot. Writes where the list is another than before.
    void list_guarded(const ClusterState& state, MemberId self);
    /// Writes the oldest release that reads this state. The packages refuse a downgrade below it.
    void note_level(const ClusterState& state);
    /// The next list_guarded() and note_level() write, whether anything has changed or not.
    void forget_written() {
        guarded_.reset();
        level_.reset();
    }
    /// The beginning is over: the secret of the invitation is not needed any more.
    void end_bootstrap();
    /// The generation has begun, and the files say so: nothing is to be recovered any more.
    void end_recovery();
    /// The last writing failed: the files are older than what was agreed.
    bool behind() const { return behind_; }

 private:
    void put(const std::string& cluster_toml, std::string keys);

    std::filesystem::path etc_;
    std::filesystem::path state_;
    std::function<void(std::string)> complain_;
    std::optional<std::uint64_t> guarded_;  ///< digest of what was asked to be written last
    std::optional<inquest::Level> level_;
    std::atomic<std::uint64_t> lists_asked_{0};
    std::atomic<bool> behind_{false};
    boost::asio::thread_pool thread_{1};
};

}  // namespace inquest::daemon
