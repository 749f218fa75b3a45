#include "heartbeat/guests/definition_proposals.hpp"

#include <algorithm>
#include <utility>

namespace inquest::guests {

void DefinitionProposals::take(const wire::DefinitionProposal& proposal) {
    Open& open = open_[proposal.uuid];
    if (open.proposal.definition != proposal.definition) {
        open.sends_definition = false;
        open.definition = VmDefinition(proposal.definition);
    }
    open.proposal = proposal;
}

void DefinitionProposals::submit_pending(const ClusterState& state,
                                         const LedgerRequests& requests) {
    if (std::exchange(is_submitting_, true)) return;
    for (auto one = open_.begin(); one != open_.end();)
        one = advance(state, requests, one->second) ? std::next(one) : open_.erase(one);
    is_submitting_ = false;
}

bool DefinitionProposals::stands(const ClusterState& state,
                                 const wire::DefinitionProposal& proposal) {
    const GuardedVm* vm = owned_here(state.vms, proposal.uuid, proposal.epoch, here_);
    return vm != nullptr && digests_.of(*vm) == proposal.digest;
}

bool DefinitionProposals::advance(const ClusterState& state, const LedgerRequests& requests,
                                  Open& open) {
    using Stage = agreement::RequestStatus::Stage;
    if (open.request) {
        const auto progress = requests.progress(*open.request);
        if (progress && progress->stage == Stage::waiting) return true;
        if (!progress || progress->outcome != EntryRefusal::none) return false;
        open.request.reset();
    }
    const wire::DefinitionProposal& proposal = open.proposal;
    if (!stands(state, proposal)) return false;
    const GuardedVm& vm = *state.vms.vm(proposal.uuid);
    const Incarnation boot = vm.owner->incarnation;
    // The guard reports an agreed `unreachable` with a short delay. Going back to `changing` for
    // the same disks would make the mark flap between the two.
    const bool is_marked =
        vm.drift.what == proposal.drift ||
        (vm.drift.what == VmDrift::What::unreachable && proposal.drift == VmDrift::What::changing);
    if (!is_marked || vm.drift.about != proposal.about) {
        open.request = requests.ask(
            VmDrifted{vm.uuid, here_.self, boot, vm.epoch, proposal.drift, proposal.about});
        return true;
    }
    const std::string name = proposal.name == vm.name ? "" : proposal.name;
    const bool is_agreed = vm.settings.definition.text() == proposal.definition &&
                           vm.settings.disks == proposal.disks &&
                           vm.settings.evidence == proposal.evidence && name.empty();
    const bool is_too_long =
        proposal.definition.size() > limits_at(state.level).definition_bytes_of_vm;
    if (proposal.definition.empty() || is_agreed || is_too_long) return false;
    // The state holds only a few incomplete definitions. A node sends one at a time, and backs off
    // if those of other nodes have evicted its own.
    const auto sends = [](const auto& one) { return one.second.sends_definition; };
    if (!open.sends_definition && std::any_of(open_.begin(), open_.end(), sends)) return true;
    auto next = next_to_redefine(state.vms, {vm.uuid,
                                             here_.self,
                                             boot,
                                             vm.epoch,
                                             proposal.memory_mib,
                                             proposal.vcpus,
                                             open.definition,
                                             proposal.disks,
                                             {},
                                             name,
                                             proposal.evidence});
    const auto* part = std::get_if<DefinitionPart>(&next);
    if (open.sends_definition && part != nullptr && part->offset == 0) return false;
    open.sends_definition = part != nullptr;
    open.request = std::visit([&](auto& body) { return requests.ask(std::move(body)); }, next);
    return true;
}

}  // namespace inquest::guests
