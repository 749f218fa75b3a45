// A call to the kernel on a thread that nobody joins, because a hung driver may hold it up.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/base/threads/apart.hpp"
#include "heartbeat/base/time.hpp"

#include <functional>
#include <future>
#include <memory>
#include <pthread.h>
#include <sched.h>
#include <utility>

namespace inquest::daemon {

template <typename Value>
using KernelCall = std::future<Result<Value>>;

template <typename Value>
KernelCall<Value> start_kernel_call(const char* name, std::function<Result<Value>()> call) {
    const auto promise = std::make_shared<std::promise<Result<Value>>>();
    KernelCall<Value> future = promise->get_future();
    const auto started = threads::start_apart(name, [promise, work = std::move(call)] {
        // The dump of a large table could exceed RLIMIT_RTTIME, which would end the daemon.
        const sched_param ordinary{};
        ::pthread_setschedparam(::pthread_self(), SCHED_OTHER, &ordinary);
        promise->set_value(work());
    });
    if (!started) promise->set_value(tl::unexpected(started.error()));
    return future;
}

template <typename Value>
bool has_ended(const KernelCall<Value>& call) {
    return call.valid() && call.wait_for(Duration::zero()) == std::future_status::ready;
}

}  // namespace inquest::daemon
