#include "vmguard/health_probe.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/program_output.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <memory>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

namespace inquest::vmguard {
namespace health_probe {
namespace {

using Outcome = HealthResult::Outcome;

std::string error_text(int error) { return std::generic_category().message(error); }

// ---- TCP ----------------------------------------------------------------------------------------

/// The source address of the route to the guest, or the errno. Connecting UDP sends nothing.
tl::expected<std::string, int> source_towards(const addrinfo& guest) {
    const Descriptor socket(::socket(guest.ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_storage own{};
    socklen_t length = sizeof own;
    auto* const address = reinterpret_cast<sockaddr*>(&own);
    if (!socket.is_open() || ::connect(socket.get(), guest.ai_addr, guest.ai_addrlen) != 0 ||
        ::getsockname(socket.get(), address, &length) != 0)
        return tl::unexpected(errno);
    std::array<char, NI_MAXHOST> text{};
    ::getnameinfo(address, length, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
    return text.data();
}

/// Returns 0, or the errno.
int connect_to(const addrinfo& guest, Duration timeout) {
    const Descriptor socket(
        ::socket(guest.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!socket.is_open()) return errno;
    if (::connect(socket.get(), guest.ai_addr, guest.ai_addrlen) == 0) return 0;
    if (errno != EINPROGRESS) return errno;
    pollfd ready{socket.get(), POLLOUT, 0};
    const int count = ::poll(&ready, 1, static_cast<int>(timeout / std::chrono::milliseconds(1)));
    if (count <= 0) return count == 0 ? ETIMEDOUT : errno;
    int error = 0;
    socklen_t length = sizeof error;
    return ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &length) == 0 ? error : errno;
}

/// A guest that hangs answers no ARP either, which gives EHOSTUNREACH although there is a route.
/// But silence may also be that of a router, or of this host's own port.
HealthResult check_address(const addrinfo& guest, const std::string& name, Duration timeout) {
    const auto source = source_towards(guest);
    if (!source)
        return {Outcome::unusable,
                fmt::format("this host cannot reach {} ({})", name, error_text(source.error()))};
    const int error = connect_to(guest, timeout);
    if (error == 0) return {Outcome::passed, "", *source};
    if (error == ECONNREFUSED || error == ECONNRESET)
        return {Outcome::failed, name + " refuses connections", *source};
    if (error == ETIMEDOUT || error == EHOSTUNREACH)
        return {Outcome::silent, name + " does not answer", *source};
    return {Outcome::unusable,
            fmt::format("this host cannot connect to {} ({})", name, error_text(error))};
}

/// A name passes if one of its addresses does. Otherwise the first one gives the result.
HealthResult check_tcp(const std::string& host, const std::string& port, Duration timeout) {
    if (host.empty()) return {Outcome::unusable, "the VM has no --probe address"};
    addrinfo hints{}, *found = nullptr;
    hints.ai_socktype = SOCK_STREAM;
    if (const int error = ::getaddrinfo(host.c_str(), port.c_str(), &hints, &found); error != 0)
        return {Outcome::unusable,
                fmt::format("this host cannot resolve {} ({})", host, ::gai_strerror(error))};
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, ::freeaddrinfo);
    const std::string name = fmt::format("port {} of {}", port, host);
    const Instant deadline = boot_now() + timeout;
    const HealthResult first = check_address(*found, name, timeout);
    for (const addrinfo* next = found->ai_next;
         first.outcome != Outcome::passed && next != nullptr && boot_now() < deadline;
         next = next->ai_next) {
        const Duration left = std::max(deadline - boot_now(), Duration::zero());
        if (check_address(*next, name, left).outcome == Outcome::passed)
            return {Outcome::passed, "", first.source};
    }
    return first;
}

// ---- Programs -----------------------------------------------------------------------------------

/// In a process group of its own, and with only `environment`. `output`: -1 drops it.
Result<pid_t> spawn(const std::vector<std::string>& words, std::vector<std::string> environment,
                    int output) {
    const Descriptor null(::open("/dev/null", O_RDWR | O_CLOEXEC));
    if (!null.is_open()) return failed(errno);
    environment.emplace_back("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    return service::start_program(service::c_strings(words),
                                  {null.get(), output < 0 ? null.get() : output, null.get()},
                                  service::Session::own, service::c_strings(environment));
}

/// Returns its wait status; nothing: it was late. Its process group is killed either way, before
/// the child is reaped and its ID can be used again.
std::optional<int> finish(pid_t child, Duration timeout) {
    const bool has_ended = service::ends_within(child, timeout);
    ::kill(-child, SIGKILL);
    const int status = service::reap(child);
    return has_ended ? std::optional(status) : std::nullopt;
}

HealthResult check_program(const Tasks::HealthProbe& probe, Duration timeout) {
    const std::string& path = probe.check.target;
    struct stat file {};
    if (::stat(path.c_str(), &file) == 0 && ((file.st_uid != 0 && file.st_uid != ::geteuid()) ||
                                             (file.st_mode & (S_IWGRP | S_IWOTH)) != 0))
        return {Outcome::unusable, "users other than root can change " + path};
    const auto child =
        spawn({path}, {"INQUEST_VM=" + probe.name, "INQUEST_VM_UUID=" + uuid_text(probe.uuid)}, -1);
    if (!child)
        return {Outcome::unusable,
                fmt::format("{} does not start ({})", path, child.error().message())};
    const std::optional<int> status = finish(*child, timeout);
    if (!status) return {Outcome::failed, path + " timed out"};
    if (!WIFEXITED(*status))
        return {Outcome::unusable, fmt::format("signal {} ended {}", WTERMSIG(*status), path)};
    const int code = WEXITSTATUS(*status);
    if (code == 0) return {Outcome::passed};
    // 3 is UNKNOWN to monitoring plugins. With 126 and 127 a shell says that a command is missing.
    const bool is_unknown = code == 3 || code == 126 || code == 127;
    return {is_unknown ? Outcome::unusable : Outcome::failed,
            fmt::format("{} exited with {}", path, code)};
}

// ---- HTTP ---------------------------------------------------------------------------------------

std::pair<std::string, std::string> host_and_port(const std::string& url) {
    const std::string rest = url.substr(url.find("//") + 2);
    std::string host = rest.substr(0, rest.find_first_of("/?#"));
    std::string port = url.starts_with("https:") ? "443" : "80";
    if (const auto colon = host.rfind(':'); colon != host.npos && !host.ends_with(']')) {
        port = host.substr(colon + 1);
        host.resize(colon);
    }
    return {host.starts_with('[') ? host.substr(1, host.size() - 2) : host, port};
}

/// The TCP check comes first, since it tells the host's faults from the guest's. The request has no
/// secret, so any certificate will do.
HealthResult check_http(const std::string& url, Duration timeout) {
    const auto [host, port] = host_and_port(url);
    const HealthResult connected = check_tcp(host, port, timeout);
    if (connected.outcome != Outcome::passed) return connected;
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0)
        return {Outcome::unusable, error_text(errno)};
    const Descriptor reads(ends[0]), writes(ends[1]);
    const auto curl = spawn({"curl", "-q", "--silent", "--globoff", "--insecure", "--noproxy", "*",
                             "--output", "/dev/null", "--write-out", "%{http_code}", "--url", url},
                            {}, writes.get());
    if (!curl) return {Outcome::unusable, "curl does not start (" + curl.error().message() + ")"};
    const std::optional<int> status = finish(*curl, timeout);
    const auto failed = [&](const std::string& why) {
        return HealthResult{Outcome::failed, "its web server " + why, connected.source};
    };
    if (!status) return failed("does not answer in time");
    std::array<char, 8> text{};
    const bool has_text = ::read(reads.get(), text.data(), text.size() - 1) > 0;
    const int code = has_text ? leading_number<int>(text.data()).value_or(0) : 0;
    if (code >= 400) return failed(fmt::format("answers with status {}", code));
    if (*status == 0 && code >= 200) return connected;
    // curl's codes for a connection that is refused, breaks, or carries no HTTP.
    constexpr std::array server_faults{0, 1, 7, 8, 16, 18, 35, 52, 55, 56, 92};
    if (WIFEXITED(*status) && std::ranges::count(server_faults, WEXITSTATUS(*status)) > 0)
        return failed("gives no valid answer");
    return {Outcome::unusable, "curl fails on this host"};
}

}  // namespace
}  // namespace health_probe

HealthResult probe_health(const Tasks::HealthProbe& probe, Duration timeout) {
    const HealthCheck& check = probe.check;
    switch (check.kind) {
        case HealthCheck::Kind::agent: break;
        case HealthCheck::Kind::tcp:
            return health_probe::check_tcp(check.target, std::to_string(check.port), timeout);
        case HealthCheck::Kind::http: return health_probe::check_http(check.target, timeout);
        case HealthCheck::Kind::program: return health_probe::check_program(probe, 2 * timeout);
    }
    return {HealthResult::Outcome::silent, "its guest agent does not answer"};
}

}  // namespace inquest::vmguard
