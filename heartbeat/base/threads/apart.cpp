#include "heartbeat/base/threads/apart.hpp"

#include <csignal>
#include <cstddef>
#include <ctime>
#include <memory>
#include <pthread.h>
#include <sched.h>
#include <utility>

namespace inquest::threads {
namespace {

constexpr std::size_t stack_bytes = 256 * 1024;

struct Work {
    const char* name;
    std::function<void()> what;
};

void* begin(void* argument) {
    const std::unique_ptr<Work> work(static_cast<Work*>(argument));
    const sched_param priority{1};
    static_cast<void>(::pthread_setschedparam(::pthread_self(), SCHED_RR, &priority));
    ::pthread_setname_np(::pthread_self(), work->name);
    work->what();
    return nullptr;
}

}  // namespace

Result<void> start_apart(const char* name, std::function<void()> work) {
    pthread_attr_t attributes;
    ::pthread_attr_init(&attributes);
    ::pthread_attr_setstacksize(&attributes, stack_bytes);
    ::pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    // Signals are the deciding thread's: a thread takes over the mask of its maker.
    sigset_t all, before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    auto argument = std::make_unique<Work>(Work{name, std::move(work)});
    pthread_t thread{};
    const int error = ::pthread_create(&thread, &attributes, begin, argument.get());
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    ::pthread_attr_destroy(&attributes);
    if (error != 0) return failed(error);
    static_cast<void>(argument.release());  // it is the thread's now
    return {};
}

}  // namespace inquest::threads
