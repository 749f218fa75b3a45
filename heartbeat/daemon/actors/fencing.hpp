// This node's line to inquest-fenced: what the cluster has chosen it to ask of fence devices goes
// there, and what becomes of it comes back.
//
// It decides nothing, and never waits: whatever happens to the line, an order has an answer, and an
// order without a good one has failed.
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
    /// Whether a device could do it, or has let this node in; and what was seen.
    using Probed = std::function<void(bool, const std::string&)>;

    Fencing(boost::asio::io_context& io, std::filesystem::path socket, Journal& journal,
            const ClusterState& state, Answered answered);

    void ask(const agreement::FenceRequest& order);
    void drop(const agreement::FenceRequestId& id);
    /// Could this device switch that member off? Changes nothing. `probed` is called once, later.
    std::uint64_t probe(const FenceDevice& device, MemberId target, const std::string& node,
                        Probed probed);
    /// This device is to let this node back to its storage. `answered` is called once, later,
    /// unless the order is given up: by the number that is returned.
    std::uint64_t let_in(const FenceDevice& device, MemberId self, const std::string& node,
                         Probed answered);
    /// This device has cut that member off from its storage, and is to do it again where that does
    /// not stand any more. `answered` is called once, later.
    /// Returns the number for `give_up`.
    std::uint64_t cut_again(const FenceDevice& device, MemberId target, const std::string& node,
                            Probed answered);
    void give_up(std::uint64_t number);
    /// Runs a program that is told of an alert, for at most ten seconds, a few at a time: what is
    /// too much is in the log alone.
    void notify(const std::string& program, std::vector<FenceOption> environment);

 private:
    struct Waiting {
        agreement::FenceRequestId id;
        wire::AgentOutcome good = wire::AgentOutcome::off;  ///< the one answer that is good
        Instant gives_up{};
        std::string device;
        std::string node;                        ///< empty: a notice
        Probed probed{};                         ///< of all but a power-off
        std::optional<std::string> objection{};  ///< the order fails with this, and is never sent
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
    std::map<std::uint64_t, Waiting> waiting_;  ///< by the number that is told to inquest-fenced
    std::uint64_t last_number_ = 0;
    std::optional<std::string> connection_error_;
};

}  // namespace inquest::daemon
