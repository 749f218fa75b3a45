#include "heartbeat/netconsole/sender.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/netconsole/configfs.hpp"
#include "heartbeat/netconsole/message.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <map>
#include <memory>
#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>

namespace inquest::netconsole {
namespace {

/// Each attempt writes several lines into the kernel's log.
constexpr Duration retry_delay = std::chrono::minutes(10);

using SocketAddress = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

SocketAddress socket_address(const char* host, std::uint16_t port) {
    const addrinfo hints{.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_DGRAM};
    addrinfo* found = nullptr;
    ::getaddrinfo(host, std::to_string(port).c_str(), &hints, &found);
    return {found, &::freeaddrinfo};
}

/// Errors are ignored: the peers' `doctor` names a node whose message does not arrive.
void send_ready_message(const Target& target) {
    const SocketAddress from = socket_address(target.source.text.c_str(), 0);
    const SocketAddress to = socket_address(target.destination(), target.port);
    if (!from || !to) return;
    const Descriptor socket(::socket(from->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const int on = 1;
    const auto index = static_cast<int>(::if_nametoindex(target.interface.c_str()));
    if (::setsockopt(socket.get(), SOL_SOCKET, SO_BROADCAST, &on, sizeof on) == 0 &&
        ::setsockopt(socket.get(), SOL_SOCKET, SO_BINDTOIFINDEX, &index, sizeof index) == 0 &&
        ::bind(socket.get(), from->ai_addr, from->ai_addrlen) == 0)
        ::sendto(socket.get(), ready_message.data(), ready_message.size(), MSG_DONTWAIT,
                 to->ai_addr, to->ai_addrlen);
}

/// Loading the module with oops_only would also filter a target that its options define.
bool has_configured_target() {
    // The list has the options from the kernel's command line too, and megabytes of aliases.
    return service::succeeds(
        {"sh", "-c", "modprobe --showconfig | grep -q '^options netconsole .*netconsole='"});
}

class Sender {
 public:
    Sender() = default;
    Sender(const Sender&) = delete;
    Sender& operator=(const Sender&) = delete;
    ~Sender() {
        remove_stale_targets(sys_, {});
        // rmmod fails while an administrator's target exists.
        if (has_loaded_module_)
            service::output_of({"rmmod", "netconsole"}, std::chrono::seconds(5));
    }

    void update(const config::HostConfig& config, std::uint16_t port) {
        TargetPlan plan = plan_targets(config, port, this_host());
        if (const auto error = plan.targets.empty() ? std::nullopt : prepare_module())
            plan = {.targets = {}, .obstacles = {error->message}};
        remove_stale_targets(sys_, plan.targets);
        std::vector<std::string> state;
        for (const Target& target : plan.targets) {
            if (const auto error = enable(target)) {
                plan.obstacles.push_back(error->message);
                continue;
            }
            send_ready_message(target);
            state.push_back(
                fmt::format("a panic is announced on {} ({})", target.path, target.interface));
        }
        for (const std::string& obstacle : plan.obstacles)
            state.push_back("no target: " + obstacle);
        log_changes(std::move(state));
    }

 private:
    struct Failure {
        Error error;
        Instant retry_at;
    };

    /// Runs `attempt`, unless the one of this name has failed within retry_delay.
    template <typename Attempt>
    std::optional<Error> try_seldom(const std::string& name, Attempt attempt) {
        const auto last = failures_.find(name);
        if (last != failures_.end() && boot_now() < last->second.retry_at)
            return last->second.error;
        const std::optional<Error> error = attempt();
        if (error) failures_[name] = {*error, after(boot_now(), retry_delay)};
        return error;
    }

    std::optional<Error> load_module() {
        if (has_configured_target())
            return Error{"the options of the module netconsole define another target"};
        has_loaded_module_ = service::succeeds({"modprobe", "netconsole", "oops_only=1"});
        if (!has_loaded_module_) return Error{"the module netconsole cannot be loaded"};
        return std::nullopt;
    }

    std::optional<Error> prepare_module() {
        if (module_state(sys_) == Module::absent) {
            if (auto error = try_seldom("", [&] { return load_module(); })) return error;
        }
        if (module_state(sys_) == Module::sends_oopses) return std::nullopt;
        return Error{"netconsole is in use without oops_only, and would broadcast every message"};
    }

    std::optional<Error> enable(const Target& target) {
        if (is_enabled(sys_, target)) return std::nullopt;
        return try_seldom(target.path, [&] { return create_target(sys_, target); });
    }

    void log_changes(std::vector<std::string> state) {
        for (const std::string& line : state) {
            if (std::ranges::find(logged_, line) == logged_.end()) fmt::print(stderr, "{}\n", line);
        }
        logged_ = std::move(state);
    }

    const std::filesystem::path sys_ = Host{}.sys;
    bool has_loaded_module_ = false;
    std::map<std::string, Failure> failures_;  ///< by path; "" is the module
    std::vector<std::string> logged_;
};

}  // namespace

int run_sender(const std::filesystem::path& etc) {
    const auto port = config::netconsole_port(etc);
    if (!port) return 0;
    sigset_t signals;
    ::sigemptyset(&signals);
    ::sigaddset(&signals, SIGTERM);
    ::sigaddset(&signals, SIGINT);
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
    const timespec interval{.tv_sec = ready_interval.count(), .tv_nsec = 0};
    Sender sender;
    do {
        // inquestd rewrites cluster.toml when paths change, and reports the errors of both files.
        const auto config = config::read_folder(etc);
        if (!config) continue;
        if (config->member(config->self).role == Role::witness) break;
        sender.update(*config, *port);
    } while (::sigtimedwait(&signals, nullptr, &interval) < 0);
    return 0;
}

}  // namespace inquest::netconsole
