#include "vmguard/proxmox/config/corosync_timers.hpp"

#include <algorithm>

namespace inquest::proxmox {
namespace {

Duration timer_of(const Keys& keys, const std::string& key, unsigned default_ms) {
    return std::min<Duration>(std::chrono::milliseconds(count_of(keys, key, default_ms)),
                              CorosyncWait::max);
}

/// The token times out, and then the consensus. For these two, zero means the default.
Duration membership_time(const Keys& totem, std::size_t nodes) {
    Duration token = timer_of(totem, "token", 0);
    if (token == Duration::zero()) token = std::chrono::seconds(3);
    token += timer_of(totem, "token_coefficient", 650) * static_cast<Duration::rep>(nodes - 2);
    const Duration consensus = timer_of(totem, "consensus", 0);
    return token + (consensus == Duration::zero() ? token * 6 / 5 : consensus);
}

/// corosync-qnetd votes again once it has dropped the dead node: after 1.5 heartbeats of 0.8 times
/// `timeout`, at most.
Duration quorum_device_time(const Keys& quorum) {
    return quorum.contains("model") ? timer_of(quorum, "timeout", 10'000) * 6 / 5 : Duration();
}

}  // namespace

CorosyncWait corosync_wait(const Survey& cluster) {
    if (cluster.nodes.size() < 2) return {};
    const auto wait_with = [&](const Keys& totem) {
        return std::min(CorosyncWait::max, std::max(membership_time(totem, cluster.nodes.size()),
                                                    quorum_device_time(cluster.quorum)));
    };
    const Duration current = wait_with(cluster.totem);
    // Proxmox VE writes neither key, so the administrator has had a reason.
    if (cluster.totem.contains("token") || cluster.totem.contains("consensus"))
        return {current, current};
    return {current, wait_with({{"token", "1000"}, {"token_coefficient", "125"}})};
}

Duration survey_timeout(const Survey& cluster) {
    using std::chrono::seconds;
    return std::max<Duration>(seconds(12), corosync_wait(cluster).current + seconds(4));
}

}  // namespace inquest::proxmox
