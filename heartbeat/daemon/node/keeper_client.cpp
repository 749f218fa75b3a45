#include "heartbeat/daemon/node/keeper_client.hpp"

#include <optional>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace inquest::daemon {

void KeeperClient::listen() {
    if (!parts_.line.is_there()) return;
    if (!readable_)
        readable_ = std::make_unique<boost::asio::posix::stream_descriptor>(
            parts_.io, ::dup(parts_.line.fd()));
    readable_->async_wait(boost::asio::posix::descriptor_base::wait_read,
                          [this](boost::system::error_code error) {
                              if (!error) receive();
                          });
}

/// The daemon stops listening to a dead keeper. The kernel kills it a moment later.
void KeeperClient::receive() {
    char byte = 0;
    if (::recv(parts_.line.fd(), &byte, sizeof byte, MSG_PEEK | MSG_DONTWAIT) == 0) return;
    parts_.watchdog.receive_from_keeper();
    listen();
}

void KeeperClient::update() {
    auto will = is_withdrawn_
                    ? std::nullopt
                    : last_will_of(parts_.core.node(), parts_.config, parts_.traffic.keys());
    if (will) {
        for (wire::BeatHandoverMessage::Way& way : will->ways)
            way.interface = parts_.traffic.port(way.path.value).bound_interface();
    }
    if (parts_.line.leave(std::move(will))) return;
    parts_.journal.log(
        Level::warning,
        "inquest-keeper did not accept an update: it would report stale state if inquestd crashed");
}

void KeeperClient::withdraw() {
    is_withdrawn_ = true;
    update();
}

}  // namespace inquest::daemon
