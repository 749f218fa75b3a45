#include "heartbeat/notify/daemon/run.hpp"

#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/notify/daemon/host_checker.hpp"
#include "heartbeat/notify/daemon/notifier.hpp"
#include "heartbeat/notify/daemon/requests.hpp"

#include <systemd/sd-daemon.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <curl/curl.h>
#include <sys/prctl.h>

namespace inquest::notify {
namespace {

std::atomic<bool> is_stopping = false;

}  // namespace

void run(const Folders& folders) {
    using Clock = std::chrono::steady_clock;
    // Passwords pass through this memory.
    ::prctl(PR_SET_DUMPABLE, 0);
    for (const int signal : {SIGPIPE, SIGHUP}) std::signal(signal, SIG_IGN);
    for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, [](int) { is_stopping = true; });
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        throw service::Failure("libcurl does not start");
    const service::InstanceLock lock(folders.run / "notifyd.lock", program_name);
    Notifier notifier(folders);
    Requests requests(folders.run, notifier);
    HostChecker checker(folders);
    service::log_line(program_name, "notifyd=ready");
    ::sd_notify(0, "READY=1");
    while (!is_stopping) {
        notifier.tick();
        checker.tick();
        ::sd_notify(0, "WATCHDOG=1");
        const auto next = Clock::now() + std::chrono::seconds(1);
        for (auto now = Clock::now(); now < next && !is_stopping; now = Clock::now())
            requests.serve(std::chrono::ceil<std::chrono::milliseconds>(next - now));
    }
    notifier.stop();
    while (requests.is_busy()) requests.serve(Duration::zero());
}

}  // namespace inquest::notify
