// Sockets of whole messages (SOCK_SEQPACKET) in the file system.
#pragma once

#include "heartbeat/base/descriptor.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>
#include <sys/socket.h>

namespace inquest::service {

/// Who may connect.
enum class Callers : std::uint8_t { root, everybody };

/// Listens at `path` in the place of one that is there. Throws Failure, which names `program`.
Descriptor listening_socket(const std::filesystem::path& path, std::string_view program,
                            Callers callers = Callers::root);

struct Connecting {
    int type = SOCK_SEQPACKET;
    /// Zero: the socket never blocks. Else connecting and sending wait so long at most.
    std::chrono::seconds patience{};
};

/// Not open where that fails; errno says why.
Descriptor connected_socket(const std::filesystem::path& path, const Connecting& how = {});

enum class Received : std::uint8_t { message, nothing_yet, too_long, end };
/// Reads one message into `buffer` and sets `length`. Never waits.
Received receive(int fd, std::span<std::byte> buffer, std::size_t& length);

/// The same into a string or a vector of bytes.
template <typename Message>
Received receive_up_to(int fd, Message& message, std::size_t bytes_max) {
    message.resize(bytes_max);
    std::size_t length = 0;
    const Received received = receive(fd, std::as_writable_bytes(std::span(message)), length);
    message.resize(length);
    return received;
}

enum class Sent : std::uint8_t { all, no_room, failed };
/// Sends all of it or nothing. Never waits; errno says why it failed.
Sent send(int fd, std::span<const std::byte> message);
Sent send(int fd, std::string_view message);
/// Sends as many as the socket takes, and removes those.
Sent flush(int fd, std::deque<std::string>& outbox);

/// Beyond the system's limit where the process may do that.
void enlarge_send_buffer(int fd, int bytes);

/// Is the other end root, or who we are?
bool is_trusted(int fd);

}  // namespace inquest::service
