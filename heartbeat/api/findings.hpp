// What is wrong with the cluster: one finding, the whole list, and the reply `findings`, which has
// what heartbeat/health needs beside `status`, `vms` and `paths`.
#pragma once

#include "heartbeat/api/json.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::api {

/// Only a whole list is `ok`. Advice changes no exit code, and sends no message.
enum class Severity : std::uint8_t { ok, advice, warning, critical };

constexpr std::string_view word(Severity value) {
    switch (value) {
        case Severity::ok: return "ok";
        case Severity::advice: return "advice";
        case Severity::warning: return "warning";
        case Severity::critical: return "critical";
    }
    return "?";
}

/// Its code and its subject identify a finding.
struct Finding {
    std::string subject{};  ///< a node, VM, path, device or storage; empty: the cluster
    std::string node{};     ///< where the fault is; empty: on no single node
    std::string what{};     ///< a short clause: "n3 failed and is not fenced"
    std::string cause{};    ///< a clause
    std::string remedy{};   ///< sentences
    std::string command{};  ///< the remedy's `inquest` command, if it can be given on any node
    std::string impact{};   ///< sentences on the VMs: "web is down. It starts by itself in 19 s."
    std::vector<std::string> vms{};
    /// The cluster mends this by itself, after about so long. Zero: at any moment.
    std::optional<Duration> wait{};
    Severity severity = Severity::ok;  ///< a rule leaves it `ok` to get that of the catalogue
    std::string code{};
    std::string since{};  ///< as 2027-01-01T10:00:00Z
};

struct Mute {
    std::string code{};
    std::string subject{};  ///< empty: every subject
    std::string person{};
    std::string until{};
};

/// A finding of the list, with those that it has caused. It has the worst of their severities.
struct Item : Finding {
    std::vector<Finding> effects{};
    std::optional<Mute> mute{};
};

/// The list. Each part begins with its worst item.
struct Health {
    std::string cluster{};
    std::string node{};
    std::string time{};
    Severity state = Severity::warning;  ///< the worst of `findings`, or `ok`
    std::vector<Item> findings{};
    std::vector<Item> advice{};
    std::vector<Item> muted{};
    std::vector<Mute> mutes{};  ///< all that have not expired, also those without an item
};

/// When some node first saw the findings of a topic.
struct Onset {
    std::string topic{};
    std::string since{};
};

/// The ports by which one node is on a path.
struct PathEnd {
    std::string path{};
    std::vector<std::string> ports{};
};

/// A link of the guests, and the dead ports that have cut it off.
struct LostUplink {
    std::string link{};
    std::vector<std::string> ports{};
};

/// What only this node can see. Each inquestd sends its own to the others.
struct HostReport {
    std::string node{};
    std::vector<Finding> findings{};
    std::vector<Onset> onsets{};
    bool silent = false;  ///< the receiver has heard the node for long, and got no report
    std::vector<PathEnd> ends{};
    std::vector<LostUplink> lost_uplinks{};
};

struct Findings {
    static constexpr wire::Verb verb = wire::Verb::findings;

    std::vector<HostReport> peers{};
    std::vector<Finding> machine{};       ///< of inquestd's last look at this machine
    std::vector<Finding> checked{};       ///< of the last `inquest doctor` by root
    std::optional<Duration> check_age{};  ///< nothing: none has run since inquestd started
    std::vector<Onset> onsets{};
    std::vector<Mute> mutes{};
    std::vector<LostUplink> lost_uplinks{};  ///< of this node
};

void describe(Fields& field, Finding& finding);
void describe(Fields& field, Mute& mute);
void describe(Fields& field, Item& item);
void describe(Fields& field, Health& health);
void describe(Fields& field, Onset& onset);
void describe(Fields& field, PathEnd& end);
void describe(Fields& field, LostUplink& uplink);
void describe(Fields& field, HostReport& report);
void describe(Fields& field, Findings& findings);

}  // namespace inquest::api
