#include "vmguard/hook/asking.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/printable.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

namespace inquest::hook {

std::optional<std::string> all_of(int fd, std::size_t bytes_max) {
    std::string text;
    char part[16 * 1024];
    while (text.size() <= bytes_max) {
        const ssize_t length = ::read(fd, part, sizeof part);
        if (length == 0) return text;
        if (length < 0 && errno != EINTR) break;
        if (length > 0) text.append(part, static_cast<std::size_t>(length));
    }
    return std::nullopt;
}

std::optional<std::string> text_in(const std::string& file) {
    const Descriptor fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd.is_open()) return all_of(fd.get(), vmguard::guarded_list_bytes_max);
    return errno == ENOENT ? std::optional<std::string>("") : std::nullopt;
}

std::string asked(const std::string& question) {
    constexpr timeval patience{.tv_sec = 2, .tv_usec = 0};
    const Descriptor line(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
    const int fd = line.get();
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::strncpy(address.sun_path, vmguard::hook_socket, sizeof address.sun_path - 1);
    ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return "";
    if (::send(fd, question.data(), question.size(), MSG_NOSIGNAL) < 0) return "";
    char answer[vmguard::hook_message_bytes_max];
    const ssize_t length = ::recv(fd, answer, sizeof answer, 0);
    return length <= 0 ? "" : std::string(answer, static_cast<std::size_t>(length));
}

std::string note_without_cluster(const std::string& unmark) {
    if (::access("/etc/inquest/cluster.toml", F_OK) == 0) return "";
    return ". This node is in no cluster, so waiting does not help: start the VM on a member. If "
           "no "
           "cluster guards it any more: " +
           unmark;
}

int refuse(const char* name, const std::string& why) {
    std::fprintf(stderr, "inquest: %s is guarded and must not start here: %s\n",
                 escape_controls(name).c_str(), escape_controls(why).c_str());
    return 1;
}

}  // namespace inquest::hook
