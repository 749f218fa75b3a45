// Keeps local files in step with the committed state:
//   - cluster.toml and cluster.keys, so that a start can reach its peers and people can read them;
//   - the list of guarded VMs, which libvirt's hook needs before any daemon runs
//     (vmguard/rules/hook_question.hpp).
//
// A thread of its own writes them, so that no disk delays a heartbeat. A failed write is reported,
// and the caller repeats it. A file that was edited or damaged is kept and reported when it is
// replaced.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/base/files/whole_file.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/wire/bytes/seal.hpp"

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
    /// `complain` gets a one-line error message, on the writer's thread.
    FollowedFiles(const std::filesystem::path& etc, std::filesystem::path state,
                  std::filesystem::path run, std::function<void(std::string)> complain);
    /// Finishes the queued writes.
    ~FollowedFiles();
    FollowedFiles(const FollowedFiles&) = delete;
    FollowedFiles& operator=(const FollowedFiles&) = delete;

    /// Call once, first. Any text but that of `state` counts as an edit. With nullptr, the files
    /// are known to be of another state, and only later changes count.
    void expect(const ClusterState* state, const std::vector<AgreedKey>& keys);
    /// Restores files that are valid but damaged: other keys, or a cluster.toml
    /// without its end. Pre: the node has caught up, so the files cannot be ahead of `state`.
    void verify(const ClusterState& state, const std::vector<AgreedKey>& keys);
    /// `keys` are those in use, which may be more than the state holds.
    void write(const ClusterState& state, const std::vector<AgreedKey>& keys);
    /// On the domains that may have been guarded while this node was down (hook/boot_hold.hpp).
    enum class Hold : bool { stays, ends };
    /// Writes the list if it has changed. `state` must not be older than any earlier state of this
    /// node: a VM that is missing from the list could be started by hand after a boot.
    void list_guarded(const ClusterState& state, MemberId self, Hold hold);
    /// Writes the oldest release that reads this state. The packages refuse a downgrade below it.
    void note_level(const ClusterState& state);
    /// The next list_guarded() and note_level() write, whether anything has changed or not.
    void forget_written() {
        guarded_.reset();
        level_.reset();
    }
    /// Deletes STATE/begin with the invitation's secret.
    void end_bootstrap();
    /// Deletes STATE/recover, after the new generation's files are written.
    void end_recovery();
    /// True if the last write failed, so the files are older than the committed state.
    bool behind() const { return behind_; }
    /// True if a write has failed since the last call.
    bool take_failure() { return has_failed_.exchange(false); }
    /// Ends the health item of a failed write.
    void end_failure();

 private:
    struct File {
        std::filesystem::path path;
        files::Readers readers;
        wire::Seal expected{};  ///< of its text, unless somebody else has changed it
    };

    void fail(const Error& problem);
    void end_boot_hold();
    void put(const std::string& cluster_toml, std::string keys);
    std::optional<Error> replace(File& file, const std::string& text);

    File cluster_;  ///< after expect(), only the writer's thread uses these two
    File keys_;
    std::filesystem::path state_;
    std::filesystem::path run_;
    std::function<void(std::string)> complain_;
    files::FailedStep writing_;
    std::optional<std::uint64_t> guarded_;  ///< digest of the list that was queued last
    std::optional<inquest::Level> level_;
    std::atomic<std::uint64_t> lists_asked_{0};
    std::atomic<bool> behind_{false};
    std::atomic<bool> has_failed_{false};
    boost::asio::thread_pool thread_{1};
};

}  // namespace inquest::daemon
