// The daemon's lines to its supervisor, where it leaves its last will, and to the holder, which
// hands it the watchdog.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/wire/beats/beat_handover.hpp"
#include "heartbeat/wire/bytes/keys.hpp"
#include "heartbeat/wire/local/watchdog_line.hpp"

#include <optional>
#include <span>
#include <vector>

namespace inquest::daemon {

/// What the supervisor is to say should this daemon die; nothing where it is to say nothing.
std::optional<wire::BeatHandoverMessage> last_will_of(const Node& node,
                                                      const config::HostConfig& config,
                                                      const wire::Keyring& keyring);

class SupervisorLine {
 public:
    /// A closed descriptor: there is no supervisor, and nothing is left.
    explicit SupervisorLine(Descriptor line) : line_(std::move(line)) {}

    /// -1 where there is no supervisor.
    int fd() const { return line_.get(); }
    bool is_there() const { return line_.is_open(); }
    /// From now on this holds, and nothing that was left before. False where the supervisor did not
    /// take it: it keeps the previous one.
    bool leave(std::optional<wire::BeatHandoverMessage>&& handover_message);

    /// False where it was not taken.
    bool ask(const wire::WatchdogOrder& order, std::span<const int> descriptors = {});
    /// Has the other end closed? Waits so long for it.
    bool has_ended(Duration patience = {}) const;

    struct News {
        wire::WatchdogReply told;
        Descriptor fd;  ///< of the watchdog, where it is open
    };
    /// The next message of the supervisor; nothing where there is none.
    std::optional<News> take();

 private:
    Descriptor line_;
};

/// Reads one message without waiting, and the descriptors that came with it. Result: its length;
/// zero where there is none.
std::size_t receive_with_descriptors(int line, std::span<std::byte> buffer,
                                     std::vector<Descriptor>& descriptors);

/// The holder's end: sends the news with the watchdog's descriptor. False where that fails.
bool hand_over(const Descriptor& line, const wire::WatchdogIsOpen& news,
               const Descriptor& watchdog);

}  // namespace inquest::daemon
