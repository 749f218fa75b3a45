#include "vmguard/life_probe.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/life_packets.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <arpa/inet.h>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <ifaddrs.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <memory>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <optional>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace inquest::vmguard {
namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

constexpr int asked_times = 3;
constexpr auto between_questions = 120ms;  ///< after the last one too
constexpr int flags = SOCK_NONBLOCK | SOCK_CLOEXEC;
constexpr std::size_t packet_bytes_max = 512;

struct Destination {
    sockaddr_storage address{};
    socklen_t length = 0;

    const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address); }
};

template <typename Address>
Destination destination(const Address& address) {
    Destination to{.length = sizeof address};
    std::memcpy(&to.address, &address, sizeof address);
    return to;
}

Descriptor probe_socket(int family, int type, int protocol) {
    Descriptor socket(::socket(family, type, protocol));
    if (!socket.is_open()) note_shortage(errno);
    return socket;
}

/// One probe method for one address.
struct Question {
    std::string address;
    std::string way;
    Descriptor socket;
    Destination to;
    std::vector<std::uint8_t> packet;
    std::function<bool(std::span<const std::byte>, const sockaddr_storage&)> is_answer;
};

std::uint16_t our_id() { return static_cast<std::uint16_t>(::getpid()); }

Question echo_to(const std::string& address, const sockaddr_in& to) {
    Question question{address, "ping", probe_socket(AF_INET, SOCK_RAW | flags, IPPROTO_ICMP)};
    question.to = destination(to);
    const EchoRequest request = echo_request(EchoFamily::ipv4, our_id());
    question.packet.assign(request.begin(), request.end());
    question.is_answer = [wanted = to.sin_addr.s_addr](auto packet, const sockaddr_storage& from) {
        const auto* const sender = reinterpret_cast<const sockaddr_in*>(&from);
        if (packet.empty() || sender->sin_addr.s_addr != wanted) return false;
        const std::size_t header = 4 * std::to_integer<std::size_t>(packet[0] & std::byte{0xf});
        return packet.size() > header &&
               is_echo_reply(EchoFamily::ipv4, our_id(), packet.subspan(header));
    };
    return question;
}

Question echo_to(const std::string& address, const sockaddr_in6& to) {
    Question question{address, "ping", probe_socket(AF_INET6, SOCK_RAW | flags, IPPROTO_ICMPV6)};
    question.to = destination(to);
    const EchoRequest request = echo_request(EchoFamily::ipv6, our_id());
    question.packet.assign(request.begin(), request.end());
    question.is_answer = [wanted = to.sin6_addr](auto packet, const sockaddr_storage& from) {
        const auto* const sender = reinterpret_cast<const sockaddr_in6*>(&from);
        return std::memcmp(&sender->sin6_addr, &wanted, sizeof wanted) == 0 &&
               is_echo_reply(EchoFamily::ipv6, our_id(), packet);
    };
    return question;
}

struct Interface {
    int index = 0;
    EthernetAddress address{};
};

/// The Ethernet interface of that name.
std::optional<Interface> ethernet(const ifaddrs* list, const std::string& name) {
    for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
        if (entry->ifa_addr == nullptr || entry->ifa_addr->sa_family != AF_PACKET) continue;
        const auto* const link = reinterpret_cast<const sockaddr_ll*>(entry->ifa_addr);
        if (name != entry->ifa_name || link->sll_hatype != ARPHRD_ETHER) continue;
        Interface found{.index = link->sll_ifindex};
        std::copy_n(link->sll_addr, found.address.size(), found.address.begin());
        return found;
    }
    return std::nullopt;
}

bool is_on_link(const ifaddrs& entry, const in_addr& address) {
    if (entry.ifa_addr == nullptr || entry.ifa_addr->sa_family != AF_INET ||
        entry.ifa_netmask == nullptr)
        return false;
    const auto number = [](const sockaddr* said) {
        return reinterpret_cast<const sockaddr_in*>(said)->sin_addr.s_addr;
    };
    const in_addr_t mask = number(entry.ifa_netmask);
    return (number(entry.ifa_addr) & mask) == (address.s_addr & mask);
}

std::optional<Question> arp_on(const Interface& interface, const std::string& address,
                               const in_addr& wanted) {
    Question question{address, "arp",
                      probe_socket(AF_PACKET, SOCK_DGRAM | flags, htons(ETH_P_ARP))};
    sockaddr_ll to{};
    to.sll_family = AF_PACKET;
    to.sll_protocol = htons(ETH_P_ARP);
    to.sll_ifindex = interface.index;
    const auto* const here = reinterpret_cast<const sockaddr*>(&to);
    if (::bind(question.socket.get(), here, sizeof to) != 0) return std::nullopt;
    to.sll_halen = ETH_ALEN;
    std::fill_n(to.sll_addr, ETH_ALEN, std::uint8_t{0xff});
    question.to = destination(to);
    Ipv4 bytes{};
    std::memcpy(bytes.data(), &wanted.s_addr, bytes.size());
    const ArpRequest request = arp_probe(interface.address, bytes);
    question.packet.assign(request.begin(), request.end());
    question.is_answer = [bytes](auto packet, const sockaddr_storage&) {
        return is_arp_reply(bytes, packet);
    };
    return question;
}

/// Adds an ARP probe on every link that the address belongs to.
void add_arp(std::vector<Question>& questions, const std::string& address, const in_addr& wanted) {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) return;
    for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
        if (!is_on_link(*entry, wanted)) continue;
        const auto interface = ethernet(list, entry->ifa_name);
        if (!interface) continue;
        if (auto question = arp_on(*interface, address, wanted))
            questions.push_back(std::move(*question));
    }
    ::freeifaddrs(list);
}

std::vector<Question> questions_for(const std::vector<std::string>& addresses) {
    std::vector<Question> questions;
    for (const std::string& address : addresses) {
        sockaddr_in four{};
        four.sin_family = AF_INET;
        sockaddr_in6 six{};
        six.sin6_family = AF_INET6;
        if (::inet_pton(AF_INET, address.c_str(), &four.sin_addr) == 1) {
            questions.push_back(echo_to(address, four));
            add_arp(questions, address, four.sin_addr);
        } else if (::inet_pton(AF_INET6, address.c_str(), &six.sin6_addr) == 1) {
            questions.push_back(echo_to(address, six));
        }
    }
    return questions;
}

class Round : public std::enable_shared_from_this<Round> {
 public:
    Round(asio::io_context& io, std::vector<Question> questions,
          std::function<void(const std::optional<std::string>&)> done)
        : io_(io), timer_(io), questions_(std::move(questions)), done_(std::move(done)) {}

    void begin() {
        for (Question& question : questions_) {
            if (!question.socket.is_open()) continue;
            sockets_.push_back(
                std::make_unique<asio::posix::stream_descriptor>(io_, question.socket.release()));
            asked_.push_back(&question);
            listen(sockets_.size() - 1);
        }
        ask();
    }

 private:
    void ask() {
        if (!done_) return;
        if (sockets_.empty()) return end("its probe addresses are invalid or cannot be probed");
        if (times_++ == asked_times) return end(std::nullopt);
        for (std::size_t i = 0; i < sockets_.size(); ++i) {
            const Question& question = *asked_[i];
            // An address without a route counts as silent.
            (void)!::sendto(sockets_[i]->native_handle(), question.packet.data(),
                            question.packet.size(), MSG_DONTWAIT, question.to.get(),
                            question.to.length);
        }
        timer_.expires_after(between_questions);
        timer_.async_wait([self = shared_from_this()](boost::system::error_code error) {
            if (!error) self->ask();
        });
    }

    void listen(std::size_t place) {
        sockets_[place]->async_wait(
            asio::posix::descriptor_base::wait_read,
            [self = shared_from_this(), place](boost::system::error_code error) {
                if (!error && self->done_) self->receive(place);
            });
    }

    void receive(std::size_t place) {
        std::array<std::byte, packet_bytes_max> packet{};
        sockaddr_storage from{};
        socklen_t length = sizeof from;
        const ssize_t bytes =
            ::recvfrom(sockets_[place]->native_handle(), packet.data(), packet.size(), MSG_DONTWAIT,
                       reinterpret_cast<sockaddr*>(&from), &length);
        const Question& question = *asked_[place];
        const auto heard = std::span<const std::byte>(packet).first(
            static_cast<std::size_t>(std::max<ssize_t>(bytes, 0)));
        if (bytes > 0 && question.is_answer(heard, from))
            return end(fmt::format("{} answers ({})", question.address, question.way));
        listen(place);
    }

    void end(const std::optional<std::string>& life) {
        timer_.cancel();
        for (const auto& socket : sockets_) socket->cancel();
        std::exchange(done_, nullptr)(life);
    }

    asio::io_context& io_;
    asio::steady_timer timer_;
    std::vector<Question> questions_;
    std::function<void(const std::optional<std::string>&)> done_;
    std::vector<std::unique_ptr<asio::posix::stream_descriptor>> sockets_;
    std::vector<const Question*> asked_;  ///< [place of its socket]
    int times_ = 0;
};

}  // namespace

void probe_life(asio::io_context& io, const std::vector<std::string>& addresses,
                std::function<void(const std::optional<std::string>&)> done) {
    std::make_shared<Round>(io, questions_for(addresses), std::move(done))->begin();
}

}  // namespace inquest::vmguard
