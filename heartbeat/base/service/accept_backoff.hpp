// The pause after a failed accept. The connection stays in the queue, so a retry at once would
// spin.
#pragma once

#include "heartbeat/base/service/log_line.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cerrno>
#include <chrono>
#include <functional>
#include <string>
#include <system_error>
#include <utility>

namespace inquest::service {

class AcceptBackoff {
 public:
    explicit AcceptBackoff(const boost::asio::any_io_executor& executor) : timer_(executor) {}

    /// Logs the errno at most once a minute.
    void retry_later(int error, std::function<void()> accept) {
        using namespace std::chrono_literals;
        if (const auto now = std::chrono::steady_clock::now(); now >= next_log_) {
            next_log_ = now + 1min;
            log_line(program_invocation_short_name, "cannot accept connections (" +
                                                        std::generic_category().message(error) +
                                                        "); retrying");
        }
        timer_.expires_after(100ms);
        timer_.async_wait([again = std::move(accept)](boost::system::error_code cancelled) {
            if (!cancelled) again();
        });
    }

 private:
    boost::asio::steady_timer timer_;
    std::chrono::steady_clock::time_point next_log_;
};

}  // namespace inquest::service
