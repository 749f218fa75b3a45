// What the ledger keeps for inquest-notifyd: the targets, and which messages have been delivered.
// No rule reads their contents (heartbeat/notify).
#pragma once

#include <cstddef>
#include <string>

namespace inquest {

inline constexpr std::size_t notify_targets_max = 16;
inline constexpr std::size_t notify_text_bytes_max = 900;

/// As an entry it adds or replaces the target of its name, or removes it if it has no settings.
struct NotifyTarget {
    std::string name;
    std::string settings;  ///< one line, without secrets

    friend bool operator==(const NotifyTarget&, const NotifyTarget&) = default;
};

/// Its proposer has delivered a message. It changes no state: the other nodes see its event, and
/// drop their own copies.
struct Notified {
    std::string target;
    std::string topics;  ///< one word that says what the message was about

    friend bool operator==(const Notified&, const Notified&) = default;
};

}  // namespace inquest
