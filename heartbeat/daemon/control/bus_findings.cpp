#include "heartbeat/daemon/control/bus_findings.hpp"

#include <fmt/format.h>

#include <array>

namespace inquest::daemon {
namespace {

using bus::Refusal;

struct BusCure {
    Refusal refusal;
    const char* what;
    const char* remedy;
};
/// What a configuration that differs, or another version, leads to. The others cannot come from a
/// member that is as it should be.
constexpr std::array<BusCure, 4> bus_cures{{
    {Refusal::version, "from another version of Inquest", "install one version on all nodes"},
    {Refusal::kind, "of a kind that this version does not know",
     "install one version on all nodes"},
    {Refusal::other_cluster, "from a cluster with another name",
     "two clusters share a key; give each its own with `inquest rekey`"},
    {Refusal::sender, "from a sender that has a false identity or was removed",
     "check that `inquest status` lists the same members on all nodes"},
}};

std::uint64_t count(const bus::Counters& counters, Refusal refusal) {
    return counters.refused[static_cast<std::size_t>(refusal)];
}

}  // namespace

api::Checks bus_findings(const bus::Counters& counters) {
    api::Checks found;
    if (counters.unauthentic > 0) {
        found.push_back({"bus: not authentic", api::Check::warning,
                         fmt::format("{} datagrams without this cluster's key since startup",
                                     counters.unauthentic),
                         "a node with an old key or a foreign host sends to the bus port; find it "
                         "with tcpdump, and restrict the port to members"});
    }
    for (const BusCure& cure : bus_cures) {
        if (count(counters, cure.refusal) == 0) continue;
        found.push_back(
            {fmt::format("bus: refused: {}", word(cure.refusal)), api::Check::warning,
             fmt::format("{} messages {} since startup", count(counters, cure.refusal), cure.what),
             cure.remedy});
    }
    return found;
}

api::BusCounters bus_counters(const bus::Counters& counters) {
    api::CountsByReason refused;
    for (std::size_t i = 0; i < bus::refusals; ++i) {
        if (counters.refused[i] > 0)
            refused.emplace_back(word(static_cast<Refusal>(i)), counters.refused[i]);
    }
    return {.sent = counters.sent,
            .received = counters.received,
            .lost_full = counters.lost_full,
            .lost_nobody = counters.lost_nobody,
            .lost_unread = counters.lost_unread,
            .unauthentic = counters.unauthentic,
            .refused = std::move(refused)};
}

}  // namespace inquest::daemon
