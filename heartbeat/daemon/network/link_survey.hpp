// Asks the kernel for all links, the ways to the peers and the ports of RDMA cards, on a thread of
// its own: the answer waits for a lock that a driver may hold for seconds while it resets its card,
// and just then beats must go on.
#pragma once

#include "netmon/hca.hpp"
#include "netmon/port_readings.hpp"
#include "netmon/rtnetlink.hpp"
#include "netmon/ways.hpp"

#include <boost/asio/io_context.hpp>

#include <atomic>
#include <functional>
#include <semaphore>
#include <thread>
#include <vector>

namespace inquest::daemon {

struct Surroundings {
    netmon::Table links;
    std::vector<netmon::Way> ways;  ///< empty too where the kernel does not say
    std::vector<netmon::HcaPort> hca_ports;
    std::vector<netmon::PortReading> ethernet_ports;
};

class LinkSurvey {
 public:
    /// `done` is called on the thread that runs `io`, once for each survey.
    LinkSurvey(boost::asio::io_context& io, std::function<void(Result<Surroundings>)> done);
    ~LinkSurvey();
    LinkSurvey(const LinkSurvey&) = delete;
    LinkSurvey& operator=(const LinkSurvey&) = delete;

    /// Pre: what was asked before is done.
    void ask(std::vector<netmon::Destination> destinations);

 private:
    void run();

    boost::asio::io_context& io_;
    std::function<void(Result<Surroundings>)> done_;
    std::vector<netmon::Destination> destinations_;  ///< handed over by `wake_`
    std::atomic<bool> ending_{false};
    std::counting_semaphore<> wake_{0};
    std::thread thread_;  ///< last, so that it finds all others
};

}  // namespace inquest::daemon
