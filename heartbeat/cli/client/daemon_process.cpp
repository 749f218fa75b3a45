#include "heartbeat/cli/client/daemon_process.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/conversation.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <sys/file.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace inquest::cli {
namespace {

namespace fs = std::filesystem;
using Done = tl::expected<void, wire::ErrorReply>;

/// systemd's unit starts inquestd with the folders of the system, and knows no others.
bool by_systemd(const Folders& folders) {
    std::error_code error;
    return fs::is_directory("/run/systemd/system", error) && folders.etc == "/etc/inquest" &&
           folders.state == "/var/lib/inquest" && folders.run == "/run/inquest";
}

Done systemctl(const char* verb) {
    if (service::succeeds({"systemctl", "--quiet", verb, "--now", "inquestd"})) return {};
    return tl::unexpected(
        wire::ErrorReply{{std::string("systemctl ") + verb + " --now inquestd failed",
                          "its own message is above", "journalctl -u inquestd"},
                         wire::Exit::failed});
}

fs::path log_file(const Folders& folders) { return folders.state / "inquestd.log"; }

std::string last_line(const fs::path& file) {
    std::ifstream in(file);
    std::string last;
    for (std::string line; std::getline(in, line);) {
        if (!line.empty()) last = line;
    }
    return last;
}

wire::ErrorReply not_started(const std::string& why, const std::string& remedy) {
    return {{"inquestd does not start", why, remedy}, wire::Exit::failed};
}

tl::expected<pid_t, wire::ErrorReply> spawn(const Folders& folders) {
    const Descriptor null(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    const Descriptor log(
        ::open(log_file(folders).c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    const int output = log.is_open() ? log.get() : null.get();
    const auto child = service::start_program({"inquestd", "--etc", folders.etc.c_str(), "--state",
                                               folders.state.c_str(), "--run", folders.run.c_str()},
                                              {null.get(), output, output}, service::Session::own);
    if (child) return *child;
    return tl::unexpected(not_started(child.error().message(), "install inquestd into PATH"));
}

bool has_ended(pid_t child) { return child > 0 && ::waitpid(child, nullptr, WNOHANG) == child; }

}  // namespace

pid_t daemon_pid(const Folders& folders) {
    const fs::path file = folders.run / "inquestd.lock";
    const Descriptor lock(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!lock.is_open()) return errno == ENOENT || errno == ENOTDIR ? 0 : unknown_pid;
    if (::flock(lock.get(), LOCK_SH | LOCK_NB) == 0) return 0;
    std::array<char, 32> text{};
    if (::pread(lock.get(), text.data(), text.size() - 1, 0) <= 0) return unknown_pid;
    const pid_t pid = leading_number<pid_t>(text.data()).value_or(0);
    return pid > 0 ? pid : unknown_pid;
}

Done start_daemon(const Folders& folders, Waiting& waiting) {
    pid_t child = 0;
    if (by_systemd(folders)) {
        if (auto done = systemctl("enable"); !done) return done;
    } else if (daemon_pid(folders) <= 0) {
        const auto started = spawn(folders);
        if (!started) return tl::unexpected(started.error());
        child = *started;
    }
    bool is_child_gone = false;
    while (!Client::connect(folders.run)) {
        // The child may have lost the lock to the inquestd of an interrupted command.
        is_child_gone = is_child_gone || has_ended(child);
        if (is_child_gone && daemon_pid(folders) <= 0)
            return tl::unexpected(not_started(last_line(log_file(folders)),
                                              "correct that; then run the same command again"));
        if (!waiting.goes_on("inquestd to answer"))
            return tl::unexpected(waiting.ended("inquestd does not answer",
                                                "see its log, and run the same command again",
                                                wire::Exit::failed));
    }
    return {};
}

Done stop_daemon(const Folders& folders, Waiting& waiting, AtBoot at_boot) {
    if (by_systemd(folders)) {
        if (auto done = systemctl(at_boot == AtBoot::starts ? "stop" : "disable"); !done)
            return done;
    }
    pid_t pid = daemon_pid(folders);
    // The lock is empty for a moment while inquestd starts or ends.
    for (int tries = 0; pid == unknown_pid && tries < 20; ++tries) {
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
        pid = daemon_pid(folders);
    }
    if (pid == unknown_pid)
        return tl::unexpected(wire::ErrorReply{
            {"inquestd may run, and cannot be stopped",
             (folders.run / "inquestd.lock").string() + " cannot be read, or names no process",
             "run this as root, or stop inquestd yourself"},
            ::geteuid() == 0 ? wire::Exit::failed : wire::Exit::not_permitted});
    if (pid <= 1) return {};
    if (::kill(pid, SIGTERM) != 0 && errno != ESRCH)
        return tl::unexpected(wire::ErrorReply{
            {"inquestd runs and cannot be stopped", std::strerror(errno), "run this as root"},
            wire::Exit::not_permitted});
    while (daemon_pid(folders) != 0) {
        if (!waiting.goes_on("inquestd (pid " + std::to_string(pid) + ") to end"))
            return tl::unexpected(waiting.ended(
                "inquestd does not stop", "see its log; nothing was removed", wire::Exit::failed));
    }
    return {};
}

}  // namespace inquest::cli
