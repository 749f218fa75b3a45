// Turns the guard's proposals (vmguard/rules/definition_tracker.hpp) into entries of the ledger:
// for each VM first its drift, then the parts of its definition, then its definition.
//
// The guard repeats a proposal each second until it is agreed, so one that fails is dropped here.
#pragma once

#include "heartbeat/agreement/request.hpp"
#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/guests/desired_state.hpp"

#include <functional>
#include <map>
#include <optional>

namespace inquest::guests {

struct LedgerRequests {
    /// Submits the entry to the ledger, and returns the request's id.
    std::function<RequestId(ClusterEntry::Body)> ask;
    /// The status of a request; nullopt if it is no longer known.
    std::function<std::optional<agreement::RequestStatus>(RequestId)> progress;
};

class DefinitionProposals {
 public:
    explicit DefinitionProposals(ThisBoot here) : here_(here) {}

    void take(const wire::DefinitionProposal& proposal);
    /// Submits the next entries that the state does not show yet.
    void submit_pending(const ClusterState& state, const LedgerRequests& requests);

 private:
    struct Open {
        wire::DefinitionProposal proposal;
        VmDefinition definition;  ///< that of `proposal`, digested once for all its parts
        std::optional<RequestId> request;
        bool sends_definition = false;
    };
    bool stands(const ClusterState& state, const wire::DefinitionProposal& proposal);
    /// False: the proposal is agreed on, outdated or refused.
    bool advance(const ClusterState& state, const LedgerRequests& requests, Open& open);

    ThisBoot here_;
    DefinitionDigests digests_;
    std::map<VmUuid, Open> open_;
    bool is_submitting_ = false;  ///< a request may change the state at once
};

}  // namespace inquest::guests
