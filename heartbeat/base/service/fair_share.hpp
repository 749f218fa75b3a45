// Decides which connection a full server closes, so that no client can lock the others out.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <sys/socket.h>
#include <sys/types.h>

namespace inquest::service {

/// The process and user at the other end of a local socket; no real ones if the call fails.
inline ucred peer_credentials(int fd) {
    ucred peer{.pid = 0, .uid = static_cast<uid_t>(-1), .gid = static_cast<gid_t>(-1)};
    socklen_t length = sizeof peer;
    ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &length);
    return peer;
}

/// The first connection of the owner that has the most. The end, unless that owner has at least two
/// more than `newcomer`: so nobody loses an only connection.
template <typename Connections, typename Owner, typename OwnerOf>
auto over_fair_share(Connections& connections, const Owner& newcomer, OwnerOf owner_of) {
    std::map<Owner, std::size_t> counts;
    for (const auto& one : connections) ++counts[std::invoke(owner_of, one)];
    const auto count_of = [&](const auto& one) { return counts[std::invoke(owner_of, one)]; };
    const auto found = std::ranges::max_element(connections, {}, count_of);
    return found != connections.end() && count_of(*found) > counts[newcomer] + 1
               ? found
               : connections.end();
}

}  // namespace inquest::service
