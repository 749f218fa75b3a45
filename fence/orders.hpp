// Runs the fence requests (orders) of inquestd. It starts each when the schedule allows, runs the
// agent calls of its plan, enforces its timeout, and sends exactly one final result.
//
// It makes no decision about nodes. It guarantees that a result of `off` is verified, that no order
// outlasts its timeout, and that no process of an order survives its result.
#pragma once

#include "fence/ipmi_call.hpp"
#include "fence/plans.hpp"
#include "fence/processes.hpp"
#include "fence/rehearsal.hpp"
#include "fence/schedule.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <boost/asio/io_context.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace inquest::fence {

class Orders {
 public:
    using Owner = std::uint64_t;  ///< who is answered

    struct Surroundings {
        std::filesystem::path agents;  ///< the folder of the agents
        std::filesystem::path etc;     ///< the folder above `fence`, which has the secrets
        std::function<void(Owner, const wire::AgentReport&)> answer;
        std::function<void(const std::string&)> log;  ///< one line an order, when it has ended
    };

    Orders(boost::asio::io_context& io, Surroundings surroundings);

    /// False: it has the number of one that runs; nothing was done.
    [[nodiscard]] bool take(Owner owner, const wire::AgentJob& order);

    /// What only asks is given up with its owner, and so is `on`: nobody would end it any more if
    /// the node were condemned. A power-off goes on, since half of one would be worse than either;
    /// so does a notice. Their answers are lost.
    void owner_left(Owner owner);

 private:
    struct Order;
    using Handle = std::shared_ptr<Order>;

    void give_up(Owner owner, wire::AgentJobId id);
    void next_turn();
    void begin(const Handle& order);
    void begin_asking(const Handle& order, const wire::AgentCall& call);
    void begin_notice(const Handle& order, const wire::FenceNotify& notice);
    void begin_identifying(const Handle& order);
    bool begin_identified_off(const Handle& order, const wire::AgentCall& call);
    void on_identified_off(const Handle& order, const ProcessEnd& end);
    void run_ipmitool(const Handle& order, IpmiCall call, Duration limit);
    bool prepare(const Handle& order, const wire::AgentCall& call);
    void watch(const Handle& order);
    void follow(const Handle& order, const Step& step);
    void run_agent(const Handle& order, const RunAgent& run);
    void on_agent_exit(const Handle& order, const ProcessEnd& end);
    void stop(const Handle& order, const std::string& why, ProcessEnd::How how);
    void conclude(const Handle& order, wire::AgentOutcome answer, const std::string& why,
                  wire::PowerReply power = wire::PowerReply::none);
    void answer(const Handle& order, wire::AgentOutcome answer, const std::string& why,
                wire::PowerReply power = wire::PowerReply::none);
    void log(const Order& order, const wire::AgentReport& answer) const;

    boost::asio::io_context& io_;
    Surroundings surroundings_;
    Processes processes_;
    Schedule schedule_;
    std::map<Schedule::Ticket, Handle> orders_;
    Schedule::Ticket last_ = 0;
};

}  // namespace inquest::fence
