#include "heartbeat/notify/daemon/host_checker.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/program_output.hpp"

#include <chrono>
#include <csignal>
#include <fcntl.h>
#include <sys/wait.h>

namespace inquest::notify {

using namespace std::chrono_literals;

HostChecker::~HostChecker() {
    if (child_ != 0) ::kill(-child_, SIGKILL);
}

void HostChecker::start(Duration now) {
    const Descriptor null(::open("/dev/null", O_RDWR | O_CLOEXEC));
    const auto child = service::start_program(
        {"/usr/bin/env", "--default-signal", "--unset=NOTIFY_SOCKET", "INQUEST_UNATTENDED=1",
         "nice", "inquest", "--etc", folders_.etc.c_str(), "--state", folders_.state.c_str(),
         "--run", folders_.run.c_str(), "doctor"},
        {.input = null.get(), .output = null.get()}, service::Session::own);
    if (!child)
        service::log_error(program_name, "cannot run `inquest doctor`: " + child.error().message());
    child_ = child.value_or(0);
    deadline_ = now + 4min;
}

/// A check that hangs in the kernel stays the only one.
void HostChecker::watch(Duration now) {
    if (::waitpid(child_, nullptr, WNOHANG) != 0) {
        child_ = 0;
    } else if (now >= deadline_) {
        service::log_error(program_name, "`inquest doctor` has not ended in time, and is killed");
        ::kill(-child_, SIGKILL);
        deadline_ = Duration::max();
    }
}

void HostChecker::tick() {
    const auto now =
        std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
    if (child_ != 0) {
        watch(now);
    } else if (!asking_ && now >= next_request_) {
        next_request_ = now + 10s;
        if (auto client = api::send_request(folders_.run, {.verb = wire::Verb::findings}))
            asking_.emplace(std::move(*client));
        else
            schedule_ = {};
    } else if (asking_ && asking_->is_readable(Duration::zero())) {
        const auto known =
            api::parse<api::Findings>(asking_->receive(api::Client::Wait::bounded).value_or(""));
        asking_.reset();
        if (known && schedule_.is_due(*known, now)) start(now);
    }
}

}  // namespace inquest::notify
