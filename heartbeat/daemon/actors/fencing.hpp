// inquestd's connection to inquest-fenced, which runs the fence agents.
//
// It makes no decision and never blocks. Each job gets exactly one result unless the caller cancels
// it. A timeout or a lost connection counts as a failure.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace inquest::daemon {

class Fencing {
 public:
    using Answered = std::function<void(const agreement::FenceResult&)>;
    /// Whether the job succeeded, and the device's output.
    using Probed = std::function<void(bool, const std::string&)>;

    Fencing(boost::asio::io_context& io, std::filesystem::path socket, Journal& journal,
            const ClusterState& state, Answered answered);

    void ask(const agreement::FenceRequest& order);
    void drop(const agreement::FenceRequestId& id);
    /// Tests whether the device could fence the member, and changes nothing. `probed` is called
    /// once, later.
    std::uint64_t probe(const FenceDevice& device, MemberId target, const std::string& node,
                        Probed probed);
    /// Unfences this node's storage. `answered` is called once, later, unless give_up() is called
    /// with the returned number.
    std::uint64_t let_in(const FenceDevice& device, MemberId self, const std::string& node,
                         Probed answered);
    /// Repeats a storage cut that is no longer in effect. `answered` is called once, later. Returns
    /// the number for give_up().
    std::uint64_t cut_again(const FenceDevice& device, MemberId target, const std::string& node,
                            Probed answered);
    void give_up(std::uint64_t number);
    /// Runs the alert program, for at most ten seconds and only a few at a time. Alerts beyond that
    /// limit are only logged.
    void notify(const std::string& program, std::vector<FenceOption> environment);

 private:
    struct Waiting {
        agreement::FenceRequestId id;
        wire::AgentOutcome good = wire::AgentOutcome::off;  ///< the one answer that is good
        Instant gives_up{};
        std::string device;
        std::string node;                        ///< empty: a notice
        Probed probed{};                         ///< of all but a power-off
        std::optional<std::string> objection{};  ///< the job fails with this, and is never sent
    };
    using Line = std::shared_ptr<boost::asio::posix::stream_descriptor>;

    void order(Waiting waiting, const std::function<wire::AgentJob(wire::AgentJobId)>& made);
    std::optional<std::string> objection_to(const FenceDevice& device, MemberId target) const;
    bool connect();
    void wait_for_answer();
    void hear();
    void lose(const std::string& why);
    void take(const wire::AgentReport& answer);
    void settle(std::uint64_t number, bool good, const std::string& why);
    void give_up_late_ones();
    void arm();

    boost::asio::io_context& io_;
    std::filesystem::path socket_;
    Journal& journal_;
    const ClusterState& state_;
    Answered answered_;
    BootTimer timer_;
    Line line_;
    std::map<std::uint64_t, Waiting> waiting_;  ///< by job number
    std::uint64_t last_number_ = 0;
    std::optional<std::string> connection_error_;
};

}  // namespace inquest::daemon
