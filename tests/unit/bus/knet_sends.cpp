#include "heartbeat/bus/knet_sends.hpp"

#include "heartbeat/bus/address.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <ifaddrs.h>
#include <sys/socket.h>
#include <thread>

namespace inquest::bus {
namespace {

ssize_t send_without_socket(std::uint16_t port) {
    const sockaddr_storage to = *socket_address("192.0.2.1", port);
    return ::sendto(-1, "ping", 4, 0, reinterpret_cast<const sockaddr*>(&to), sizeof to);
}

bool can_list_interfaces() {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) return false;
    ::freeifaddrs(list);
    return true;
}

TEST_CASE("only knet's threads are spared failed sends and the list of interfaces") {
    drop_failed_sends_to(7741);
    std::thread([] {
        CHECK(send_without_socket(7741) == 4);
        CHECK_FALSE(can_list_interfaces());
    }).join();
    CHECK(send_without_socket(7740) == -1);
    CHECK(can_list_interfaces());
}

}  // namespace
}  // namespace inquest::bus
