// What the kernel says of this host's links and addresses, as changes of the paths' local halves.
//
// The table is surveyed once and then kept by the kernel's notices, which say nearly all that is
// needed. Only a survey asks the kernel: it waits for the RTNL lock, which a busy driver can hold
// for seconds, and so it belongs on a thread of its own. Two things need one: notices that were
// lost, and what the kernel tells of nobody's accord, as the counters of frames.
//
// Source: rtnetlink(7), netlink(7); libnl 3.
#pragma once

#include "heartbeat/base/result.hpp"
#include "netmon/changes.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::netmon {

inline constexpr int notices_per_read = 256;
inline constexpr int notice_buffer_bytes = 1024 * 1024;  ///< some thousand notices

/// All links and addresses. Waits for the kernel.
/// Errors: libnl's, in libnl's words.
[[nodiscard]] Result<Table> survey();

/// What one read found.
struct News {
    std::vector<Change> changes;
    bool complete = true;  ///< false: more notices wait than one read takes; read again
};

class Watch {
 public:
    /// Subscribes, and surveys links and addresses, so it belongs to the start.
    /// The first read tells how things stand: one change for every path.
    [[nodiscard]] static Result<Watch> open(std::vector<Wanted> wanted,
                                            int buffer_bytes = notice_buffer_bytes);

    Watch(Watch&&) noexcept;
    Watch& operator=(Watch&&) noexcept;
    ~Watch();

    /// Watches for these paths from now on; the next read tells of those that are new or elsewhere.
    void update_from(std::vector<Wanted> wanted);

    /// Readable when there are notices. Non-blocking.
    int fd() const;

    /// Takes the notices that wait, at most `notices_per_read`, and says what they change.
    /// Never waits. Routed paths are judged by `ways`.
    [[nodiscard]] Result<News> read(std::span<const Way> ways = {});

    /// Subscribes to changes of routes too. Only routed paths need them, and a router has many.
    void watch_routes();
    /// Routes are watched, and anything has changed since the last survey began. The kernel deletes
    /// the IPv4 routes of a link or an address without a notice of their own.
    bool routes_may_have_changed() const;

    /// Notices were lost: what they said is not known before a survey. The others are believed.
    bool needs_survey() const;
    /// To be called before a survey begins, wherever that is made.
    void expect_survey();
    /// Takes it over, together with what notices have said since it was expected; the next read
    /// judges by it.
    void learn(Table surveyed);

    const Table& table() const;

 private:
    struct State;
    explicit Watch(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace inquest::netmon
