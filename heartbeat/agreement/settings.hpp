// What an Agreement must know at its start. Only the ledger's timeouts change while it runs.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/ledger/ledger.hpp"

#include <optional>
#include <vector>

namespace inquest::agreement {

/// Sees each step of the Raft log before its actions are carried out. The simulator's judges use
/// it.
class LedgerObserver {
 public:
    virtual ~LedgerObserver() = default;
    virtual void stepped(const ledger::Event& event, const ledger::Standing& before,
                         const ledger::Ledger& after, const ledger::Actions& actions) = 0;
};

struct Settings {
    ledger::Settings ledger;
    Duration ask_again{500ms};     ///< resends a request that has no reply
    Duration report_interval{1s};  ///< between two progress reports of a member
    /// The keys in this node's files at the start, the signing key first. Before the node has
    /// joined they are its token's, which may be newer than its ledger.
    std::vector<AgreedKey> keys_of_file{};
    /// This boot. Nothing: it cannot be distinguished from other boots.
    std::optional<IncarnationBegun> boot{};
    LedgerObserver* observer = nullptr;  ///< must outlive the agreement
    HardwareId hardware{};

    /// Paces the coordinator's duties, and retries. Slow heartbeats do not lengthen it.
    Duration poll_interval() const;
};

/// Returns `settings` with timeouts that scale with those of the heartbeats.
ledger::Settings with_timeouts(ledger::Settings settings, const Timing& timing);

}  // namespace inquest::agreement
