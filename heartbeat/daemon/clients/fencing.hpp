// inquestd's connection to inquest-fenced, which runs the fence agents.
//
// It makes no decision and never blocks. Each job gets exactly one result unless the caller cancels
// it. A timeout or a lost connection counts as a failure.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace inquest::daemon {

class Fencing {
 public:
    using Answered = std::function<void(const agreement::FenceResult&)>;
    /// Whether the job succeeded, the device's output, and how long the agent ran.
    using JobDone = std::function<void(bool, const wire::DeviceReply&, Duration)>;

    Fencing(boost::asio::io_context& io, std::filesystem::path socket, Journal& journal,
            const ClusterState& state, Answered answered);

    void ask(const agreement::FenceRequest& order);
    void drop(const agreement::FenceRequestId& id);
    /// Tests whether the device could fence the member, and changes nothing. `on_done` is called
    /// once, later.
    std::uint64_t probe(const FenceDevice& device, MemberId target, const std::string& node,
                        JobDone on_done);
    /// Unfences this node's storage, or powers another node on. `answered` is called once, later,
    /// unless give_up() is called with the returned number.
    std::uint64_t unfence(const FenceDevice& device, MemberId self, const std::string& node,
                          JobDone answered);
    /// Repeats a storage fence that is no longer in effect. `answered` is called once, later.
    /// Returns the number for give_up().
    std::uint64_t refence_storage(const FenceDevice& device, MemberId target,
                                  const std::string& node, JobDone answered);
    /// `answered` is called once, later. Returns the number for give_up().
    std::uint64_t run_ceph_action(wire::CephAction action, const FenceDevice& device,
                                  MemberId target, const std::string& node,
                                  std::int64_t condemned_at, JobDone answered);
    /// Read the identity of a device's BMC, and of this host's. `answered` is called once, later.
    void identify(const agreement::PowerQuery& query, JobDone answered);
    void identify_host(const std::string& node, JobDone answered);
    void give_up(std::uint64_t number);
    /// Runs the alert program, for at most ten seconds and only a few at a time. Alerts beyond that
    /// limit are dropped.
    void notify(const std::string& program, std::vector<FenceOption> environment);

 private:
    struct Job {
        agreement::FenceRequestId id;
        wire::AgentOutcome expected = wire::AgentOutcome::off;  ///< the outcome that means success
        Instant deadline{};
        std::string device;
        std::string node;                           ///< empty: an alert
        JobDone on_done{};                          ///< empty for the order of a fence attempt
        std::optional<std::string> config_error{};  ///< the job fails with this, and is never sent
        Duration queued{};                          ///< behind other jobs, in inquest-fenced
    };
    using Connection = std::shared_ptr<boost::asio::posix::stream_descriptor>;

    void submit(Job job, const std::function<wire::AgentJob(wire::AgentJobId)>& made);
    std::optional<std::string> config_error_of(const FenceDevice& device, MemberId target) const;
    void fail_alert(const std::string& why);
    bool connect();
    void wait_for_answer();
    void read_replies();
    void on_disconnect(const std::string& why);
    void take(const wire::AgentReport& answer);
    void finish(std::uint64_t number, bool succeeded, const std::string& why, Duration took = {},
                wire::PowerReply power = wire::PowerReply::none, BmcIdentity identity = {});
    void expire_jobs();
    void set_timer();

    boost::asio::io_context& io_;
    std::filesystem::path socket_;
    Journal& journal_;
    const ClusterState& state_;
    Answered answered_;
    BootTimer timer_;
    files::FailedStep alerting_{socket_.parent_path(), "inquestd", "could not deliver an alert"};
    boost::asio::steady_timer alert_failure_ends_{io_};
    Connection connection_;
    std::map<std::uint64_t, Job> jobs_;  ///< by job number
    std::uint64_t last_number_ = 0;
    /// By device and target: the last probe took half the usual limit or more.
    std::set<std::pair<std::string, MemberId>> slow_probes_;
    std::optional<std::string> connection_error_;
};

}  // namespace inquest::daemon
