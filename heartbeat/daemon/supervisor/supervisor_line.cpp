#include "heartbeat/daemon/supervisor/supervisor_line.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <poll.h>
#include <sys/socket.h>

namespace inquest::daemon {
namespace {

using DescriptorRoom = std::array<char, CMSG_SPACE(2 * sizeof(int))>;

/// Pre: at most two descriptors.
bool send_with_descriptors(int line, std::span<std::byte> bytes, std::span<const int> descriptors) {
    iovec part{bytes.data(), bytes.size()};
    alignas(cmsghdr) DescriptorRoom extra{};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    if (!descriptors.empty()) {
        message.msg_control = extra.data();
        message.msg_controllen = CMSG_SPACE(descriptors.size_bytes());
        cmsghdr* const header = CMSG_FIRSTHDR(&message);
        header->cmsg_level = SOL_SOCKET;
        header->cmsg_type = SCM_RIGHTS;
        header->cmsg_len = CMSG_LEN(descriptors.size_bytes());
        std::memcpy(CMSG_DATA(header), descriptors.data(), descriptors.size_bytes());
    }
    return ::sendmsg(line, &message, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

}  // namespace

std::optional<wire::BeatHandoverMessage> last_will_of(const Node& node,
                                                      const config::HostConfig& config,
                                                      const wire::Keyring& keyring) {
    auto beat_state = node.beat_handover();
    if (!beat_state) return std::nullopt;
    wire::BeatHandoverMessage handover_message{
        .beat_state = *beat_state, .cluster = keyring.cluster(), .key_id = keyring.signing()};
    const auto key = keyring.key(0);
    std::copy(key.begin(), key.end(), handover_message.key.begin());
    for (const PathId path : beat_state->sends_on) {
        const config::Endpoint* own = config.endpoint(config.self, path);
        // A supervisor speaks by IP alone: it must never wait for a disk.
        if (own == nullptr || !config::is_ip(own->address)) continue;
        wire::BeatHandoverMessage::Way way{path,
                                           config.interfaces[path.value].name,
                                           own->address.text,
                                           config.ports[path.value],
                                           {}};
        for (const config::Endpoint& other : config.endpoints) {
            if (other.path == path && other.member != config.self)
                way.peers.push_back(other.address.text);
        }
        handover_message.ways.push_back(std::move(way));
    }
    return handover_message;
}

bool SupervisorLine::leave(std::optional<wire::BeatHandoverMessage>&& handover_message) {
    wire::Bytes bytes;
    if (line_.is_open()) bytes = wire::encode(handover_message);
    if (handover_message) wire::wipe(*handover_message);
    if (!line_.is_open()) return true;
    const ssize_t sent =
        ::send(line_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    const bool taken = sent == static_cast<ssize_t>(bytes.size());
    wire::wipe(bytes);
    return taken;
}

bool SupervisorLine::ask(const wire::WatchdogOrder& order, std::span<const int> descriptors) {
    wire::Bytes bytes = wire::encode(order);
    if (wire::decode_watchdog_order(bytes) != order) return false;  // a text is too long
    return send_with_descriptors(line_.get(), bytes, descriptors);
}

std::optional<SupervisorLine::News> SupervisorLine::take() {
    if (!line_.is_open()) return std::nullopt;
    std::array<std::byte, wire::watchdog_message_bytes_max> bytes{};
    std::vector<Descriptor> handed;
    const std::size_t length = receive_with_descriptors(line_.get(), bytes, handed);
    auto told = wire::decode_watchdog_reply(std::span(bytes).first(length));
    if (!told) return std::nullopt;
    return News{std::move(*told), handed.empty() ? Descriptor() : std::move(handed.front())};
}

bool SupervisorLine::has_ended(Duration patience) const {
    pollfd line{line_.get(), 0, 0};
    return ::poll(&line, 1, static_cast<int>(patience / std::chrono::milliseconds(1))) == 1;
}

std::size_t receive_with_descriptors(int line, std::span<std::byte> buffer,
                                     std::vector<Descriptor>& descriptors) {
    alignas(cmsghdr) DescriptorRoom extra{};
    iovec part{buffer.data(), buffer.size()};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = extra.data();
    message.msg_controllen = extra.size();
    const ssize_t length = ::recvmsg(line, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (length <= 0) return 0;
    const cmsghdr* const header = CMSG_FIRSTHDR(&message);
    if (header != nullptr && header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_RIGHTS) {
        for (std::size_t at = 0; CMSG_LEN(at) < header->cmsg_len; at += sizeof(int)) {
            int handed = -1;
            std::memcpy(&handed, CMSG_DATA(header) + at, sizeof handed);
            descriptors.emplace_back(handed);
        }
    }
    return static_cast<std::size_t>(length);
}

bool hand_over(const Descriptor& line, const wire::WatchdogIsOpen& news,
               const Descriptor& watchdog) {
    wire::Bytes bytes = wire::encode(wire::WatchdogReply(news));
    return send_with_descriptors(line.get(), bytes, std::array{watchdog.get()});
}

}  // namespace inquest::daemon
