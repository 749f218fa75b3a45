#include "heartbeat/guests/lock_waits.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace inquest::guests {
namespace {

/// A client renews its lease after two thirds of it, so this one outlasts an outage of 10 s.
constexpr Duration advised_nfs_lease = std::chrono::seconds(30);

api::Check lock_finding(const std::string& storage, Duration wait) {
    constexpr const char* name = "NFS locks";
    if (wait == wire::LockWait::none)
        return {name, api::Check::ok,
                fmt::format("{} is mounted with local locks, so no lock delays a failover, and "
                            "QEMU does not notice another host that writes the same image",
                            storage)};
    if (wait == wire::LockWait::until_boot)
        return {name,
                api::Check::warning,
                fmt::format("{} uses NFS 3, whose server keeps a dead node's locks, so that "
                            "node's VMs may not start elsewhere until it boots",
                            storage),
                "mount it with vers=4.1 or later on all nodes; see docs/reference/storage.md",
                "nfs-locks",
                storage};
    const char* const advice =
        wait > advised_nfs_lease ? "; to shorten that, see docs/reference/storage.md" : "";
    return {name, api::Check::ok,
            fmt::format("{} keeps a dead node's locks for the server's lease, so a failover takes "
                        "about {} or more{}",
                        storage, format_duration(wait), advice)};
}

}  // namespace

std::optional<Duration> lock_wait_of(const wire::Preflight& preflight, const VmUuid& vm) {
    Duration longest = wire::LockWait::none;
    for (const wire::LockWait& lock : preflight.lock_waits) {
        if (lock.vm == vm) longest = std::max(longest, lock.wait);
    }
    return longest == wire::LockWait::none ? std::nullopt : std::optional(longest);
}

api::Checks lock_findings(const wire::Preflight& preflight) {
    std::set<std::pair<std::string, Duration>> storages;
    for (const wire::LockWait& lock : preflight.lock_waits)
        storages.emplace(lock.storage, lock.wait);
    api::Checks findings;
    findings.reserve(storages.size());
    for (const auto& [storage, wait] : storages) findings.push_back(lock_finding(storage, wait));
    return findings;
}

}  // namespace inquest::guests
