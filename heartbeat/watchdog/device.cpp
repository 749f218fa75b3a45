#include "heartbeat/watchdog/device.hpp"

#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/core/settings/watchdog_timing.hpp"
#include "heartbeat/watchdog/drivers.hpp"
#include "heartbeat/watchdog/listing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <linux/watchdog.h>
#include <string_view>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::watchdog {
namespace {

using namespace std::chrono_literals;

tl::unexpected<std::string> device_failure(const std::string& path, const char* what,
                                           std::string_view remedy) {
    return tl::unexpected(fmt::format("{}: {}: {}: {}", path, what, std::strerror(errno), remedy));
}

wire::WatchdogIsOpen news(const wire::OpenWatchdog& order, WatchdogKind kind, Duration timeout,
                          const std::string& identity) {
    return {.kind = kind,
            .timeout = timeout,
            .identity = identity,
            .reset_time = order.reset_time,
            .behind = order.behind,
            .trusted_because = order.trusted_because};
}

void disarm(int fd) { static_cast<void>(!::write(fd, "V", 1)); }

/// Empty where the module is not loaded.
std::string ipmi_action() {
    std::string action;
    std::ifstream("/sys/module/ipmi_watchdog/parameters/action") >> action;
    return action;
}

/// The unit's capabilities do not let inquestd see which process has the device.
constexpr const char* busy_remedy =
    "another program has it: if that is systemd, set RuntimeWatchdogSec=0; otherwise stop it, or "
    "use watchdog-mux";

/// What cannot be set as it is wanted is switched off again: it would reset too late.
tl::expected<WatchdogDevice, std::string> open_device(const wire::OpenWatchdog& order) {
    struct stat file {};
    if (::stat(order.path.c_str(), &file) == 0 && !S_ISCHR(file.st_mode))
        return tl::unexpected(fmt::format(
            "{}: is not a device: name a watchdog in [watchdog] of node.toml", order.path));
    Descriptor fd(::open(order.path.c_str(), O_WRONLY | O_CLOEXEC));
    if (!fd.is_open()) {
        return device_failure(order.path, "cannot be opened",
                              errno == EBUSY
                                  ? busy_remedy
                                  : "load the driver of this machine's watchdog, or name "
                                    "another device in [watchdog] of node.toml");
    }
    watchdog_info info{};
    if (::ioctl(fd.get(), WDIOC_GETSUPPORT, &info) != 0)
        return device_failure(order.path, "does not identify itself",
                              "name a watchdog in [watchdog] of node.toml");
    const auto* name = reinterpret_cast<const char*>(info.identity);
    const std::string identity(name, ::strnlen(name, sizeof info.identity));
    if (const std::string unfit = why_unfit(identity, info.options, ipmi_action());
        !unfit.empty()) {
        disarm(fd.get());
        return tl::unexpected(fmt::format("{}: {}", order.path, unfit));
    }
    const auto wanted = std::chrono::floor<std::chrono::seconds>(
        std::min(order.timeout, timeout_max(identity, order.reset_time)));
    int seconds = static_cast<int>(wanted.count());
    // Some devices have one timeout only; what counts is what is read back.
    static_cast<void>(::ioctl(fd.get(), WDIOC_SETTIMEOUT, &seconds));
    int read_back = 0;
    if (::ioctl(fd.get(), WDIOC_GETTIMEOUT, &read_back) != 0 || read_back <= 0) {
        auto failure = device_failure(order.path, "does not report its timeout",
                                      "name another device in [watchdog] of node.toml");
        disarm(fd.get());
        return failure;
    }
    const std::chrono::seconds timeout(read_back);
    if (timeout > wanted) {
        disarm(fd.get());
        return tl::unexpected(fmt::format(
            "{}: its timeout is {} s and cannot be {} s: set `watchdog` in cluster.toml to {} s or "
            "more, or name another device",
            order.path, timeout.count(), wanted.count(),
            reset_within(timeout, order.reset_time) / 1s));
    }
    if (identity == ipmi_identity && !feed_watchdog(fd.get())) {
        auto failure =
            device_failure(order.path, "the BMC does not start its timer", "check the BMC");
        disarm(fd.get());
        return failure;
    }
    const WatchdogKind kind =
        identity == softdog_identity ? WatchdogKind::software : WatchdogKind::hardware;
    return WatchdogDevice{std::move(fd), news(order, kind, timeout, identity)};
}

tl::expected<WatchdogDevice, std::string> open_mux(const wire::OpenWatchdog& order) {
    // It must not block: a mux with a full backlog would hold up the supervisor.
    Descriptor fd = service::connected_socket(order.path, {.type = SOCK_STREAM});
    if (!fd.is_open() && errno == ENAMETOOLONG)
        return tl::unexpected(fmt::format("{}: the name is too long for a socket", order.path));
    if (!fd.is_open())
        return device_failure(order.path, "watchdog-mux does not answer",
                              "start watchdog-mux.service");
    if (!feed_watchdog(fd.get()))
        return device_failure(order.path, "watchdog-mux accepts no data",
                              "restart watchdog-mux.service");
    return WatchdogDevice{std::move(fd),
                          news(order, WatchdogKind::shared, order.timeout, "watchdog-mux")};
}

}  // namespace

wire::OpenWatchdog order_for(const config::WatchdogConfig& wanted, const Timing& timing) {
    return {.door = wanted.door,
            .path = wanted.path,
            .timeout = wanted.door == WatchdogDoor::mux
                           ? wanted.device_timeout
                           : device_timeout(timing.watchdog, wanted.reset_time),
            .reset_time = wanted.reset_time,
            .behind = wanted.client_timeout,
            .trusted_because = wanted.trusted_because};
}

tl::expected<WatchdogDevice, std::string> open_watchdog(const wire::OpenWatchdog& order) {
    if (order.door == WatchdogDoor::mux) return open_mux(order);
    if (!order.path.starts_with(config::identity_prefix)) return open_device(order);
    for (const Listed& one : listed()) {
        if (one.identity != order.path.substr(config::identity_prefix.size())) continue;
        wire::OpenWatchdog numbered = order;
        numbered.path = one.device;
        return open_device(numbered);
    }
    return tl::unexpected(
        fmt::format("{}: no such watchdog: load its driver, or see /sys/class/watchdog/*/identity",
                    order.path));
}

/// Any byte feeds but 'V'.
bool feed_watchdog(int fd) {
    const char byte = '\0';
    // The peer of a socket may have gone; SIGPIPE is ignored in both processes.
    return ::write(fd, &byte, 1) == 1;
}

void close_watchdog(Descriptor& fd) {
    disarm(fd.get());
    fd.close();
}

}  // namespace inquest::watchdog
