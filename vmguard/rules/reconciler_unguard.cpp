// VMs that are no longer guarded. The node that keeps one hands it back to its hypervisor. Every
// other node removes its definition, which could start a second copy. Until then the hook refuses.
#include "vmguard/rules/reconciler.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>

namespace inquest::vmguard {
namespace {

constexpr Duration unguard_retry = std::chrono::seconds(2);
constexpr Duration gone_vm_kept = std::chrono::minutes(10);

}  // namespace

void Reconciler::finish_unguard(const Clocks& now, Tasks& tasks) {
    if (!desired_) return;
    for (const wire::Unguarding& unguarded : desired_->unguardings) {
        Entry& entry = this->entry(unguarded.uuid);
        if (entry.unguards_done == unguarded.index) continue;
        // The record of its edits is needed until this is done.
        entry.forgotten.reset();
        LocalVm& vm = entry.vm;
        const bool is_kept = unguarded.keep_node == desired_->node;
        const VmAction action = is_kept ? VmAction::finish_unguard : VmAction::undefine;
        const bool is_busy = vm.pending.has(VmAction::start) || vm.pending.has(VmAction::mark) ||
                             vm.pending.has(VmAction::finish_unguard) ||
                             vm.pending.has(VmAction::undefine);
        if (is_busy || !vm.is_state_fresh() || now.now < after(entry.refused, unguard_retry))
            continue;
        if (!is_kept && vm.might_be_active()) continue;
        ActionRequest request{.action = action, .uuid = unguarded.uuid, .epoch = unguarded.index};
        const bool is_edited_here = vm.actual && entry.tracker.definition().unagreed;
        if (is_kept && !is_edited_here && !vm.is_active())
            request.definition = unguarded.definition;
        request.replaces = vm.actual ? vm.actual->defined : "";
        entry.finishing_unguard = unguarded.index;
        vm.pending.begin(action, now.now);
        tasks.requests.push_back(std::move(request));
    }
}

bool Reconciler::is_gone(const Entry& entry) const {
    const LocalVm& vm = entry.vm;
    return desired_ && !vm.desired && !vm.actual && !vm.might_be_active() &&
           !vm.pending.may_change_state() &&
           (!vm.pending_record || vm.pending_record == vm.record) &&
           entry.tracker.definition() == DefinitionTracker().definition() &&
           std::ranges::count(desired_->unguardings, vm.uuid, &wire::Unguarding::uuid) == 0;
}

/// The VM's record stays, because a ledger that lags may name its ended ownership again.
void Reconciler::drop_gone_vms(Instant now) {
    for (auto& [uuid, entry] : entries_)
        entry.gone_since =
            is_gone(entry) ? std::optional(entry.gone_since.value_or(now)) : std::nullopt;
    std::erase_if(entries_, [&](const auto& one) {
        return one.second.gone_since && now >= after(*one.second.gone_since, gone_vm_kept);
    });
}

std::vector<std::uint64_t> Reconciler::unguards_done() const {
    std::vector<std::uint64_t> done;
    if (!desired_) return done;
    for (const wire::Unguarding& unguarded : desired_->unguardings) {
        const auto found = entries_.find(unguarded.uuid);
        if (found != entries_.end() && found->second.unguards_done == unguarded.index)
            done.push_back(unguarded.index);
    }
    return done;
}

std::optional<Error> Reconciler::unguard_refusal(const VmUuid& uuid) const {
    if (!desired_) return std::nullopt;
    const auto found = entries_.find(uuid);
    for (const wire::Unguarding& unguarded : desired_->unguardings) {
        if (unguarded.uuid != uuid ||
            (found != entries_.end() && found->second.unguards_done == unguarded.index))
            continue;
        if (unguarded.keep_node == desired_->node)
            return Error{"it is being handed back: try again in a moment"};
        return Error{fmt::format("it was unguarded, and {} keeps it", unguarded.keep_node.empty()
                                                                          ? "a node that has left"
                                                                          : unguarded.keep_node)};
    }
    return std::nullopt;
}

}  // namespace inquest::vmguard
