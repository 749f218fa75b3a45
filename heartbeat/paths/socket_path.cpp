#include "heartbeat/paths/socket_path.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/base/send_buffer.hpp"
#include "heartbeat/wire/beats/beat_codec.hpp"
#include "heartbeat/wire/beats/size_probe.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <linux/sock_diag.h>
#include <net/if.h>
#include <netinet/in.h>
#include <optional>
#include <sys/socket.h>
#include <sys/uio.h>

namespace inquest::paths {

namespace {

static_assert(wire::beat_bytes_max + FrameHeader::size <= datagram_max_bytes);

constexpr int traffic_class = 0xc0;  // DSCP CS6 (RFC 4594: network control), shifted by two bits
constexpr int queue_priority = 6;    // the highest that needs no privilege
constexpr int errors_per_receive = 16;

using ControlBuffer = std::array<std::byte, CMSG_SPACE(sizeof(timespec))>;

bool queue_full(int error) { return error == EAGAIN || error == ENOBUFS || error == ENOMEM; }

struct Option {
    int level;
    int name;
    int value;
};

/// Path MTU discovery is "interface": a beat that does not fit the interface is an error at once
/// and is never cut into fragments here, and a forged "fragmentation needed" is not believed. The
/// priority comes after the traffic class, because IP_TOS sets the priority as well.
constexpr std::array options_v4{
    Option{IPPROTO_IP, IP_TOS, traffic_class},
    Option{IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_INTERFACE},
    Option{SOL_SOCKET, SO_PRIORITY, queue_priority},
    Option{SOL_SOCKET, SO_TIMESTAMPNS, 1},
};
constexpr std::array options_v6{
    Option{IPPROTO_IPV6, IPV6_V6ONLY, 1},
    Option{IPPROTO_IPV6, IPV6_TCLASS, traffic_class},
    Option{IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_INTERFACE},
    Option{SOL_SOCKET, SO_PRIORITY, queue_priority},
    Option{SOL_SOCKET, SO_TIMESTAMPNS, 1},
};

Result<void> done(int code) {
    if (code != 0) return failed(errno);
    return {};
}

Result<void> set(const Descriptor& socket, const Option& option) {
    constexpr socklen_t size = sizeof option.value;
    return done(::setsockopt(socket.get(), option.level, option.name, &option.value, size));
}

Result<void> set_all(const Descriptor& socket, std::span<const Option> options) {
    for (const Option& option : options) {
        if (const auto taken = set(socket, option); !taken) return taken;
    }
    return {};
}

/// The kernel cuts a name that is too long, and would bind to another interface.
Result<void> bind_to_interface(const Descriptor& socket, const std::string& interface) {
    if (interface.size() >= IFNAMSIZ) return failed(ENODEV);
    const auto size = static_cast<socklen_t>(interface.size());
    return done(::setsockopt(socket.get(), SOL_SOCKET, SO_BINDTODEVICE, interface.data(), size));
}

/// Asks for the whole buffer where that is permitted, else for what anybody may have.
/// Result: the size that the kernel counts with, which is twice what it granted.
std::size_t grow_receive_buffer(const Descriptor& socket) {
    constexpr int wanted = static_cast<int>(receive_buffer_wanted_bytes);
    if (!set(socket, {SOL_SOCKET, SO_RCVBUFFORCE, wanted})) {
        static_cast<void>(set(socket, {SOL_SOCKET, SO_RCVBUF, wanted}));
    }
    int granted = 0;
    socklen_t size = sizeof granted;
    ::getsockopt(socket.get(), SOL_SOCKET, SO_RCVBUF, &granted, &size);
    return static_cast<std::size_t>(granted);
}

/// All options before the address: from then on the socket hears, and its stamps must be right.
Result<Descriptor> make_socket(const Endpoint& local, const LocalInterface& interface) {
    Descriptor socket(::socket(local.family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!socket.is_open()) return failed(errno);
    const bool v6 = local.family() == AF_INET6;
    return (interface.is_routed ? Result<void>{} : bind_to_interface(socket, interface.name))
        .and_then([&] { return v6 ? set_all(socket, options_v6) : set_all(socket, options_v4); })
        .and_then([&] { return done(::bind(socket.get(), local.data(), local.size())); })
        .map([&] { return std::move(socket); });
}

std::optional<Duration> kernel_stamp(msghdr& header) {
    for (cmsghdr* part = CMSG_FIRSTHDR(&header); part != nullptr;
         part = CMSG_NXTHDR(&header, part)) {
        if (part->cmsg_level != SOL_SOCKET || part->cmsg_type != SCM_TIMESTAMPNS) continue;
        timespec stamp{};
        std::memcpy(&stamp, CMSG_DATA(part), sizeof stamp);
        return std::chrono::seconds(stamp.tv_sec) + std::chrono::nanoseconds(stamp.tv_nsec);
    }
    return std::nullopt;
}

}  // namespace

/// Everything that sendmmsg and recvmmsg read and write, made once.
struct SocketPath::Buffers {
    std::array<mmsghdr, members_max> outgoing{};
    std::array<iovec, 2> outgoing_bytes{};  ///< a frame's header, and the datagram

    std::array<mmsghdr, receive_batch> incoming{};
    std::array<iovec, receive_batch> incoming_bytes{};
    std::array<Endpoint, receive_batch> sources{};
    alignas(cmsghdr) std::array<ControlBuffer, receive_batch> controls{};
    std::array<std::array<std::byte, datagram_max_bytes>, receive_batch> datagrams{};

    Buffers() {
        for (std::size_t i = 0; i < receive_batch; ++i) {
            incoming_bytes[i] = {datagrams[i].data(), datagrams[i].size()};
            msghdr& header = incoming[i].msg_hdr;
            header.msg_iov = &incoming_bytes[i];
            header.msg_iovlen = 1;
            header.msg_name = sources[i].data();
            header.msg_control = controls[i].data();
        }
    }

    // The kernel takes both for reading only; its structures do not say so.
    void fill_outgoing(std::span<const std::byte> header, std::span<const std::byte> datagram,
                       std::span<const Endpoint> to) {
        outgoing_bytes = {iovec{const_cast<std::byte*>(header.data()), header.size()},
                          iovec{const_cast<std::byte*>(datagram.data()), datagram.size()}};
        for (std::size_t i = 0; i < to.size(); ++i) {
            outgoing[i].msg_hdr.msg_iov = outgoing_bytes.data() + (header.empty() ? 1 : 0);
            outgoing[i].msg_hdr.msg_iovlen = header.empty() ? 1 : 2;
            outgoing[i].msg_hdr.msg_name = const_cast<sockaddr*>(to[i].data());
            outgoing[i].msg_hdr.msg_namelen = to[i].size();
        }
    }

    // recvmmsg writes the lengths that it used over the lengths that it may use.
    void make_room(std::size_t messages) {
        for (std::size_t i = 0; i < messages; ++i) {
            incoming[i].msg_hdr.msg_namelen = Endpoint::capacity();
            incoming[i].msg_hdr.msg_controllen = sizeof(ControlBuffer);
        }
    }
};

SocketPath::SocketPath(SocketOptions options)
    : options_(std::move(options)), buffers_(std::make_unique<Buffers>()) {}
SocketPath::SocketPath(SocketPath&&) noexcept = default;
SocketPath& SocketPath::operator=(SocketPath&&) noexcept = default;
SocketPath::~SocketPath() = default;

Result<void> SocketPath::open(Instant now) {
    if (options_.address.empty()) return open_on({}, now);
    close();
    return Endpoint::parse(options_.address, options_.port)
        .and_then([&](const Endpoint& local) { return interface_of(local, options_.interface); })
        .and_then([&](const LocalInterface& found) { return open_on(found, now); });
}

Result<void> SocketPath::open_on(const LocalInterface& interface, Instant now) {
    if (options_.address.empty()) {
        close_apart(std::exchange(opening_, {}));
        opening_ =
            open_frames_apart({options_.interface, options_.vlan, {options_.path, options_.port}},
                              std::exchange(socket_, {}));
        return failed(EINPROGRESS);
    }
    close();  // first, for its address and port must be free again
    const Result<Endpoint> local = Endpoint::parse(options_.address, options_.port);
    if (!local) return tl::unexpected(local.error());
    Result<Descriptor> socket = make_socket(*local, interface);
    if (!socket) return tl::unexpected(socket.error());
    interface_ = interface;
    begin(std::move(*socket), now);
    return {};
}

Result<void> SocketPath::opened(Instant now) {
    INQUEST_ASSERT(is_opening());
    if (opening_.wait_for(Duration::zero()) != std::future_status::ready)
        return failed(EINPROGRESS);
    Result<FrameSocket> link = opening_.get();
    if (!link) return tl::unexpected(link.error());
    static_cast<void>(set(link->socket, {SOL_SOCKET, SO_PRIORITY, queue_priority}));
    frames_ = link->header;
    interface_ = {options_.interface};
    begin(std::move(link->socket), now);
    return {};
}

void SocketPath::await_opening() const {
    if (is_opening()) opening_.wait();
}

void SocketPath::begin(Descriptor socket, Instant now) {
    receive_buffer_bytes_ = grow_receive_buffer(socket);
    grow_send_buffer(socket.get());
    socket_ = std::move(socket);
    emptied_ = now;
    kernel_drops_seen_ = 0;
}

void SocketPath::close() {
    close_apart(std::exchange(opening_, {}));
    if (frames_) return close_apart(std::exchange(socket_, {}));
    socket_.close();
}

void SocketPath::move(SocketOptions options) {
    close();
    options_ = std::move(options);
    interface_ = {};
    frames_.reset();
}

void SocketPath::send(std::span<const std::byte> datagram, std::span<const Endpoint> to) {
    INQUEST_ASSERT(to.size() <= members_max);
    if (!is_open()) {
        counters_.lost_closed += to.size();
        return;
    }
    if (frames_) frames_->set_length(datagram.size());
    buffers_->fill_outgoing(frames_ ? frames_->bytes() : std::span<const std::byte>{}, datagram,
                            to);
    std::size_t next = 0;
    while (next < to.size()) {
        const std::size_t left = to.size() - next;
        const int taken = ::sendmmsg(socket_.get(), &buffers_->outgoing[next],
                                     static_cast<unsigned>(left), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (taken > 0) {
            counters_.sent += static_cast<std::uint64_t>(taken);
            next += static_cast<std::size_t>(taken);
        } else if (queue_full(errno)) {
            counters_.lost_full += left;
            return;
        } else {
            // The error belongs to the first one left; the others may be reachable.
            counters_.send_errors.count(errno);
            ++next;
        }
    }
}

/// One recvmmsg. Errors that wait at the socket are taken off and counted; they are no datagrams.
/// Fewer datagrams than asked for mean that the kernel found the queue empty.
SocketPath::Batch SocketPath::receive(std::size_t datagrams_max) {
    for (int errors = 0; errors < errors_per_receive; ++errors) {
        buffers_->make_room(datagrams_max);
        const int taken = ::recvmmsg(socket_.get(), buffers_->incoming.data(),
                                     static_cast<unsigned>(datagrams_max), MSG_DONTWAIT, nullptr);
        if (taken >= 0) {
            const auto datagrams = static_cast<std::size_t>(taken);
            counters_.received += datagrams;
            return {datagrams, datagrams < datagrams_max ? Queue::empty : Queue::perhaps_more};
        }
        if (errno == EAGAIN) return {0, Queue::empty};
        counters_.receive_errors.count(errno);
    }
    return {0, Queue::perhaps_more};
}

SocketPath::Datagram SocketPath::received(std::size_t place, const Clocks& clocks) {
    mmsghdr& message = buffers_->incoming[place];
    const bool whole = (message.msg_hdr.msg_flags & MSG_TRUNC) == 0;
    const std::optional<Duration> stamp = kernel_stamp(message.msg_hdr);
    if (!stamp) ++counters_.unstamped;
    std::span<const std::byte> bytes(buffers_->datagrams[place]);
    bytes = bytes.first(message.msg_len);
    if (!whole) {
        // A full-size probe loses only its padding.
        const auto start = bytes.subspan(frames_ ? FrameHeader::size : 0);
        if (wire::looks_like_size_probe(start))
            return {start, buffers_->sources[place], arrival(stamp, clocks, emptied_), true};
        ++counters_.oversized;
    }
    const auto framed = frames_ && whole ? frames_->open(bytes) : std::nullopt;
    return {framed.value_or(bytes), buffers_->sources[place], arrival(stamp, clocks, emptied_),
            whole && (framed || !frames_)};
}

/// The socket's own count. The one that SO_RXQ_OVFL attaches to datagrams is as old as the
/// datagram: drops behind a full queue would be told only with the first datagram after them.
std::uint64_t SocketPath::new_kernel_drops() {
    std::array<std::uint32_t, SK_MEMINFO_VARS> memory{};
    socklen_t size = sizeof memory;
    if (::getsockopt(socket_.get(), SOL_SOCKET, SO_MEMINFO, memory.data(), &size) != 0) return 0;
    const std::uint32_t drops = memory[SK_MEMINFO_DROPS] - kernel_drops_seen_;  // may wrap round
    kernel_drops_seen_ = memory[SK_MEMINFO_DROPS];
    counters_.kernel_drops += drops;
    return drops;
}

std::string complaint(const SocketOptions& options, std::error_code error) {
    const std::string& address = options.address.empty() ? options.interface : options.address;
    const std::string where = options.interface.empty() ? "this node" : options.interface;
    switch (error.value()) {
        case EINVAL:
            return fmt::format("{}: not an IPv4 or IPv6 address: correct it in cluster.toml",
                               address);
        case ENODEV:
            return fmt::format("{}: no such interface: correct its name in {}", where,
                               options.address.empty() ? "cluster.toml" : "node.toml");
        case EADDRNOTAVAIL:
            return fmt::format("{}: not a usable address of {}: look at `ip address`", address,
                               where);
        case EADDRINUSE:
            return fmt::format("{} port {}: in use by another program: `ss -ulpn` shows which",
                               address, options.port);
        case EINPROGRESS: return fmt::format("{}: being opened", address);
        case EPERM:
        case EACCES:
            return fmt::format(
                "{}: not permitted: run as root, or give CAP_NET_RAW and CAP_NET_ADMIN", address);
        default:
            return fmt::format("{}: {}: look at `ip address` and the kernel's log", address,
                               error.message());
    }
}

}  // namespace inquest::paths
