// Runs the rule of core/detector/bond_rule.hpp for each active-backup bond below a path, and
// announces the guests after every change of legs, whoever made it.
#pragma once

#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/base/result.hpp"
#include "heartbeat/core/detector/bond_rule.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/network/kernel_call.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/traffic.hpp"
#include "netmon/announcements.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace inquest::daemon {

class BondMender {
 public:
    struct Parts {
        const ClusterConfig& cluster;
        const Node& node;
        const Links& links;
        const Traffic& traffic;
        Journal& journal;
    };
    enum class Mode : std::uint8_t { report, mend };

    /// A fault that needs a person.
    struct Trouble {
        std::string code;  ///< of its finding
        std::string what;
        std::string remedy;
    };

    BondMender(const Parts& parts, const std::filesystem::path& run)
        : parts_(parts), announcing_(run, "inquestd", "cannot announce the guests on a bond") {}

    /// Call it after each wake of the core. Returns the changes that it has ordered.
    std::vector<netmon::LegChange> tick(Mode mode, Instant now);
    std::optional<Trouble> trouble_of(const netmon::Link& bond) const;
    /// The paths on the legs of the bond below `link`; none unless that bond gets mended.
    std::vector<PathId> mended_legs(const netmon::Link& link) const;

 private:
    using Call = KernelCall<void>;
    struct Watched {
        BondRule rule;
        std::optional<netmon::LinkIndex> active;  ///< nothing before the first look
        Call changing;
        Call announcing;
        int announcements_left = 0;
        bool has_failed = false;  ///< the last call `announcing`; the next one makes up for it
        Instant announce_at{};    ///< or read the bridges, if no announcement is left
        /// Only the call `announcing` uses it, which may outlive the bond.
        std::shared_ptr<netmon::SeenAddresses> guests = std::make_shared<netmon::SeenAddresses>();
    };

    BondReading read(const netmon::Link& bond, Instant now) const;
    std::optional<netmon::LegChange> mend(const netmon::Link& bond, Watched& watched, Instant now);
    void announce(const netmon::Link& bond, Watched& watched, Instant now);
    void take_results(const netmon::Link& bond, Watched& watched);

    Parts parts_;
    files::FailedStep announcing_;
    std::map<netmon::LinkIndex, Watched> bonds_;
    Mode mode_ = Mode::report;
    Instant due_{};
};

}  // namespace inquest::daemon
