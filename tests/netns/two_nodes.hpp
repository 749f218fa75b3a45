// Two network namespaces with a pair of veths, and the sockets of a udp path in them.
#pragma once

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/paths/socket_path.hpp"
#include "tests/netns/network_namespace.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <ctime>
#include <poll.h>
#include <span>
#include <string>
#include <string_view>
#include <unistd.h>
#include <vector>

namespace inquest::probe {

using namespace std::chrono_literals;
using paths::Drained;
using paths::Endpoint;
using paths::SocketPath;

inline constexpr int wait_max_ms = 60'000;

inline Duration read_clock(clockid_t clock) {
    timespec now{};
    ::clock_gettime(clock, &now);
    return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

inline Clocks read_clocks() { return {at(read_clock(CLOCK_BOOTTIME)), read_clock(CLOCK_REALTIME)}; }

inline std::span<const std::byte> bytes_of(std::string_view text) {
    return std::as_bytes(std::span(text.data(), text.size()));
}

struct Heard {
    std::string text;
    Endpoint from;
    Instant arrived;
};

struct Hearing {
    std::vector<Heard> datagrams;
    Drained drained;
    Clocks clocks;
};

inline Hearing drain(SocketPath& path, std::size_t limit = paths::drain_limit) {
    Hearing hearing;
    hearing.clocks = read_clocks();
    hearing.drained = path.drain(
        hearing.clocks,
        [&](std::span<const std::byte> bytes, const Endpoint& from, Instant arrived) {
            const auto* text = reinterpret_cast<const char*>(bytes.data());
            hearing.datagrams.push_back({std::string(text, bytes.size()), from, arrived});
        },
        limit);
    return hearing;
}

inline void wait_readable(int fd) {
    pollfd wanted{fd, POLLIN, 0};
    REQUIRE(::poll(&wanted, 1, wait_max_ms) == 1);
}

/// Drains until `count` datagrams were heard, and returns them all.
inline Hearing hear(SocketPath& path, std::size_t count) {
    Hearing all;
    while (all.datagrams.size() < count) {
        wait_readable(path.fd());
        const Hearing some = drain(path);
        all.datagrams.insert(all.datagrams.end(), some.datagrams.begin(), some.datagrams.end());
        all.clocks = some.clocks;
        all.drained.complete = some.drained.complete;
        all.drained.datagrams += some.drained.datagrams;
        all.drained.kernel_drops += some.drained.kernel_drops;
    }
    return all;
}

/// The kernel stamps nothing until some socket has asked for stamps, and begins a moment after the
/// first one did; until then a datagram's age is that of its reading. This one is kept open.
inline SocketPath begin_stamping() {
    SocketPath path({"lo", "127.0.0.1", paths::port_default});
    REQUIRE(path.open(read_clocks().now).has_value());
    for (Duration age{}; age < 20ms;) {
        path.send(bytes_of("stamp"), *Endpoint::parse("127.0.0.1", paths::port_default));
        wait_readable(path.fd());
        ::usleep(20'000);
        const Hearing hearing = drain(path);
        age = hearing.clocks.now - hearing.datagrams.at(0).arrived;
    }
    return path;
}

/// n1 and n2, each with eth0: 192.0.2.1 and .2, 2001:db8::1 and ::2. Everything runs in n1 unless
/// `n2.enter()` was called.
struct TwoNodes {
    Namespace n2;
    Namespace n1;
    SocketPath stamping = begin_stamping();

    TwoNodes() {
        plug_in();
        address(n2, 2);
        address(n1, 1);
    }
    void plug_in() const {
        n1.enter();
        run("ip link add eth0 type veth peer name eth0 netns " + n2.path());
    }
    static void address(const Namespace& node, int number) {
        node.enter();
        run("ip link set eth0 up");
        run(fmt::format("ip address add 192.0.2.{}/24 dev eth0", number));
        run(fmt::format("ip address add 2001:db8::{}/64 dev eth0 nodad", number));
    }
};

inline SocketPath opened(const Namespace& node, const std::string& address,
                         const std::string& interface = "eth0") {
    node.enter();
    SocketPath path({interface, address, paths::port_default});
    const Result<void> done = path.open(read_clocks().now);
    INFO(address);
    REQUIRE(done.has_value());
    return path;
}

}  // namespace inquest::probe
