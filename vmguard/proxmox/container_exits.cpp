#include "vmguard/proxmox/container_exits.hpp"

#include "vmguard/proxmox/container.hpp"
#include "vmguard/proxmox/qemu.hpp"

#include <array>
#include <climits>
#include <csignal>
#include <cstring>
#include <sys/wait.h>

namespace inquest::proxmox {
namespace {

/// The hexadecimal part is LXC's hash of the path behind it.
constexpr const char* lxc_monitord = "lxc/ad055575fe28ddd5//var/lib/lxc";

/// `struct lxc_msg` of LXC.
struct LxcMessage {
    static constexpr int state = 0, exit_status = 2;  // types
    static constexpr int starting = 1;                // a state

    int type;
    std::array<char, NAME_MAX + 1> name;
    int value;
};

/// In a PID namespace reboot(2) ends init as if by SIGHUP, or by SIGINT for a power-off.
ContainerExits::End end_by_status(int status) {
    const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    if (signal == SIGHUP) return ContainerExits::End::rebooted;
    return signal == SIGINT || status == 0 ? ContainerExits::End::shut_down
                                           : ContainerExits::End::unknown;
}

}  // namespace

void ContainerExits::update() {
    if (!line_.is_open()) {
        // A container may have started and crashed unseen.
        ends_.clear();
        unread_.clear();
        line_ = connect_to_lxc(lxc_monitord).socket;
    }
    while (line_.is_open()) {
        std::string bytes;
        if (!read_within(line_, {}, bytes)) line_ = Descriptor();
        if (bytes.empty()) return;
        take(bytes);
    }
}

void ContainerExits::take(const std::string& bytes) {
    LxcMessage message{};
    for (unread_ += bytes; unread_.size() >= sizeof message; unread_.erase(0, sizeof message)) {
        std::memcpy(&message, unread_.data(), sizeof message);
        message.name.back() = '\0';
        if (message.type == LxcMessage::exit_status)
            ends_[message.name.data()] = end_by_status(message.value);
        if (message.type == LxcMessage::state && message.value == LxcMessage::starting)
            ends_.erase(message.name.data());
    }
}

ContainerExits::End ContainerExits::end_of(const std::string& id) const {
    const auto found = ends_.find(id);
    return found == ends_.end() ? End::unknown : found->second;
}

}  // namespace inquest::proxmox
